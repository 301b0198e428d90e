import { crc32 } from '../../../src/crc32.js'
import { logIndex } from '../../../src/raft/ids.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Log } from '../../../src/raft/state/log.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { kindOf } from '../../../src/options/kind.js'
import { mayBeSameTerm } from '../../storage/recoveredTerm.js'

/*
 * A position is a text that sorts as the changes do. It is the same on every server.
 *
 *   0000000000000042.00000003@7.9f3a21bc    the fourth command in entry 42, and more follow in that entry
 *   0000000000000042@7.9f3a21bc             all of entry 42, which has term 7 and this checksum
 *   0000000000000042@7                      the state after entry 42
 *
 * Term and checksum distinguish the entry from that of another cluster. Programs store positions, so this is a format.
 */

/** The fields of a position. Null: it does not have that one. */
export interface Position {
  readonly index: number
  /** Infinity: the whole entry. */
  readonly part: number
  readonly term: number | null
  readonly checksum: number | null
}

export const positionText = ({ index, part, term, checksum }: Position): string => {
  const within = part === Infinity ? '' : `.${String(part).padStart(8, '0')}`
  const sum = checksum === null ? '' : `.${checksum.toString(16)}`
  return `${String(index).padStart(16, '0')}${within}@${term ?? ''}${sum}`
}

/** The position of the state after an entry. */
export const statePosition = (index: number, term: number | null): string => positionText({ index, part: Infinity, term, checksum: null })

export type CommandEntry = Pick<Entry, 'term' | 'command'>

/** The position of a whole entry. */
export const entryPosition = (index: number, { term, command }: CommandEntry): string =>
  positionText({ index, part: Infinity, term, checksum: crc32(command) })

/** The first entry that a reader at this position has not finished. */
export const firstIndexAfter = (position: Position | null): number =>
  position === null ? 1 : position.index + (position.part === Infinity ? 1 : 0)

/** Reads a position. Throws `InvalidOption`. */
export const positionIn = (text: unknown): Position => {
  const position = parsePosition(text)
  if (position !== null) return position
  const given = typeof text === 'string' ? JSON.stringify(text.slice(0, 60)) : kindOf(text)
  throw new InvalidOption(
    'after',
    `must be the \`position\` of a change, such as "0000000000000042@7", not ${given}. Leave it out to begin with the first change`,
  )
}

/** Null if the value has not the form of a position. */
export const parsePosition = (text: unknown): Position | null => {
  const [, index, part, term, checksum] =
    (typeof text === 'string' && /^(\d{16})(?:\.(\d{8}))?@(\d+)?(?:\.([\da-f]{1,8}))?$/.exec(text)) || []
  if (index === undefined || !Number.isSafeInteger(Number(index))) return null
  return {
    index: Number(index),
    part: part === undefined ? Infinity : Number(part),
    term: term === undefined ? null : Number(term),
    checksum: checksum === undefined ? null : Number.parseInt(checksum, 16),
  }
}

export const isAfter = (a: Position, b: Position): boolean => a.index > b.index || (a.index === b.index && a.part > b.part)

/** True if the log has another entry at this position. */
export const isContradicted = ({ index, term, checksum }: Position, log: Log): boolean => {
  const [found, entry] = [log.termAt(logIndex(index)), log.at(logIndex(index))]
  if (found !== null && term !== null && !mayBeSameTerm(found, term)) return true
  return entry !== undefined && checksum !== null && (entry.kind !== 'command' || crc32(entry.command) !== checksum)
}
