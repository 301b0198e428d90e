import { expect, it } from '@jest/globals'
import { EMPTY, merge, NEVER, of } from 'rxjs'
import { logIndex, nodeId } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import type { Server } from '../../src/raft/state/server.js'
import { type SnapshotOptions, snapshotPolicy } from '../../streams/sinks/snapshotPolicy.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'

const MiB = 2 ** 20
const ids = ['n1', 'n2', 'n3']

/** True if a server with such a log takes a snapshot, after a last one of `size` bytes. */
const takes = (
  options: SnapshotOptions,
  { entries, bytes, size }: { entries: number; bytes: number; size: number },
  id = 'n1',
  role: object = { _tag: 'Follower' },
): boolean => {
  const scheduler = new VirtualScheduler()
  const snapshots = { taking: null, restoring: null, current: { ref: 1, size } }
  const log = { base: { index: logIndex(0) }, bytes, bytesFrom: () => 0, configuration: votersOnly(ids.map(nodeId)) }
  const state = { id, role, log, lastApplied: entries, applyingIndex: entries, snapshots } as unknown as Server
  let taken = false
  const take = () => {
    taken = true
    return EMPTY
  }
  const { sink } = snapshotPolicy({ scheduler, maxEveryBytes: 1_000 * MiB, take, ...options })
  sink(NEVER, merge(of(state), NEVER)).subscribe()
  scheduler.runUntil(10)
  return taken
}

it.each([
  { what: 'a short log', log: { entries: 99_999, bytes: MiB, size: 0 }, is: false },
  { what: 'many entries after a small snapshot', log: { entries: 100_000, bytes: MiB, size: MiB }, is: true },
  { what: 'many entries after a large snapshot', log: { entries: 100_000, bytes: 30 * MiB, size: 500 * MiB }, is: false },
  { what: 'half as many bytes as a large snapshot has', log: { entries: 900_000, bytes: 250 * MiB, size: 500 * MiB }, is: true },
  { what: 'the longest log that there may be', log: { entries: 900_000, bytes: 1_000 * MiB, size: 9_000 * MiB }, is: true },
])('by default, $what: a snapshot is taken: $is', ({ log, is }) => {
  expect(takes({}, log)).toBe(is)
  // A bound that the user gives counts as it is.
  expect(takes({ everyEntries: 100_000 }, log)).toBe(log.entries >= 100_000)
})

it('by default, the members take their snapshots at different lengths of the log', () => {
  const takers = (entries: number, options = {}) => ids.filter((id) => takes(options, { entries, bytes: MiB, size: 0 }, id))
  expect([60_000, 70_000, 90_000, 100_000].map((entries) => takers(entries).length)).toEqual([0, 1, 2, 3])
  expect(takers(90_000, { everyEntries: 100_000 })).toEqual([])
})

it.each([
  { what: 'within the bounds', entries: 200_000, bytes: 130 * MiB, silentHeartbeats: 100, is: false },
  { what: 'with too many bytes', entries: 200_000, bytes: 138 * MiB, silentHeartbeats: 0, is: true },
  { what: 'with too many entries', entries: 600_000, bytes: 10 * MiB, silentHeartbeats: 0, is: true },
  { what: 'after a long silence', entries: 200_000, bytes: 10 * MiB, silentHeartbeats: 101, is: true },
])('while a follower gets a snapshot, $what: the next one is taken: $is', ({ entries, bytes, silentHeartbeats, is }) => {
  const role = { _tag: 'Leader', sendings: [{ to: 'n2', offset: 1 }], follower: () => ({ nextIndex: 1, silentHeartbeats }) }
  expect(takes({}, { entries, bytes, size: 10 * MiB }, 'n1', role)).toBe(is)
})
