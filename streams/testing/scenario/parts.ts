import { concat, defer, from, ignoreElements, map, mergeMap, type SchedulerLike, take, tap, timer } from 'rxjs'
import { type Incarnation, logIndex, type NodeId, term, writeSeq } from '../../../src/raft/ids.js'
import { type Configuration, votersOnly, withIncarnations } from '../../../src/raft/state/configuration.js'
import { commandEntry } from '../../../src/raft/state/entry.js'
import type { Network } from '../../network/network.js'
import { memoryStorage } from '../../storage/memory/memoryStorage.js'
import type { Storage } from '../../storage/storage.js'
import { utf8 } from '../../wire/codec.js'
import { incarnationOf, ordinalOf } from '../simulate/names.js'
import type { Seen } from './happening.js'
import type { FirstLog } from './setup.js'

type Emit = (seen: Seen) => void

/** Emits each message that leaves and arrives. */
export const seenNetwork =
  (network: Network, emit: Emit): Network =>
  (message$, user) =>
    from(network(message$.pipe(tap((message) => emit({ _tag: 'Sent', message }))), user)).pipe(
      tap((event) => {
        if (event._tag === 'Received') emit({ _tag: 'Arrived', message: event.message })
      }),
    )

/**
 * A disk whose writes take time: `writeMs` is asked at each. A write that is in flight in a crash is lost. Emits when
 * each begins and ends.
 */
export const seenDisk = (
  storage: Storage,
  { writeMs: nextWriteMs, scheduler, emit }: { readonly writeMs: () => number; readonly scheduler: SchedulerLike; readonly emit: Emit },
): Storage => ({
  open: () =>
    from(storage.open()).pipe(
      map((open) => ({
        ...open,
        write: (batch) =>
          defer(() => {
            const writeMs = nextWriteMs()
            emit({ _tag: 'Writing', forMs: writeMs })
            const written$ = defer(() => {
              emit({ _tag: 'Written', forMs: writeMs })
              return open.write(batch)
            })
            return writeMs === 0 ? written$ : concat(timer(writeMs, scheduler).pipe(ignoreElements()), written$)
          }),
      })),
    ),
})

/** Voters that know each other's first disks. A majority elects their first leader, as in the paper. */
export const withKnownDisks = (members: ReadonlyArray<NodeId>): Configuration =>
  withIncarnations(
    votersOnly(members),
    members.map((id) => ({ id, incarnation: incarnationOf(ordinalOf(id), 0) })),
  )

/** A disk of a new server, or one that holds this log. Without a name, others cannot distinguish it from a new one. */
export const diskOf = (members: ReadonlyArray<string> | Configuration, log: FirstLog | null, name: Incarnation | null): Storage => {
  const storage = memoryStorage(members, name === null ? {} : { incarnation: name })
  if (log === null) return storage
  const { terms, currentTerm } = log
  const write = {
    snapshot: null,
    hardState: { currentTerm: term(currentTerm), votedFor: null },
    truncateFrom: null,
    firstIndex: logIndex(1),
    // Equal index and term mean equal entries (Log Matching), so the command can be the term.
    entries: terms.map((t) => commandEntry(term(t), utf8.encode(String(t)))),
    commitIndex: logIndex(0),
  }
  const batch = [{ _tag: 'Persist', seq: writeSeq(1), write } as const]
  storage
    .open()
    .pipe(
      take(1),
      mergeMap((open) => open.write(batch)),
    )
    .subscribe()
  return storage
}
