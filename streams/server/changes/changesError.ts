import { BrandedError } from '../../../src/brandedError.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import type { Aborted } from '../../base/abort.js'
import { type CommandEntry, entryPosition } from './position.js'
import type { StopReason } from '../life/stopReason.js'

/**
 * The error of `changes` and `outcomes`. `OtherHistory`: this cluster has never had the position. `Unreadable`: reading
 * the state, or decoding the change at `position`, has failed with `cause`. `Aborted`: the signal was aborted. Any
 * other reason is the one for which the server has failed.
 *
 * @example
 * server.changes().subscribe({ error: (error) => error instanceof ChangesError && alarm(error.reason._tag) })
 */
export class ChangesError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ChangesError'
  override readonly name = 'ChangesError'
  /** The position of a command or a state that the codec refuses. The option `after` resumes behind it. */
  declare readonly position?: string
  /** The index of that command. */
  declare readonly index?: LogIndex
  constructor(
    /** Why the stream has failed. */
    readonly reason:
      /** This cluster has never had the position, or a restore has lost it. Clear your data, and begin anew. */
      | { readonly _tag: 'OtherHistory' }
      /** The state, or the change at `position`, cannot be read. See `cause`. */
      | { readonly _tag: 'Unreadable' }
      | Aborted
      | Extract<StopReason, { readonly message: string }>,
    options?: { readonly cause?: unknown },
  ) {
    super('message' in reason ? `The server has stopped. ${reason.message}` : sentences[reason._tag], options)
  }
}

const sentences = {
  Aborted: 'Aborted: go on later, after the position of the last change.',
  Unreadable: 'The log no longer has the next change, and the state cannot be read: see the cause. Go on at another server.',
  OtherHistory:
    'This cluster has no change at that position. It belongs to another cluster, or to the time before a restore or a recovery: clear what you have kept, and begin without `after`.',
}

/** The error for a reader that has promised every command, and whose codec refuses this one. */
export const refusedCommand = (index: LogIndex, entry: CommandEntry, cause: unknown): ChangesError =>
  Object.assign(new ChangesError({ _tag: 'Unreadable' }, { cause }), {
    message: `The codec refuses the command at index ${index}: let it accept former commands, or resume behind this one.`,
    position: entryPosition(index, entry),
    index,
  })

/** The same for a reader that has promised every state. */
export const refusedState = (index: LogIndex, position: string, cause: unknown): ChangesError =>
  Object.assign(new ChangesError({ _tag: 'Unreadable' }, { cause }), {
    message: `The codec refuses the state at index ${index}: let it accept former states, or resume behind this one.`,
    position,
    index,
  })
