import { afterEach, describe, expect, it } from '@jest/globals'
import { filter, firstValueFrom, lastValueFrom, map, merge, ReplaySubject, take } from 'rxjs'
import { nodeId } from '../../../src/raft/ids.js'
import type { Address } from '../../../src/raft/state/address.js'
import { isVoter, noMembers } from '../../../src/raft/state/configuration.js'
import { tcpNetwork } from '../../../streams/network/tcp/tcpNetwork.js'
import { createRaft, type Raft } from '../../../streams/server/createRaft.js'
import { memoryStorage, type MemoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { utf8 } from '../../../streams/wire/codec.js'
import { host, incarnationOf, nowhere } from './cluster.js'
import { ignoreStalls } from '../../stalls.js'
import { commandsOf } from '../../given.js'

ignoreStalls()

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]

interface Running {
  readonly server: Raft<string, undefined>
  /** The reasons of all rejections since the start. */
  readonly refused$: ReplaySubject<string>
  /** The words that were applied since the start. */
  readonly applied$: ReplaySubject<string>
}

const running = new Map<Id, Running>()
afterEach(() => {
  for (const { server } of running.values()) server.kill()
  running.clear()
})

/** Real servers on loopback. Each reads `addresses` when it calls. */
const cluster = () => {
  const addresses: Record<Id, Address> = { n1: nowhere, n2: nowhere, n3: nowhere }
  const start = async (id: Id, storage: MemoryStorage, incarnation: string): Promise<Running> => {
    const network = tcpNetwork({
      id,
      clusterId: 'test',
      incarnation,
      listen: { host, port: 0 },
      peers: addresses,
      backoffMs: { min: 1, max: 20 },
    })
    const server = createRaft({ id, network, storage, codec: utf8, electionTimeoutMs: { min: 600, max: 1_200 } })
    const it: Running = { server, refused$: new ReplaySubject(100), applied$: new ReplaySubject(100) }
    server.rejected$.pipe(map(({ reason }) => reason)).subscribe(it.refused$)
    commandsOf(server)
      .pipe(map(({ command }) => command))
      .subscribe(it.applied$)
    running.set(id, it)
    server.start()
    addresses[id] = await firstValueFrom(network.listening$)
    return it
  }
  const leader = (): Promise<Raft<string, undefined>> =>
    firstValueFrom(
      merge(
        ...[...running.values()].map(({ server }) =>
          server.state$.pipe(
            filter(({ role }) => role._tag === 'Leader'),
            map(() => server),
          ),
        ),
      ),
    )
  const write = async (word: string): Promise<void> => {
    await firstValueFrom((await leader()).propose(word).pipe(filter(({ _tag }) => _tag === 'Applied')))
  }
  const kill = (id: Id): void => {
    running.get(id)!.server.kill()
    running.delete(id)
  }
  return { start, leader, write, kill }
}

describe('a server that lost its disk', () => {
  it('comes back under its name with an empty one, is admitted as a learner, catches up, and its vote elects a leader', async () => {
    const { start, leader, write, kill } = cluster()
    await Promise.all(
      ids.map((id, i) => start(id, memoryStorage(ids, { incarnation: incarnationOf(String(i)) }), incarnationOf(String(i)))),
    )
    await write('before')
    kill('n3')

    const empty = incarnationOf('e')
    const n3 = await start('n3', memoryStorage(noMembers, { incarnation: empty }), empty)
    await write('meanwhile')
    // Requests reach it, so it has the log. Its own log names another data directory, and its operator is notified.
    await firstValueFrom(n3.refused$.pipe(filter((reason) => /^n[12] knows n3 with another data directory\./.test(reason))))
    await firstValueFrom(
      running.get('n1')!.refused$.pipe(filter((reason) => reason.startsWith(`n3 comes with the data directory ${empty}`))),
    )

    const changed = async (change: Parameters<Raft<string, undefined>['changeMembership']>[0]) =>
      lastValueFrom((await leader()).changeMembership(change).progress$)
    await changed({ remove: ['n3'], add: [{ id: 'n3', incarnation: empty }] })
    await changed({ promote: ['n3'] })
    expect(await firstValueFrom(n3.applied$.pipe(take(1)))).toBe('before')
    const isNamed = { id: nodeId('n3'), incarnation: empty as never }
    await firstValueFrom(n3.server.configuration$.pipe(filter((configuration) => isVoter(configuration, isNamed))))

    kill((await leader()).id as Id)
    await write('after') // By two servers of three: each needs the vote and the acknowledgement of the other.
    await firstValueFrom(n3.applied$.pipe(filter((word) => word === 'after')))
  })
})
