import { testOnPrivateMachines } from './hold.ts'

testOnPrivateMachines({ sequences: 1, transitions: 1, failures: 1 })
