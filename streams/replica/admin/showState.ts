import { isTable } from '../../../src/values/tableInternals.js'
import { isRecord } from '../../../src/values/state.js'
import { joinIntoChunks } from '../../../src/values/json.js'
import type { Caller } from './answers.js'
import { briefChunksOf, isMap, type Notation, partOf } from './notations.js'
import { done, type Ending, refused, type RequestOf, type Shown } from './protocol.js'

/** The state of a replica, or of a backup. */
export interface StateAt {
  readonly state: unknown
  readonly appliedIndex: number
  readonly version: number
}

/**
 * Writes a part of a state in short pieces: the rows of a table as lines, and any other value as JSON without a line
 * break. The state is immutable, so all pieces show the same moment. Throws `InvalidOption` if the range does not fit.
 */
export const showState = async (
  { state, appliedIndex: index, version }: StateAt,
  { path, range, isBrief = false }: RequestOf<'State'>,
  write: Caller['write'],
  notation: Notation,
): Promise<Ending> => {
  let part = notation.toPlain(state)
  for (const key of path) {
    const child = partOf(part, key)
    if (child === undefined) return refused('NotFound', `There is no ${JSON.stringify(key)} ${placeOf(part, key)}`)
    part = notation.toPlain(child)
  }
  const page = notation.showTable?.(part, range, write) ?? null
  if (page !== null) return done({ index, version, page: await page } satisfies Shown)
  if (Object.keys(range).length > 0) return refused('NoTable', 'This part of the state is not a table: leave out the options for rows.')
  for (const piece of isBrief ? briefChunksOf(part, notation) : joinIntoChunks(notation.piecesOf(part))) await write(piece)
  return done({ index, version, page: null } satisfies Shown)
}

const maxNamedKeys = 12

/** The end of the sentence about a missing key. */
const placeOf = (parent: unknown, key: string): string => {
  if (isTable(parent)) return 'among the keys of this table.'
  if (isMap(parent)) return 'among the keys of this map.'
  if (Array.isArray(parent)) return `in a list of length ${parent.length}.`
  if (!isRecord(parent)) return 'in a value that has no parts.'
  const keys = Object.keys(parent)
  const named = keys.slice(0, maxNamedKeys).map((one) => JSON.stringify(one.slice(0, 64)))
  const hint = keys.includes(key.split(/[./]/, 1)[0]!) ? ' Write spaces between the keys of a path.' : ''
  return `among the keys [${named.join(', ')}${keys.length > maxNamedKeys ? ', …' : ''}].${hint}`
}
