import { merge, type ObservableInput } from 'rxjs'
import type { LogIndex, SnapshotRef, Term } from '../../src/raft/ids.js'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { Hot } from '../base/rx/hotInternals.js'
import type { Snapshot } from '../raft/storage/storage.js'
import * as sinks from '../sinks.js'

/*
 * The parts of a server as the first release composed them: they called each other with functions, `settle`, `tap` and
 * `watch`. Now they are streams, and each part sees the state by itself. So `watch` has little to do here.
 */

/**
 * @deprecated `applied` of `rxraft/sinks` has the option `readSnapshot`, and emits snapshots in `restore$`.
 * @internal
 */
export interface RestoreOptions {
  readonly awaited: boolean
  readonly read: (ref: SnapshotRef, size: number) => ObservableInput<Uint8Array>
  readonly tap: (snapshot: Snapshot) => void
}

/**
 * @deprecated `applied` of `rxraft/sinks` emits commands in `apply$` and answers in `result$`.
 * @internal
 */
export interface AppliedOptions<C, R> extends Omit<sinks.AppliedOptions<C, R>, 'readSnapshot'> {
  readonly settle: (index: LogIndex, term: Term, result: R) => void
  readonly tap: (index: LogIndex, term: Term, command: C) => void
  readonly snapshots?: RestoreOptions
}

/**
 * @deprecated Use `applied` of `rxraft/sinks`, which has streams.
 * @internal
 */
export const applied = <C, R>({ settle, tap, snapshots, ...options }: AppliedOptions<C, R>): sinks.Sink => {
  const machine = sinks.applied({ ...options, ...(snapshots !== undefined && { readSnapshot: snapshots.read }) })
  machine.apply$.subscribe(({ index, term, command }) => tap(index, term, command))
  machine.restore$.subscribe((snapshot) => snapshots?.tap(snapshot))
  machine.result$.subscribe((answer) => {
    if (answer._tag === 'Applied') settle(answer.index, answer.term, answer.result)
  })
  return machine.sink
}

/**
 * @deprecated `proposals` of `rxraft/sinks` has the option `result$`.
 * @internal
 */
export type ProposalsOptions = Omit<sinks.ProposalsOptions, 'result$' | 'forwards'>

/**
 * @deprecated Use `proposals` of `rxraft/sinks`, with `flush` beside it.
 * @internal
 */
export const proposals = <R>(options: ProposalsOptions) => {
  const result$ = new Hot<sinks.Result<R>>()
  const { sink: clients, propose, counts } = sinks.proposals<R>({ ...options, result$ })
  const flush = sinks.flush({ scheduler: options.scheduler })
  const sink: sinks.Sink = (effect$, state$) => merge(clients(effect$, state$), flush(effect$, state$))
  let server: Server | null = null
  return {
    sink,
    propose,
    counts,
    leader: () => (server === null ? null : leaderOf(server)),
    watch: (_before: Server, after: Server): void => void (server = after),
    settle: (index: LogIndex, term: Term, result: R): void => result$.next({ _tag: 'Applied', index, term, result }),
    skip: (index: LogIndex): void => result$.next({ _tag: 'Restored', index }),
  }
}

/**
 * @deprecated `snapshotPolicy` of `rxraft/sinks` takes the same options.
 * @internal
 */
export type CompactionOptions = sinks.SnapshotPolicyOptions

/**
 * @deprecated Use `snapshotPolicy` of `rxraft/sinks`.
 * @internal
 */
export const compaction = (options: CompactionOptions) => {
  const { sink, offer } = sinks.snapshotPolicy(options)
  return { sink, snapshot: offer, watch: (_now: Server): void => undefined }
}
