import { BehaviorSubject, filter, map, mergeMap, type Observable, scan, skip } from 'rxjs'
import type { IterableObservable } from '../../../base/rx/iterable.js'
import { BoundedBacklog } from './backlog.js'
import { createStateReader, type StateReader, type StateReaderOptions, untilStopped } from './stateReader.js'
import type { State } from '../../../../src/values/state.js'
import type { ReplicaChange, ReplicaState } from '../../../../src/products/store/log/replica.js'
import { addChanges, noChangesSince } from '../../../../src/products/store/log/recentChanges.js'
import { addFootprint } from '../../../../src/products/store/changes/footprint.js'
import { freeze, type Patch } from 'immer'
import { positionText } from '../../../server/changes/position.js'
import type { LoggedCommand } from '../../../../src/products/store/format/command.js'
import { forReaders } from '../../../../src/values/forReaders.js'

/**
 * The change that a command made to the state.
 *
 * @example
 * store.patches$.subscribe(({ command, patches }: StoreChange) => console.log(command?.type, patches))
 */
export interface StoreChange {
  /** The index in the log. The commands of one batch share it. */
  readonly index: number
  /**
   * Identifies the change on every server. Positions sort as strings in log order. `changes` can resume after one.
   */
  readonly position: string
  /** The term of its entry in the log; null where the state comes from a snapshot. */
  readonly term: number | null
  /** Null where the whole state was replaced: at its beginning, by a migration or by a snapshot from the leader. */
  readonly command: LoggedCommand | null
  /** The session of the server that dispatched the command, and the number of the command in it. */
  readonly session: number | null
  readonly serial: number | null
  /** Immer's patches: applied to the state before, they give the state after. */
  readonly patches: ReadonlyArray<Patch>
  /** Why the reducer changed nothing; null if it neither threw nor declined. */
  readonly problem: string | null
}

/** The state of a server, and its changes. Subscribing only watches. */
export interface StoreReader<S> extends StateReader<S> {
  /** The change that each command made, with immer's patches (hot). Applied in order they give each next state. */
  readonly patches$: IterableObservable<StoreChange>
  /** The last changes, at most `maxHistory`, and fewer if they are large; replays the last list. */
  readonly history$: IterableObservable<ReadonlyArray<StoreChange>>
}

export interface StoreReaderOptions extends StateReaderOptions<ReplicaState> {
  readonly maxHistory: number
}

/** Each reader gets the same object for a change, so it is frozen. */
const publicChanges = new WeakMap<ReplicaChange, StoreChange>()

const footprints = new WeakMap<StoreChange, number>()

const toPublicChange = (change: ReplicaChange): StoreChange => {
  const known = publicChanges.get(change)
  if (known !== undefined) return known
  const { index, term, command, session, serial, problem } = change
  const fields = { index, position: positionText(change), term, command, session, serial, patches: change.patches(), problem }
  const made = forReaders(freeze(fields, true))
  publicChanges.set(change, made)
  footprints.set(made, change.footprint)
  return made
}

/** A `for await` may lag by changes of this footprint, or by half of `maxStateBytes` if that is more. */
export const minBacklogLimit = 16 << 20

export const createStoreReader = (options: StoreReaderOptions): StoreReader<State> => {
  const { store$, stopped$, maxHistory } = options
  const kept$ = new BehaviorSubject(noChangesSince(0))
  store$
    .pipe(
      filter(({ changes }) => changes.length > 0 && maxHistory > 0),
      scan((recent, replica) => addChanges(recent, replica, maxHistory), kept$.value),
    )
    .subscribe(kept$)
  const history$ = kept$.pipe(map(({ changes }) => changes.map(toPublicChange)))
  const change$: Observable<StoreChange> = store$.pipe(
    skip(1), // The replayed replica has the changes from before this subscription.
    mergeMap(({ changes }) => changes.map(toPublicChange)),
  )
  const maxBytes = (): number => Math.max(minBacklogLimit, (store$.value.maxStateBytes ?? 0) / 2)
  const changedBytes = (): number => store$.value.changes.reduce(addFootprint, 0)
  return {
    // The rows of a table are hidden in it.
    ...createStateReader({ ...options, hiddenBytes: changedBytes }),
    patches$: new BoundedBacklog(untilStopped(change$, stopped$), (change) => footprints.get(change) ?? 0, maxBytes),
    // A list shares all but the latest changes with the one before it.
    history$: new BoundedBacklog(untilStopped(history$, stopped$), changedBytes, maxBytes),
  }
}
