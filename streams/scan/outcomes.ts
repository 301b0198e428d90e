import { either } from 'fp-ts'
import { catchError, concat, defer, EMPTY, ignoreElements, map, type Observable, of, share } from 'rxjs'
import { hasCommand, kindIn } from '../../src/raft/annotated.js'
import * as Kind from '../../src/raft/annotatedKinds.js'
import type { LogIndex } from '../../src/raft/ids.js'
import type { Entry } from '../../src/raft/state/entry.js'
import { wordsOf } from '../../src/values/failure.js'
import { follow } from '../../src/scan/follow.js'
import type { Replica } from '../../src/scan/replica.js'
import { restoreReplica } from '../../src/scan/snapshot.js'
import { type Cursor, CursorObservable, type Step } from '../base/rx/cursor.js'
import type { ChangesSources } from '../server/changes/changes.js'
import { refusedCommand, refusedState } from '../server/changes/changesError.js'
import { LogCursor, type LogReading } from '../server/changes/logCursor.js'
import { entryPosition, firstIndexAfter, statePosition } from '../server/changes/position.js'
import { type ChangesOptions, cursorAt, startIn } from '../server/changes/start.js'
import type { ScanOutcome } from '../server/scanRaft.js'
import type { Snapshot } from '../storage/storage.js'
import type { Checkpoint } from './checkpoints.js'
import { afterReadIndex } from './fromNow.js'
import type { Application, History, ReaderPlace } from './history.js'
import { readWithoutKeys } from './readWithoutKeys.js'
import type { RunningScan } from './runningScan.js'

type AnyOutcome = ScanOutcome<unknown, unknown, unknown, unknown>

/** `first` and `last` are the indexes of the first and the last change that the reader wants. */
type Range = Omit<LogReading<AnyOutcome, Checkpoint>, 'ofEntry' | 'ofState' | 'readPart'> & { readonly last?: number }

/**
 * The method `outcomes` of a server. Each reader follows the log with a replica of its own, which begins at a
 * checkpoint. The server keeps no older state before the first call.
 */
export const outcomesOf = (
  scan: RunningScan,
  sources: ChangesSources<unknown>,
): ((options?: ChangesOptions) => CursorObservable<AnyOutcome>) => {
  const read =
    ({ last = Infinity, ...start }: Range): Cursor<AnyOutcome> =>
    (reader) => {
      const history = scan.keepHistory()
      const place = history.join()
      if (start.first > 0) place.moveTo(history.checkpoints.at(start.first - 1).index)
      reader.lifetime.add(place.leave)
      const { ofState, ofEntry } = new Replay(scan, history, place, sources, start.first)
      const reading: LogReading<AnyOutcome, Checkpoint> = {
        ...start,
        readPart: readWithoutKeys,
        ofState: (state, position) => (state.index > last ? 'ended' : ofState(state, position)),
        ofEntry: (index, entry) => (index > last ? 'ended' : ofEntry(index, entry)),
      }
      return new LogCursor(sources, reader, reading).step
    }

  /** One replay makes the checkpoints from before the first call. Otherwise each reader would replay the whole log. */
  const backfill$ = defer(() => {
    const { since, checkpoints } = scan.keepHistory()
    const range = { first: since, last: since - 1, after: null, signal: undefined, firstState$: of(checkpoints.seed) }
    return new CursorObservable(read(range), sources.scheduler)
  }).pipe(
    ignoreElements(),
    catchError(() => EMPTY), // Each reader meets the same error by itself.
    share({ resetOnComplete: false, resetOnRefCountZero: false }),
  )
  const checkpointBefore = (first: number): Observable<Checkpoint> =>
    concat(
      defer(() => (first > 1 && first <= scan.keepHistory().since ? backfill$ : EMPTY)),
      defer(() => of(scan.keepHistory().checkpoints.at(first - 1))),
    )
  const present$ = afterReadIndex(sources.readIndex, sources.scheduler).pipe(map(() => ({ index: scan.index, replica: scan.replica })))

  return (options) => {
    const start = startIn(options)
    const { after, signal } = start
    const first = firstIndexAfter(after)
    const behindPosition = read({ first, after, signal, firstState$: checkpointBefore(first) })
    const atPresent = read({ first: 0, after: null, signal, firstState$: present$ })
    return new CursorObservable(cursorAt(start, behindPosition, atPresent), sources.scheduler)
  }
}

/** The replica of one reader. It passes the entries before the index `first` in silence. */
class Replay {
  #replica: Replica

  constructor(
    private readonly scan: RunningScan,
    private readonly history: History,
    private readonly place: ReaderPlace,
    private readonly sources: ChangesSources<unknown>,
    private readonly first: number,
  ) {
    this.#replica = history.checkpoints.seed.replica
  }

  readonly ofState = (state: Checkpoint | Snapshot, position: string): Step<AnyOutcome> => {
    const { index } = state
    this.#replica = 'replica' in state ? state.replica : this.#restore(state)
    this.place.moveTo(index)
    return index < this.first ? 'skipped' : this.#stateAt(position, index, true)
  }

  readonly ofEntry = (index: LogIndex, entry: Entry): Step<AnyOutcome> => {
    const { before, after, verdict, patches } = this.history.applicationAt(index) ?? this.#apply(index, entry)
    this.#replica = after
    this.place.moveTo(index)
    if (index < this.first) return 'skipped'
    if (kindIn(entry.command) === Kind.State) return this.#stateAt(statePosition(index, entry.term), index, false)
    if (!hasCommand(entry.command)) return 'skipped'
    const position = entryPosition(index, entry)
    // The reader has resumed behind a state that the codec refuses, so it lacks the state before this command.
    if (either.isLeft(before.value) || either.isLeft(after.value)) return this.#stateAt(position, index, true)
    const outcome: AnyOutcome = {
      _tag: 'Command',
      position,
      index,
      command: this.sources.decode(index, entry),
      ...outcomeIn(verdict),
      previous: before.value.right,
      state: after.value.right,
      get patches() {
        return patches()
      },
    }
    return { value: outcome }
  }

  #stateAt(position: string, index: LogIndex, isGap: boolean): Step<AnyOutcome> {
    const { value } = this.#replica
    if (either.isLeft(value)) throw refusedState(index, position, value.left)
    return { value: { _tag: 'State', position, index, state: value.right, isGap } }
  }

  #restore({ index, data }: Snapshot): Replica {
    const known = this.history.checkpoints.at(index)
    const replica = known.index === index ? known.replica : restoreReplica(this.scan.code, data)
    this.history.checkpoints.noteSnapshot({ index, replica })
    return replica
  }

  #apply(index: LogIndex, entry: Entry): Application {
    try {
      return this.history.replayed(index, this.#replica, follow(this.scan.code, this.#replica, entry.command))
    } catch (cause) {
      throw refusedCommand(index, entry, cause)
    }
  }
}

const outcomeIn = ({ answer, declined, threw }: Application['verdict']) => {
  if (threw !== undefined) return { outcome: 'Threw', message: wordsOf(threw).message } as const
  if (declined !== undefined) return { outcome: 'Declined', reason: declined.reason } as const
  return { outcome: 'Applied', answer: answer?.value } as const
}
