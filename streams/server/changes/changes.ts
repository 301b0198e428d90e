import { concat, map, NEVER, type Observable } from 'rxjs'
import { contentIn, kindIn } from '../../../src/raft/annotated.js'
import * as Kind from '../../../src/raft/annotatedKinds.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import { type Cursor, CursorObservable, type Step } from '../../base/rx/cursor.js'
import type { ApplyMsg } from '../../stateMachine/stateMachine.js'
import type { Snapshot } from '../../storage/storage.js'
import { LogCursor, type LogReading, type LogSources } from './logCursor.js'
import { type CommandEntry, entryPosition, firstIndexAfter } from './position.js'
import { type ChangesOptions, cursorAt, startIn } from './start.js'
import type { ReadPart } from '../options/stateLocation.js'

/**
 * A value of `changes`: a committed command, or the whole state after `index`, which replaces all that came before.
 * `data` is a snapshot of the state machine, and `isGap` says that it stands for commands that the reader has not got.
 * That state must fit into memory. Positions are strings, and a later one compares as greater.
 *
 * @example
 * server.changes().subscribe((change) => console.log(change.position, change._tag === 'Command' ? change.command : change.data))
 */
export type Change<C = Uint8Array> =
  | ({ readonly _tag: 'Command'; readonly position: string } & ApplyMsg<C>)
  | ({ readonly _tag: 'State'; readonly position: string; readonly isGap: boolean } & Snapshot)

// These are symbols, so that no program can name them.
export const isReplay = /* @__PURE__ */ Symbol('isReplay')
export const isForBackup = /* @__PURE__ */ Symbol('isForBackup')

/** `ChangesOptions` for a reader that needs the state at its position. */
export interface ReplayOptions extends ChangesOptions {
  /** True: the stream begins with the last snapshot, and `after` is only checked. */
  readonly [isReplay]?: boolean
  /** True: a snapshot keeps the annotation of a `scanMachine`, which a backup needs. */
  readonly [isForBackup]?: boolean
}

/** Only a server with a `scanMachine` knows which applied entries have failed, or hold a whole state. */
export interface ScanChanges {
  /** A `State` if the entry holds the whole state, or `skipped` if its command has failed in this server's reducer. */
  readonly changeOf: (index: LogIndex, entry: Entry) => Step<Change<never>> | undefined
  /** The `data` of the `State` for a snapshot. */
  readonly stateIn: (snapshot: Uint8Array) => Uint8Array
  /** Reads a snapshot without its idempotency keys. */
  readonly readPart: ReadPart
  /** The snapshot with which a reader begins that asks for `fromNow`. */
  readonly presentState: (sources: LogSources) => Observable<Snapshot>
}

export interface ChangesSources<C> extends LogSources {
  /** Throws a `ChangesError`. */
  readonly decode: (index: LogIndex, entry: CommandEntry) => C
  readonly scan?: ScanChanges | undefined
}

/**
 * The changes after a position. The log is the only buffer, and each reader has a cursor in it.
 *
 *   applied    12-34-56-78-9     a snapshot after 4, and one after 8
 *   fast       12-34-56-78-9
 *   slow       1----2-----S9     S: the state after 8
 */
export const changes = <C>(sources: ChangesSources<C>, options?: ReplayOptions): CursorObservable<Change<C>> => {
  const { scan, decode, scheduler } = sources
  const start = startIn(options, { hasState: scan !== undefined })
  const { after, signal } = start
  const dataOf = options?.[isForBackup] === true ? (data: Uint8Array) => data : (scan?.stateIn ?? contentIn)
  const reading: LogReading<Change<C>, FirstState> = {
    first: firstIndexAfter(options?.[isReplay] === true ? null : after),
    after,
    signal,
    firstState$: undefined,
    readPart: options?.[isForBackup] === true ? undefined : scan?.readPart,
    ofEntry: (index, entry) => {
      const ofScan = scan?.changeOf(index, entry)
      if (ofScan !== undefined) return ofScan
      if (kindIn(entry.command) > Kind.Applied) return 'skipped'
      return { value: { _tag: 'Command', position: entryPosition(index, entry), index, term: entry.term, command: decode(index, entry) } }
    },
    ofState: ({ index, data }, position) =>
      data === null ? 'skipped' : { value: { _tag: 'State', position, index, data: dataOf(data), isGap: true } },
  }
  const firstState$ = scan?.presentState(sources) ?? committedNow(sources)
  const behindPosition: Cursor<Change<C>> = (reader) => new LogCursor(sources, reader, reading).step
  const atPresent: Cursor<Change<C>> = (reader) =>
    new LogCursor<Change<C>, FirstState>(sources, reader, { ...reading, after: null, firstState$ }).step
  const lacksState = scan === undefined && after !== null
  return new CursorObservable(lacksState ? behindPosition : cursorAt(start, behindPosition, atPresent), scheduler)
}

/** A plain server has no state to begin with, so it has no `data`. */
type FirstState = Snapshot | { readonly index: LogIndex; readonly data: null }

/**
 * A plain server begins `fromNow` at its own commit index. A leader's answer would come later, and the reader would
 * miss the commands that were committed meanwhile.
 */
const committedNow = ({ state$ }: LogSources): Observable<FirstState> =>
  concat(state$, NEVER).pipe(map(({ commitIndex }) => ({ index: commitIndex, data: null })))
