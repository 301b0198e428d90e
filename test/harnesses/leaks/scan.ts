import { scanMachine } from '../../../streams/index.js'
import { openRaft } from '../../../streams/node.js'
import { decline } from '../../../streams/store.js'
import { adminTable, openReplicas, placesIn, raftRows, replicaRows, untilCompacted } from './replicas.js'
import { briefly, firstOf, givenUp, lasting, membersOf, refusable, streamsOf, type Subject, type Table } from './table.js'

export const stateMachine = scanMachine(
  (state, n: number) => {
    if (n === 0) throw new Error('zero')
    if (n < 0) return decline('negative')
    state.sum += n
    return undefined
  },
  { sum: 0 },
)

export const scan = async (): Promise<Subject> => {
  const { servers, portOf } = await openReplicas((options) => openRaft({ ...options, stateMachine, snapshots: { everyEntries: 1 } }))
  const tables: Table[] = []
  for (const { place, server } of await placesIn(servers, (server) => server)) {
    const { position } = await firstOf(server.outcomes({ fromNow: true }))
    const rows = {
      ...raftRows(server),
      ...(await replicaRows(server)),
      ...streamsOf(server, 'value$'),
      propose: () => server.propose(1, lasting).result(),
      'propose that throws': () => refusable(server.propose(0).result()),
      'propose that declines': () => server.propose(-1).outcome(lasting),
      'propose given up': () => refusable(server.propose(1, givenUp()).result()),
      'propose with a known key': () => server.propose(1, { idempotencyKey: 'key', ...lasting }).outcome(),
      readValue: () => server.readValue(lasting).result(),
      whyUnreadable: () => server.whyUnreadable?.(),
      'changes from now': () => firstOf(server.changes({ fromNow: true, ...lasting })),
      outcomes: () => briefly(server.outcomes(lasting)),
      'outcomes from now': () => firstOf(server.outcomes({ fromNow: true })),
      'outcomes after a position': () => firstOf(server.outcomes({ after: position })),
      live: 'Only the request `Follow` uses it.',
    }
    tables.push({ name: `a scan at ${place}`, members: membersOf(server), rows })
    tables.push(adminTable(`the command line at ${place} of a scan`, portOf(server), { type: '', payload: '1' }))
  }
  return { tables, settle: () => untilCompacted(servers, () => servers[0]!.propose(1).result()) }
}
