import type { Patch } from 'immer'
import { isRecord, partAt, type State, tablesIn } from '../../../../../src/values/state.js'
import { isTable } from '../../../../../src/values/tableInternals.js'
import { applyPatches } from '../../../../../src/values/applyPatches.js'
import { stateToJson } from '../../../../../src/values/json.js'
import { cut } from '../../../../testing/runtime/story.js'
import { stateText } from '../story.js'

/* The parts of a state that a failure shows. */

type Path = ReadonlyArray<string | number>
type Parts = ReadonlyMap<string | number, unknown>

const maxLines = 10
/** A row up to this length is shown whole. */
const maxValueLength = 200
const maxTriedRows = 10_000

/** The rows of a table, the items of a list, or the fields of an object. Null for any other value. */
const partsOf = (value: unknown): Parts | null => {
  if (isTable(value)) return new Map(value)
  if (Array.isArray(value)) return new Map(value.entries())
  return isRecord(value) ? new Map(Object.entries(value)) : null
}

const pathText = (path: Path): string =>
  path.map((key, i) => (/^[a-z_]\w*$/i.test(String(key)) ? `${i === 0 ? '' : '.'}${key}` : `[${JSON.stringify(key)}]`)).join('')

const fullText = (value: unknown): string => (value === undefined ? 'nothing' : stateToJson(value))
const valueText = (value: unknown): string => cut(fullText(value), maxValueLength)

function* differences(before: unknown, after: unknown, path: Path, isRow: boolean): Generator<string, void> {
  const beforeText = fullText(before)
  const afterText = fullText(after)
  if (beforeText === afterText) return
  const had = partsOf(before)
  const has = partsOf(after)
  const isShortRow = isRow && Math.max(beforeText.length, afterText.length) <= maxValueLength
  if (had === null || has === null || isShortRow) yield `  ${pathText(path)}: ${valueText(before)} → ${valueText(after)}`
  else
    for (const key of new Set([...had.keys(), ...has.keys()]))
      yield* differences(had.get(key), has.get(key), [...path, key], isTable(after))
}

/** A line for each place where two states differ: `path: before → after`. */
export const differenceText = (before: unknown, after: unknown): string => {
  const lines = [...differences(before, after, [], false)]
  if (lines.length === 0) return '  no value, but perhaps the order of keys'
  return [...lines.slice(0, maxLines), ...(lines.length > maxLines ? [`  and ${lines.length - maxLines} more`] : [])].join('\n')
}

/** Names a row that breaks a rule alone, if the rule holds without the rows of its table. Else it shows the state. */
export const culpritText = (state: State, holds: (state: State) => boolean): string => {
  for (const placed of tablesIn(state)) {
    const path = placed.path.filter((key) => key !== undefined)
    const rows = partsOf(partAt(state, placed.path))!
    const removals = [...rows.keys()].map((key): Patch => ({ op: 'remove', path: [...path, key] }))
    const emptied = applyPatches(state, removals)
    if (!holds(emptied)) continue
    for (const [key, value] of [...rows].slice(0, maxTriedRows)) {
      if (holds(applyPatches(emptied, [{ op: 'add', path: [...path, key], value }]))) continue
      return `This row breaks it, also as the only one of its table:\n  ${pathText([...path, key])}: ${cut(fullText(value), 2_000)}`
    }
  }
  return `The state: ${stateText(state)}`
}
