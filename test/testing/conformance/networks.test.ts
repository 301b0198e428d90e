import { describe, it } from '@jest/globals'
import { networkConformance } from '../../../streams/testing/conformance/networkConformance.js'
import { careless, inMemory, overPorts, overTcp, overWebSockets } from './networks.js'

describe('memoryNetwork', () => {
  networkConformance(it, inMemory)
})
describe('memoryNetwork with every fault', () => {
  networkConformance(it, careless)
})
describe('tcpNetwork', () => {
  networkConformance(it, overTcp)
})
describe('messagePortNetwork', () => {
  networkConformance(it, overPorts)
})
describe('webSocketNetwork', () => {
  networkConformance(it, overWebSockets)
})
