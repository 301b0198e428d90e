import { describe, expect, it } from '@jest/globals'
import { nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { newcomerIn } from '../../../../streams/products/kv/etcd/memberUrls.js'
import { hostProblem, unreachable } from '../../../../streams/products/kv/rest/newcomers.js'
import { machinesOf } from './cluster.js'

const at = (port: number, host = 'a') => ({ host, port })

describe('a machine that joins', () => {
  const founders = votersOnly([{ id: nodeId('n1'), peerAddress: at(1) }])
  const { start, run } = machinesOf(['n1'])
  const n1 = start('n1', ['n1'], undefined, { machines: founders })
  run(2_000)

  it.each([
    { machine: { id: 'n4' }, says: /No server knows where n4 is/ },
    { machine: { id: 'n4', peerAddress: at(1) }, says: /n1 has the address a:1/ },
    { machine: { id: 'n1', peerAddress: at(2) }, says: /leave n1` first/ },
  ])('is refused where no server would reach it: $says', ({ machine, says }) => {
    for (const peers of [{}, { n1: 'http://a:4' }]) expect(unreachable(n1, peers, machine)).toMatch(says)
  })

  it('needs no address if it is a member, or among the peers', () => {
    const machines = [{ id: 'n1' }, { id: 'n1', peerAddress: at(1) }, { id: 'n4' }, { id: 'n5', peerAddress: at(5) }]
    expect(machines.map((machine) => unreachable(n1, { n4: 'http://a:4' }, machine))).toEqual([null, null, null, null])
  })

  it('has hosts that fit into a URL', () => {
    const isTaken = (host: string): boolean => hostProblem({ id: 'n4', clientAddress: at(1, host) }) === null
    expect(['a.example', 'a_b', '10.0.0.4', '::1'].filter((host) => !isTaken(host))).toEqual([])
    expect(['[', '[::1]', 'a:1', 'a/b', 'u@a', '10.0.0.256', '%'].filter(isTaken)).toEqual([])
    expect(hostProblem({ id: 'n4', peerAddress: at(1, 'fe80::1%eth0') })).toBeNull()
  })

  it.each(['http://n4@a:0', `http://n4@${'a'.repeat(254)}:1`])('is refused at the port of etcd without an address', (url) => {
    expect(() => newcomerIn([url])).toThrow(/URLs are invalid/)
  })
})
