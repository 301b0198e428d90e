import { filter, map, type Observable } from 'rxjs'
import { toJson } from '../../../src/values/json.js'
import type { LiveChange, LiveScan } from '../../scan/live.js'
import { scanReducer } from './dashboard.js'
import type { ThrownCommand } from './lastErrors.js'
import { scanNotation } from './notations.js'
import type { RequestOf } from './protocol.js'

/** The commands of a store or a scan as lines of JSON, which `rxraft follow` and the dashboard read. */
export interface Lines {
  /** The lines begin after this index, if they are subscribed to at once. */
  readonly after: number
  readonly isScan?: true
  readonly line$: Observable<string>
}

/** Only a last error has a time, because other lines are read as they happen. It is null if it is not known. */
export interface Timed {
  readonly at?: number | null
}

export const scanLines = ({ index, change$ }: LiveScan, { prefix, withPatches, maxPatchBytes = Infinity }: RequestOf<'Follow'>): Lines => ({
  after: index(),
  isScan: true,
  line$: change$.pipe(
    filter((change) => change._tag === 'Replaced' || typeOf(change.command).startsWith(prefix)),
    map((change) => scanLine(change, withPatches ? maxPatchBytes : 0)),
  ),
})

export const thrownInScan = ({ thrown$, appliedAt }: LiveScan): Observable<ThrownCommand> =>
  thrown$.pipe(
    filter((change) => change._tag === 'Command'),
    map((change) => ({ ...change, patches: noPatches, at: appliedAt() })),
    map(({ at, ...change }) => ({ type: typeOf(change.command), bytes: change.bytes, line: () => scanLine(change, Infinity, { at }) })),
  )

/** A throw changes nothing, and the command's own function would keep the state of that time in the memory. */
const noPatches = (): ReadonlyArray<never> => []

const scanLine = (change: LiveChange, maxPatchBytes: number, time: Timed = {}): string => {
  const { index, position } = change
  if (change._tag === 'Replaced') return toJson({ index, position, outcome: 'Replaced' })
  const { command, verdict, bytes } = change
  const outcome = verdict.threw !== undefined ? 'Threw' : verdict.declined !== undefined ? 'Declined' : 'Reduced'
  const patches = bytes <= maxPatchBytes ? change.patches() : undefined
  const more = { ...(verdict.threw && { problem: verdict.threw.text }), ...(patches && { patches }) }
  return [...scanNotation.piecesOf({ index, position, outcome, type: typeOf(command), payload: command, ...more, ...time })].join('')
}

/** A longer text is data, and not the name of a kind of command. */
const maxTypeLength = 64

/** The commands of a scan need no type. Most have one all the same, in the field of Redux or of fp-ts. */
const typeOf = (command: unknown): string => {
  const { type, _tag } = Object(command) as Readonly<Record<string, unknown>>
  return [type, _tag].find((name): name is string => typeof name === 'string' && name.length <= maxTypeLength) ?? scanReducer
}
