import { either } from 'fp-ts'
import type { Patch } from 'immer'
import { filter, map, type Observable } from 'rxjs'
import { decodeUtf8 } from '../../src/platform.js'
import { contentIn, hasCommand, kindIn } from '../../src/raft/annotated.js'
import * as Kind from '../../src/raft/annotatedKinds.js'
import type { CommandVerdict } from '../../src/scan/annotation.js'
import type { Code } from '../../src/scan/code.js'
import { patchesBetween } from '../../src/scan/patches.js'
import { entryPosition, statePosition } from '../server/changes/position.js'
import type { AppliedEntry, RunningScan } from './runningScan.js'
import { messageOf } from '../../src/thrown.js'

/** What `rxraft follow` reads of a scan. */
export interface LiveScan {
  /** The last entry that the server has applied. */
  readonly index: () => number
  /** The time of an entry that is applied now, or null if it is not known. */
  readonly appliedAt: () => number | null
  readonly change$: Observable<LiveChange>
  /** The commands whose reducer has thrown. It decodes no others. */
  readonly thrown$: Observable<LiveChange>
}

/** A command, or a whole state that replaces the one before it. */
export type LiveChange = { readonly index: number; readonly position: string } & (
  | { readonly _tag: 'Replaced' }
  | {
      readonly _tag: 'Command'
      readonly command: unknown
      readonly verdict: CommandVerdict
      /** The room that the command and its change take in the log. */
      readonly bytes: number
      /** Undefined if this server cannot decode the state. */
      readonly patches: () => ReadonlyArray<Patch> | undefined
    }
)

/**
 * The changes of a scan as this server applies them. Unlike `outcomes()`, it makes the server keep no older states. It
 * also goes on after a command that the codec refuses, which an operator most wants to see.
 */
export const liveOf = (scan: RunningScan): LiveScan => ({
  index: () => scan.index,
  appliedAt: () => scan.appliedAt,
  change$: scan.applied$.pipe(
    map((applied) => ('entry' in applied ? changeOf(scan.code, applied) : replacement(applied.index, null))),
    filter((change) => change !== null),
  ),
  thrown$: scan.applied$.pipe(
    filter((applied): applied is AppliedEntry => 'entry' in applied && applied.followed.verdict.threw !== undefined),
    map((applied) => changeOf(scan.code, applied)),
    filter((change) => change !== null),
  ),
})

const replacement = (index: number, term: number | null): LiveChange => ({ _tag: 'Replaced', index, position: statePosition(index, term) })

const changeOf = (code: Code, { index, term, entry, before, followed: { replica, verdict } }: AppliedEntry): LiveChange | null => {
  if (kindIn(entry) === Kind.State) return replacement(index, term)
  if (!hasCommand(entry)) return null
  return {
    _tag: 'Command',
    index,
    position: entryPosition(index, { term, command: entry }),
    command: commandIn(code, contentIn(entry)),
    verdict,
    bytes: before.pieces.reduce((sum, { length }) => sum + length, entry.length),
    patches: () => patchesBetween(code, before, replica),
  }
}

/** A command that the codec refuses is shown as its JSON, or else as its bytes. */
const commandIn = ({ decodeCommand }: Code, bytes: Uint8Array): unknown => {
  const decoded = either.tryCatch(() => decodeCommand(bytes), messageOf)
  const read = either.isRight(decoded) ? decoded : either.tryCatch((): unknown => JSON.parse(decodeUtf8(bytes)), String)
  return either.isRight(read) ? read.right : bytes
}
