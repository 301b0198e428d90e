import { expect, it } from '@jest/globals'
import { nodeId } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { ClientAddresses } from '../../../streams/base/http/clientAddresses.js'

const member = (id: string, host: string) => ({ id: nodeId(id), clientAddress: { host, port: 7401 } })

it('has the address from the operator, otherwise the one in the latest configuration', () => {
  const peers: Record<string, string> = { n1: 'http://10.0.0.1:7401' }
  const addresses = new ClientAddresses(peers)
  expect([addresses.urlOf('n1'), addresses.urlOf('n4'), addresses.urlOf('constructor')]).toEqual([peers['n1'], null, null])
  addresses.follow(votersOnly([member('n1', '10.0.0.9'), member('n4', '::1'), nodeId('n5')]))
  expect(['n1', 'n4', 'n5'].map((id) => addresses.urlOf(id))).toEqual([peers['n1'], 'http://[::1]:7401', null])
  peers['n4'] = 'http://10.0.0.4:7401'
  expect(addresses.urlOf('n4')).toBe('http://10.0.0.4:7401')
  addresses.follow(votersOnly([nodeId('n1')]))
  expect(addresses.urls()).toEqual(['http://10.0.0.1:7401', 'http://10.0.0.4:7401'])
})
