import { Subscription } from 'rxjs'
import { flag, optional } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { type Signal, signalIn, type WaitOptions } from '../../base/abort.js'
import type { Cursor } from '../../base/rx/cursor.js'
import { ChangesError } from './changesError.js'
import { parsePosition, type Position, positionIn } from './position.js'

/** The options of `changes` and `outcomes`. */
export interface ChangesOptions extends WaitOptions {
  /**
   * The `position` of the last change that the reader has. It may come from any server, and the stream waits at a
   * server that is behind it. A position of another cluster, or one that a restore has lost, fails as `OtherHistory`.
   * It passes only if its term and checksum agree by chance. A position is a string, and a later position compares as
   * greater. Default: none.
   */
  readonly after?: string | null | undefined
  /**
   * True: a reader without `after` skips the past. A scan or a store gives it the present `State` first, and does the
   * same if `after` is malformed or comes from another cluster. A plain server skips the commands that it knows to be
   * committed. Default: false.
   */
  readonly fromNow?: boolean | undefined
}

/** Where a reader begins. */
export interface Start {
  readonly after: Position | null
  readonly signal: Signal | undefined
  readonly fromNow: boolean
}

/** Reads the options. Only a server that `hasState` can do without a malformed position. Throws `InvalidOption`. */
export const startIn = (options: ChangesOptions = {}, { hasState } = { hasState: true }): Start => {
  if (typeof options !== 'object') throw new InvalidOption('options', 'must be an object: write { after: position }')
  const signal = signalIn(options, ['after', 'fromNow', 'signal'])
  optional(flag)('fromNow', options.fromNow)
  const { after = null, fromNow = false } = options
  const read = fromNow && hasState ? parsePosition : positionIn
  return { after: after === null ? null : read(after), signal, fromNow }
}

/**
 * The cursor with which a reader of a scan or a store begins. With `fromNow`, the present state takes the place of a
 * position that this cluster has never had.
 */
export const cursorAt = <T>({ after, fromNow }: Start, behindPosition: Cursor<T>, atPresent: Cursor<T>): Cursor<T> => {
  if (!fromNow) return behindPosition
  if (after === null) return atPresent
  return (reader) => {
    const lifetime = new Subscription()
    reader.lifetime.add(lifetime)
    let step = behindPosition({ ...reader, lifetime })
    return () => {
      try {
        return step()
      } catch (error) {
        if (lifetime.closed || !(error instanceof ChangesError) || error.reason._tag !== 'OtherHistory') throw error
        lifetime.unsubscribe()
        step = atPresent(reader)
        return 'skipped'
      }
    }
  }
}
