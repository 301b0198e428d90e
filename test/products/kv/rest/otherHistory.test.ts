import { expect, it } from '@jest/globals'
import { filter, firstValueFrom, merge, Subject } from 'rxjs'
import { nodeId } from '../../../../src/raft/ids.js'
import type { Network, NetworkEvent } from '../../../../streams/network/network.js'
import { appendEntries } from '../../../raft/servers.js'
import { ids } from '../server/cluster.js'
import { httpCluster } from './httpCluster.js'

it('a server without an autopilot says at /readyz that it has another history, until it follows a later leader', async () => {
  const arrivals: Subject<NetworkEvent>[] = []
  const around = (network: Network): Network => {
    const arrival$ = new Subject<NetworkEvent>()
    arrivals.push(arrival$)
    return (message$, user) => merge(network(message$, user), arrival$)
  }
  const cluster = await httpCluster({}, { around })
  try {
    const leader = await cluster.leader()
    const at = ids.findIndex((id) => id !== leader)
    const id = ids[at]!
    const { raft } = cluster.servers.get(id)!
    cluster.network.isolate(id)
    const message = appendEntries({ from: nodeId(leader), to: nodeId(id), term: 99, prevLogIndex: 1, prevLogTerm: 98 })
    arrivals[at]!.next({ _tag: 'Received', message })
    const { commitIndex } = await firstValueFrom(raft.state$.pipe(filter(({ refused }) => refused !== undefined)))
    const { status, text } = await cluster.ask(id, { path: '/readyz' })
    expect([status, text]).toEqual([503, expect.stringMatching(`${id} has another history than ${leader}.*repairs.md#two-histories`)])

    cluster.network.rejoin(id)
    await firstValueFrom(raft.state$.pipe(filter((state) => state.commitIndex > commitIndex && state.log.termAt(state.commitIndex)! > 99)))
    expect((await cluster.ask(id, { path: '/readyz' })).text).not.toContain('another history')
  } finally {
    cluster.close()
  }
})
