import { testOnPrivateMachines } from '../laws/hold.ts'

testOnPrivateMachines({ sequences: 20, transitions: 3 })
