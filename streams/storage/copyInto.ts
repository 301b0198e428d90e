import { concat, defer, EMPTY, expand, from, ignoreElements, mergeMap, type Observable, of } from 'rxjs'
import type { Configuration } from '../../src/raft/state/configuration.js'
import type { Persist, StoreSnapshot, Write } from '../../src/raft/effect.js'
import { commandEntry, type Entry, noopEntry } from '../../src/raft/state/entry.js'
import { after, before, type LogIndex, minIndex, type Term, term, writeSeq } from '../../src/raft/ids.js'
import type { Log, LogBase, ReadLimit } from '../../src/raft/state/log.js'
import type { Recovered } from '../../src/raft/state/server.js'
import type { StoredSnapshot } from '../../src/raft/state/snapshots.js'
import { recoveredTerm } from './recoveredTerm.js'
import type { OpenStorage, SnapshotStorage } from './storage.js'

/** The part of a snapshot that is in memory at a time. */
const pieceBytes = 1 << 20
/** The part of the log that is one write. A single entry may be larger. */
const batchLimit: ReadLimit = { maxEntries: 4_096, maxBytes: 1 << 20 }

/** An open storage, or a snapshot alone. */
export interface CopySource {
  readonly recovered: Pick<Recovered, 'log' | 'snapshot' | 'commitIndex'>
  readonly snapshots: Pick<SnapshotStorage, 'read'>
}

/**
 * Copies the snapshot and the log of `source` into the empty `target`, as the beginning of another cluster with the
 * members in `configuration`. The copy is in the term of the last entry and has no vote. Entries that name the members
 * of the old cluster become no-ops, with the same index and term. A server writes the same bytes when a leader sends it
 * everything. `commands` follow the log, in `currentTerm` if that is later.
 */
export const copyInto = (
  target: OpenStorage,
  source: CopySource,
  configuration: Configuration,
  commands: ReadonlyArray<Uint8Array>,
  currentTerm = 1, // entries have terms from 1 on
): Observable<never> => {
  const { log, snapshot, commitIndex } = source.recovered
  const base: LogBase = { index: log.base.index, term: recoveredTerm(log.base.term), configuration }
  const lastTerm = term(Math.max(currentTerm, recoveredTerm(log.lastTerm)))
  const committed = minIndex(commitIndex, log.lastIndex)
  const beginning = persist({
    snapshot: snapshot === null ? null : { ...snapshot, base, keepsSuffix: false },
    hardState: { currentTerm: lastTerm, votedFor: null },
    firstIndex: after(base.index),
    commitIndex: base.index,
  })
  const more = persist({
    firstIndex: after(log.lastIndex),
    entries: commands.map((command) => commandEntry(lastTerm, command)),
    commitIndex: committed,
  })
  return concat(
    snapshot === null ? EMPTY : copySnapshot(target.snapshots, source.snapshots, snapshot, base),
    defer(() => target.write([beginning])),
    copyLog(target, log, committed),
    defer(() => target.write([more])),
  ).pipe(ignoreElements())
}

const copySnapshot = (
  target: SnapshotStorage,
  source: CopySource['snapshots'],
  { ref, size }: StoredSnapshot,
  base: LogBase,
): Observable<unknown> =>
  of(0).pipe(
    expand((offset) =>
      from(source.read(ref, offset, pieceBytes)).pipe(
        mergeMap((data) => {
          const end = offset + data.length
          const piece: StoreSnapshot = { _tag: 'StoreSnapshot', from: null, ref, base, offset, data, last: end === size }
          return concat(from(target.store(piece)).pipe(ignoreElements()), piece.last ? EMPTY : of(end))
        }),
      ),
    ),
  )

const copyLog = (target: OpenStorage, log: Log, committed: LogIndex): Observable<unknown> =>
  of(after(log.base.index)).pipe(
    expand((firstIndex) => {
      const entries = log.from(firstIndex, batchLimit)
      if (entries.length === 0) return EMPTY
      const next = after(firstIndex, entries.length)
      const copies = entries.map((entry) => ofAnotherCluster(entry, recoveredTerm(entry.term)))
      const write = persist({ firstIndex, entries: copies, commitIndex: minIndex(committed, before(next)) })
      return concat(from(target.write([write])).pipe(ignoreElements()), of(next))
    }),
  )

const ofAnotherCluster = (entry: Entry, kept: Term): Entry => (entry.kind === 'configuration' ? noopEntry(kept) : { ...entry, term: kept })

const persist = (write: Partial<Write> & Pick<Write, 'firstIndex' | 'commitIndex'>): Persist => ({
  _tag: 'Persist',
  seq: writeSeq(0),
  write: { snapshot: null, hardState: null, truncateFrom: null, entries: [], ...write },
})
