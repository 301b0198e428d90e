import type { Patch } from 'immer'
import type { BehaviorSubject, SchedulerLike } from 'rxjs'
import type { StoreCommand } from '../../src/store/entry.js'
import { aborted, type Signal } from '../base/abort.js'
import { type Cursor, CursorObservable, type Step } from '../base/rx/cursor.js'
import { present } from '../base/rx/present.js'
import { type Change, ChangesError, type ChangesOptions, changesOptions, type ReplayOptions } from '../raft/server/changes.js'
import { isAfter, type Position, positionIn } from '../raft/server/position.js'
import type { Raft } from '../raft/server/raftServer.js'
import type { Snapshot } from '../raft/stateMachine/stateMachine.js'
import type { Reduced, State } from './reducing.js'
import { applyEntries, emptyReplica, type Replica, type Rules, type StoreChange } from './replica.js'
import { replicaOf } from './snapshots.js'

/**
 * A value of `changes`: a command, or a whole state that replaces all that came before. `state` is the state after it.
 * Positions are texts that rise with each change.
 *
 * @example
 * store.changes().subscribe((change) => console.log(change.position, change._tag === 'Command' ? change.patches : change.state))
 */
export type StateChange<S> = { readonly position: string; readonly index: number; readonly state: S } & (
  | { readonly _tag: 'State' }
  | {
      readonly _tag: 'Command'
      readonly command: StoreCommand
      /** The id of the user who dispatched it; null if there is none. */
      readonly user: string | null
      /** Only `Reduced` can change the state. */
      readonly outcome: 'Reduced' | 'Declined' | 'Threw'
      /** Immer's patches: applied to the state before, they give `state`. */
      readonly patches: ReadonlyArray<Patch>
    }
)

interface Parts {
  readonly raft: Pick<Raft, 'changes' | 'stopped$'>
  readonly rules: Rules
  /** True while this server must not serve its state. */
  readonly isStopped$: BehaviorSubject<boolean>
  readonly scheduler: SchedulerLike
}

/**
 * The changes of a store after a position. The log has only commands. So each reader reduces them again, from the last
 * snapshot on, with a replica of its own. Its sessions drop the batches that were retried.
 */
export const stateChanges = (parts: Parts, options?: ChangesOptions): CursorObservable<StateChange<State>> => {
  const { after, signal } = changesOptions(options)
  const replay: ReplayOptions = { after: options?.after, signal, isReplay: true }
  // eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment -- `createRaft` makes one, and its type hides that
  const { cursor } = parts.raft.changes(replay) as CursorObservable<Change>
  return new CursorObservable(whileServed(replaying(cursor, parts.rules, after), parts, signal), parts.scheduler)
}

const replaying =
  (entries: Cursor<Change>, rules: Rules, after: Position | null): Cursor<StateChange<State>> =>
  (reader) => {
    const step = entries(reader)
    const { initial } = rules.reducing
    let replica = emptyReplica(rules.reducing)
    /** The changes of one entry that the reader has not taken, the next one last. */
    let waiting: StateChange<State>[] = []
    let kept = after

    const replay = (entry: Change): StateChange<State>[] => {
      if (entry._tag === 'State') {
        replica = restored(entry, rules)
        return [{ _tag: 'State', position: entry.position, index: entry.index, state: replica.state }]
      }
      const made: StateChange<State>[] = []
      replica = applyEntries({ ...rules, onChange: (change, end) => made.push(stateChange(change, end)) }, replica, [entry]).store
      return made
    }
    return (): Step<StateChange<State>> => {
      const change = waiting.pop()
      if (change === undefined) {
        const entry = step()
        if (typeof entry === 'string') return entry
        waiting = replay(entry.value).reverse()
        return 'skipped'
      }
      if (kept !== null && !isAfter(positionIn(change.position), kept)) return 'skipped'
      kept = null
      // The code may have a slice that the log gets only with the next version.
      const isWhole = Object.keys(initial).every((name) => Object.hasOwn(change.state, name))
      return { value: isWhole ? change : { ...change, state: Object.freeze({ ...initial, ...change.state }) } }
    }
  }

const stateChange = (
  { position, index, command, patches, problem }: StoreChange,
  { state, reply }: Pick<Reduced, 'state' | 'reply'>,
): StateChange<State> => {
  if (command === null) return { _tag: 'State', position, index, state }
  const { user = null, ...dispatched } = command
  const outcome = problem === null ? 'Reduced' : reply?.isDeclined === true ? 'Declined' : 'Threw'
  return { _tag: 'Command', position, index, command: dispatched, user, outcome, patches, state }
}

/** `replicaOf` answers at once. */
const restored = (snapshot: Snapshot, rules: Rules): Replica => {
  let result: { readonly replica: Replica } | { readonly error: unknown } | undefined
  replicaOf(snapshot, rules).subscribe({ next: (replica) => (result = { replica }), error: (error: unknown) => (result = { error }) })
  if ('error' in result!) throw result.error
  return result!.replica
}

/** The stream stands still while the state of the server does. The signal ends it then too, and within a batch. */
const whileServed =
  <T>(cursor: Cursor<T>, { raft, isStopped$ }: Parts, signal: Signal | undefined): Cursor<T> =>
  (reader) => {
    const step = cursor(reader)
    reader.lifetime.add(isStopped$.subscribe(reader.wake))
    return () => {
      if (signal?.aborted === true) throw new ChangesError(aborted, { cause: signal.reason })
      if (!isStopped$.value) return step()
      return present(raft.stopped$) === null ? 'idle' : 'ended'
    }
  }
