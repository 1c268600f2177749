import { testOnPrivateMachines } from './hold.ts'
import { ON_PRIVATE_MACHINE } from './trials/index.ts'

testOnPrivateMachines(ON_PRIVATE_MACHINE, { sequences: 0, transitions: 1, failures: 1 })
