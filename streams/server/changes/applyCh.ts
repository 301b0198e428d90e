import { map, merge, type Observable } from 'rxjs'
import { contentIn, hasCommand } from '../../../src/raft/annotated.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import { type Cursor, CursorObservable, type Step } from '../../base/rx/cursor.js'
import { once } from '../../base/once.js'
import type { AppliedSink } from '../../sinks/applied.js'
import type { ApplyMsg } from '../../stateMachine/stateMachine.js'
import type { Snapshot } from '../../storage/storage.js'
import type { Warn } from '../life/warnings.js'
import type { ChangesSources } from './changes.js'
import { LogCursor, type LogReading } from './logCursor.js'

/**
 * A value of `apply$`: a committed command, or a snapshot that replaces all that came before.
 *
 * @example
 * server.apply$.subscribe((given) => console.log(given.index, given._tag === 'Command' ? given.command : given.data))
 */
export type Given<C = Uint8Array> = ({ readonly _tag: 'Command' } & ApplyMsg<C>) | ({ readonly _tag: 'State' } & Snapshot)

interface Machine<C> extends Pick<AppliedSink<C, never>, 'apply$' | 'restore$'> {
  /** The commands that the codec refuses, and that the state machine does without. */
  readonly refused$: Observable<{ readonly index: LogIndex }>
}

/**
 * The lab's `applyCh`: the last snapshot, and every command after it. A reader that is behind reads the log. One that
 * has caught up gets each value just before the state machine does.
 *
 *   given   1-2-3-4----5-6     a snapshot after 2
 *   early   1-2-3-4----5-6
 *   late           ^S34-5-6
 */
export const applyCh = <C>(sources: ChangesSources<C>, machine: Machine<C>, warn: Warn): CursorObservable<Given<C>> => {
  const warnOfRefusal = once((index: LogIndex) =>
    warn(`apply$ leaves out each command that the codec refuses, first at index ${index}. To see them, let it accept former commands.`),
  )
  const ofEntry = (index: LogIndex, entry: Entry): Step<Given<C>> => {
    if (!hasCommand(entry.command)) return 'skipped'
    try {
      return { value: { _tag: 'Command', index, term: entry.term, command: sources.decode(index, entry) } }
    } catch {
      warnOfRefusal(index)
      return 'skipped'
    }
  }
  const reading: LogReading<Given<C>, Snapshot> = {
    first: 1,
    after: null,
    signal: undefined,
    firstState$: undefined,
    readPart: sources.scan?.readPart,
    followsMachine: true,
    ofEntry,
    ofState: ({ index, data }) => ({ value: { _tag: 'State', index, data: contentIn(data) } }),
  }
  const given$ = merge(
    machine.apply$.pipe(map(({ index, term, command }): Given<C> => ({ _tag: 'Command', index, term, command }))),
    machine.restore$.pipe(map(({ index, data }): Given<C> => ({ _tag: 'State', index, data: new Uint8Array(data) }))),
  )
  const cursor = withLiveValues(sources, reading, given$)
  return new CursorObservable((reader) => {
    reader.lifetime.add(machine.refused$.subscribe(({ index }) => warnOfRefusal(index)))
    return cursor(reader)
  }, sources.scheduler)
}

/** A state machine that reads its snapshots by itself gets no bytes. The reader then takes them from the storage. */
const isWhole = <C>(given: Given<C>): boolean => given._tag === 'Command' || given.data.length > 0

/** Reads the log. While the reader waits at its end, the values of `given$` reach it at once. */
const withLiveValues =
  <C>(sources: ChangesSources<C>, reading: LogReading<Given<C>, Snapshot>, given$: Observable<Given<C>>): Cursor<Given<C>> =>
  (reader) => {
    const log = new LogCursor(sources, reader, reading)
    let isLive = log.hasCaughtUp && !sources.lifecycle.isEnding
    let live: Step<Given<C>> | null = null
    const giveNow = (step: Step<Given<C>>): void => {
      isLive &&= reader.isWaiting()
      if (!isLive) return reader.wake()
      live = step
      reader.stepNow()
    }
    reader.lifetime.add(
      given$.subscribe({
        next: (value) => {
          isLive &&= isWhole(value) && reader.isWaiting() && !log.isReadingState
          if (!isLive || log.pass(value.index)) giveNow({ value })
        },
        complete: () => giveNow('ended'),
      }),
    )
    return () => {
      const step = live ?? log.step()
      isLive ||= log.hasCaughtUp
      live = null
      return step
    }
  }
