import { z } from 'zod'
import { crc32 } from '../../../../src/crc32.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { type CommittedEntry, emptyReplica, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { memorySink } from '../../../../streams/products/store/archive/memorySink.js'
import { packBase, packSegment } from '../../../../streams/products/store/archive/objects.js'
import { decline, slice, type StateChange, table } from '../../../../streams/store.js'
import { ids, storeCluster } from '../cluster.js'

/* The log of a cluster in virtual time. Tests cut it into objects as they like, also as no writer would. */

export const teams = slice({
  name: 'teams',
  initial: { edits: 0, rows: table<{ name: string; text: string }>().index('name') },
  reducers: (reducer) => ({
    named: reducer(z.tuple([z.string(), z.string()]), (draft, [id, name]) => {
      draft.edits++
      draft.rows.set(id, { name, text: id === 'large' ? 'x'.repeat(2_000) : '' })
    }),
    deleted: reducer(z.string(), ({ rows }, id) => (rows.has(id) ? void rows.delete(id) : decline('unknown'))),
    cleared: reducer(({ rows }) => rows.clear()),
  }),
})

export type Teams = { teams: { edits: number; rows: Iterable<unknown> } }
const second = {
  version: 2,
  migrations: { 2: (state: Readonly<Record<string, unknown>>) => ({ teams: Object.assign({}, state['teams'], { edits: 100 }) }) },
}

const cluster = storeCluster({ teams }, { hashCheckMs: 3_000 })
export const entries: CommittedEntry[] = []
export const changes: StateChange<Teams>[] = []
const follow = () => {
  const store = cluster.store('n1')
  store.raft.changes().subscribe((one) => one._tag !== 'State' && one.index > (entries.at(-1)?.index ?? 0) && entries.push(one))
  store.changes({ after: changes.at(-1)?.position }).subscribe((change) => changes.push(change))
}
/** Returns the index of the entry that has these commands. */
const send = (
  ...commands: ReadonlyArray<readonly [user: string, command: Parameters<ReturnType<typeof cluster.leader>['dispatch']>[0]]>
) => {
  for (const [user, command] of commands) cluster.leader().dispatch(command, { user })
  cluster.run(2_000)
  return changes.at(-1)!.index
}

cluster.startAll()
follow()
cluster.run(2_000)
export const begun = send(['ann', teams.named(['large', 'Big'])])
export const founded = send(['ann', teams.named(['t1', 'Acme'])])
export const renamed = send(['ann', teams.named(['large', 'Huge'])])
export const deleted = send(['cy', teams.named(['t2', 'Zeta'])], ['bob', teams.deleted('t1')])
export const declined = send(['bob', teams.deleted('t1')])
for (const id of ids) cluster.crash(id)
for (const id of ids) cluster.start(id, second)
follow()
cluster.run(10_000)
export const migrated = changes.at(-1)!.index
export const cleared = send(['bob', teams.cleared()])
for (const id of ids) cluster.crash(id)

const config = { rootReducer: new RootReducer({ teams }), ...second }
const between = (after: number, index: number, log = entries) => log.filter((entry) => after < entry.index && entry.index <= index)
const entryAt = (index: number) => between(0, index).at(-1)!
export const replicaAt = (index: number) => applyEntries(config, emptyReplica(config.rootReducer), between(0, index)).store
export const positionAt = (index: number) => changes.filter((change) => change.index === index).at(-1)!.position
export const timeAt = (index: number) => replicaAt(index).changes.reduce((max, { now }) => Math.max(max, now ?? 0), 0)

/** The log with another text in one entry. */
export const edited = (index: number, text: string | RegExp, replacement: string, log = entries) =>
  log.map((one) =>
    one.index === index ? { ...one, command: Buffer.from(Buffer.from(one.command).toString().replace(text, replacement)) } : one,
  )

export const base = (index: number, history = 'shop-1', replica: ReplicaState = replicaAt(index)) => {
  const { term, command } = entryAt(index)
  return atOnce(packBase(replica, { history, cluster: 'shop', term, checksum: crc32(command), timeMs: timeAt(index) }))
}

export const segment = (after: number, index: number, log = entries, timeMs = timeAt(index)) => {
  const summary = { history: 'shop-1', version: replicaAt(index).version, commands: 1, timeMs }
  const afterChecksum = crc32(log.find((entry) => entry.index === after)!.command)
  return atOnce(packSegment({ after, afterChecksum, entries: between(after, index, log) }, summary))
}

export type Packed = ReturnType<typeof base | typeof segment>

/** Its segments overlap, and one of them has the migration inside. */
export const whole = [
  base(begun),
  segment(begun, renamed),
  segment(founded, deleted),
  base(deleted),
  segment(deleted, cleared),
  base(migrated),
]
export const sinkWith = (objects: ReadonlyArray<Packed>) => memorySink(new Map(objects.map(({ object, data }) => [object.name, data])))
export const damaged = ({ data, ...rest }: Packed) => ({ ...rest, data: data.map((byte, at) => (at === 20 ? byte ^ 1 : byte)) })
