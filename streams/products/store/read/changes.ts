import { freeze, type Patch } from 'immer'
import { type BehaviorSubject, merge, type SchedulerLike, skip, takeUntil, tap } from 'rxjs'
import { logIndex } from '../../../../src/raft/ids.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { aborted, type Signal, whenAborted } from '../../../base/abort.js'
import { type Cursor, CursorObservable, type Step } from '../../../base/rx/cursor.js'
import { present } from '../../../base/rx/present.js'
import { type Change, isReplay, type ReplayOptions } from '../../../server/changes/changes.js'
import { ChangesError } from '../../../server/changes/changesError.js'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import { isAfter, type Position, positionIn, positionText, statePosition } from '../../../server/changes/position.js'
import { type ChangesOptions, cursorAt, startIn } from '../../../server/changes/start.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { applyPatches } from '../../../../src/values/applyPatches.js'
import { declinedProblem } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import { emptyReplica, type MachineConfig, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { addChanges, noChangesSince } from '../../../../src/products/store/log/recentChanges.js'
import { restoreReplica } from '../log/snapshots.js'
import { type AppliedEntries, applyEntriesSliced } from '../../../../src/products/store/log/apply.js'
import { createStateCompleter } from '../../../../src/values/initialPaths.js'
import type { ReadIndex } from '../log/machine.js'
import { awaitReadIndex } from '../../../server/calls/linearizableReads.js'
import { forReaders } from '../../../../src/values/forReaders.js'

/**
 * A value of `changes`: a command, or a whole state that replaces all that came before. `state` is the state after it.
 * Positions are strings that rise with each change.
 *
 * @example
 * store.changes().subscribe((change) => console.log(change.position, change._tag === 'Command' ? change.patches : change.state))
 */
export type TimedChange<S> = { readonly position: string; readonly index: number; readonly state: S } & (
  | {
      readonly _tag: 'State'
      /** True if it stands for commands that the reader has not got. False for the first state, and for a migration. */
      readonly isGap: boolean
    }
  | {
      readonly _tag: 'Command'
      readonly command: StoreCommand
      /** The time that its reducer got, in milliseconds since 1970. Null if an older release has left it out. */
      readonly now: number | null
      /** The id of the user who dispatched it; null if there is none. */
      readonly user: string | null
      /** Set if an operator has sent it with `rxraft dispatch`. Then `user` is the user whom the operator has named. */
      readonly origin?: 'operator'
      /** Only `Reduced` can change the state. */
      readonly outcome: 'Reduced' | 'Declined' | 'Threw'
      /** Immer's patches: with `applyPatches` on the state before, they give `state`. */
      readonly patches: ReadonlyArray<Patch>
    }
)

/** Another name of `TimedChange`. */
export type StateChange<S> = TimedChange<S>

interface ChangesContext {
  readonly raft: Pick<Raft, 'changes' | 'stopped$'>
  readonly state$: ServerStates
  readonly readIndex: ReadIndex
  readonly code: MachineConfig
  readonly store$: BehaviorSubject<ReplicaState>
  /** True while this server must not serve its state. */
  readonly isStopped$: BehaviorSubject<boolean>
  readonly scheduler: SchedulerLike
}

/**
 * The changes of a store after a position. A reader that is behind applies the log again,
 * from the last snapshot on, with a replica of its own. One that has caught up takes the server's replica and its
 * changes.
 */
export const stateChanges = (context: ChangesContext, options?: ChangesOptions): CursorObservable<TimedChange<State>> => {
  const start = startIn(options)
  const { after, signal } = start
  const entries = entriesOf(context, { after: after && positionText(after), signal, [isReplay]: true })
  const cursor = cursorAt(start, replayChanges(entries, context, after), changesFromNow(context, signal))
  return new CursorObservable(whileServed(cursor, context, signal), context.scheduler)
}

const entriesOf = ({ raft }: ChangesContext, options: ReplayOptions): Cursor<Change> =>
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- `createRaft` makes one
  (raft.changes(options) as CursorObservable<Change>).cursor

/**
 * The server's own state, and then the changes after it. That state follows a linearizable read, because a server that
 * has just started would else give an old state, and then its whole log.
 */
const changesFromNow =
  (context: ChangesContext, signal: Signal | undefined): Cursor<TimedChange<State>> =>
  (reader) => {
    const { raft, state$, code, store$ } = context
    let readIndex: number | null = null
    let later: (() => Step<TimedChange<State>>) | null = null
    const read$ = awaitReadIndex(context).pipe(tap((index) => (readIndex = index)))
    reader.lifetime.add(merge(read$.pipe(takeUntil(raft.stopped$)), raft.stopped$, whenAborted(signal)).subscribe(reader.wake))
    return () => {
      if (later !== null) return later()
      const stop = present(raft.stopped$)
      if (stop !== null && 'message' in stop) throw new ChangesError(stop)
      if (stop !== null) return 'ended'
      if (readIndex === null) return 'idle'
      const replica = store$.value
      // The entries of Raft itself do not reach the replica, but a snapshot may end with one.
      const index = logIndex(Math.max(replica.appliedIndex, readIndex))
      const position = statePosition(index, state$.current?.log.termAt(index) ?? null)
      later = replayChanges(entriesOf(context, { after: position, signal }), context, null, replica)(reader)
      const state = createStateCompleter(code.rootReducer.initial, code.version)(replica)
      return { value: { _tag: 'State', position, index, state: forReaders(state), isGap: true } }
    }
  }

/** The server's latest changes that are kept for a reader, unless more have come at once. */
const maxRecent = 2_048

const replayChanges =
  (entries: Cursor<Change>, { code, store$ }: ChangesContext, after: Position | null, first?: ReplicaState): Cursor<TimedChange<State>> =>
  (reader) => {
    const step = entries(reader)
    const complete = createStateCompleter(code.rootReducer.initial, code.version)
    let latest = store$.value
    let recent = noChangesSince(latest.appliedIndex)
    let replica = first ?? emptyReplica(code.rootReducer)
    let work: Iterator<TimedChange<State> | undefined, void> | null = null
    let skipUpTo = after

    reader.lifetime.add(
      store$.pipe(skip(1)).subscribe((next) => {
        // The term is null where a snapshot has replaced the state.
        const isRestored = next.changes[0]?.term === null
        if (replica.appliedIndex >= latest.appliedIndex) recent = noChangesSince(latest.appliedIndex)
        recent = isRestored ? noChangesSince(next.appliedIndex) : addChanges(recent, next, Math.max(maxRecent, next.changes.length))
        latest = next
      }),
    )
    function* replay(entry: Change): Generator<TimedChange<State> | undefined, void> {
      const { index, position } = entry
      if (index <= replica.appliedIndex) return
      if (entry._tag === 'State') {
        replica = yield* restoreReplica(entry, code) as Generator<undefined, ReplicaState>
        yield { _tag: 'State', position, index, state: replica.state, isGap: true }
        return
      }
      const { state } = replica
      const isRecent = recent.since < index && index <= latest.appliedIndex
      replica = isRecent
        ? { ...latest, changes: recent.changes }
        : (yield* applyEntriesSliced(code, replica, [entry]) as Generator<undefined, AppliedEntries>).store
      yield* changesIn(replica, state, index)
    }
    return (): Step<TimedChange<State>> => {
      if (work === null) {
        const entry = step()
        if (typeof entry === 'string') return entry
        work = replay(entry.value)
      }
      const { done, value: change } = work.next()
      if (done === true) work = null
      if (change === undefined || (skipUpTo !== null && !isAfter(positionIn(change.position), skipUpTo))) return 'skipped'
      skipUpTo = null
      const state = complete({ ...replica, state: change.state })
      return { value: forReaders(state === change.state ? change : { ...change, state }) }
    }
  }

/** The changes of a replica from an index on. `before` is the state there. Each state is made when it is asked for. */
export function* changesIn({ changes, state: last }: ReplicaState, before: State, from: number): Generator<TimedChange<State>, void> {
  let state = before
  for (const change of changes) {
    const { index, command, now, problem } = change
    if (index < from) continue
    const position = positionText(change)
    // All readers that have caught up share the patches and the payload.
    const patches = freeze(change.patches(), true)
    state = change === changes.at(-1) ? last : applyPatches(state, patches)
    if (command === null) yield { _tag: 'State', position, index, state, isGap: false }
    else {
      const { user = null, origin, version: _, ...dispatched } = freeze(command, true)
      const outcome = outcomeOf(problem)
      yield { _tag: 'Command', position, index, command: dispatched, user, ...(origin && { origin }), now, outcome, patches, state }
    }
  }
}

const outcomeOf = (problem: string | null): 'Reduced' | 'Declined' | 'Threw' => {
  if (problem === null) return 'Reduced'
  return problem === declinedProblem ? 'Declined' : 'Threw'
}

/** The stream stands still while the state of the server does. The signal ends it then too, and within a batch. */
const whileServed =
  <T>(cursor: Cursor<T>, { raft, isStopped$ }: ChangesContext, signal: Signal | undefined): Cursor<T> =>
  (reader) => {
    const step = cursor(reader)
    reader.lifetime.add(isStopped$.subscribe(reader.wake))
    return () => {
      if (signal?.aborted === true) throw new ChangesError(aborted, { cause: signal.reason })
      if (!isStopped$.value) return step()
      return present(raft.stopped$) === null ? 'idle' : 'ended'
    }
  }
