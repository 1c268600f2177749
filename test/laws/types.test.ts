import { testOnPrivateMachines } from './hold.ts'

testOnPrivateMachines({ sequences: 0, transitions: 1, failures: 1 })
