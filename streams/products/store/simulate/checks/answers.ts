import { either } from 'fp-ts'
import { atOnce } from '../../../../../src/timeSlices.js'
import { resolveSource, SelectedRows } from '../../../../../src/products/store/page/optimisticRows.js'
import type { AnyQuery, RunContext } from '../../../../../src/products/store/query/query.js'
import { contextOf } from '../../../../../src/products/store/query/evaluate.js'
import { TrackedRun } from '../../../../../src/products/store/query/tracking.js'
import { type CursorCipher, selectForPage } from '../../../../../src/products/store/query/pageResult.js'
import { isRecord, type State } from '../../../../../src/values/state.js'
import { isSelection } from '../../../../../src/values/tableInternals.js'
import { applyPatches } from '../../../../../src/values/applyPatches.js'
import { canonical, type Change } from './history.js'

/** The right answer to a query in one state of the log. `text` is that of `comparable`. */
export type ExpectedAnswer =
  | { readonly _tag: 'Value'; readonly text: string }
  | { readonly _tag: 'Denied' }
  | { readonly _tag: 'Threw'; readonly error: unknown }
  /** It depends on the clock of a server, which the log does not have. */
  | { readonly _tag: 'Timed' }

export interface Asking {
  readonly name: string
  readonly query: AnyQuery
  readonly input: unknown
  readonly user: unknown
  /** Those of the page's servers. */
  readonly cursors: CursorCipher
}

/** Calls the functions of a query anew, on the plain state: nothing is tracked, shared or patched. */
export const answerAt = ({ state, version }: Change, asking: Asking, now: number): ExpectedAnswer => {
  const run = new TrackedRun(state)
  const answer = answerIn(
    state,
    contextOf(
      version,
      () => asking.user,
      () => run.readClock(now),
    ),
    asking,
  )
  return run.time === null || answer._tag === 'Threw' ? answer : { _tag: 'Timed' }
}

const answerIn = (state: State, context: RunContext, asking: Asking): ExpectedAnswer => {
  const { query, input } = asking
  try {
    const args = query.parse(input)
    if (either.isLeft(args)) throw new TypeError(args.left)
    if ((query.allow?.(state, args.right, context) ?? query.allow === undefined) !== true) return { _tag: 'Denied' }
    const { value } = withSealedCursors(state, args.right, context, asking) ?? { value: query.select(state, args.right, context) }
    return { _tag: 'Value', text: canonical(comparable(value)) }
  } catch (error) {
    return { _tag: 'Threw', error }
  }
}

/** The value with each selection as its rows in their order, and its cursor. */
export const comparable = (value: unknown): unknown => {
  if (value instanceof SelectedRows || isSelection(value)) return { rows: [...new Map(value)], next: value.next }
  if (Array.isArray(value)) return value.map(comparable)
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).flatMap(([key, part]) => (part === undefined ? [] : [[key, comparable(part)]])))
}

/** Only the code of a server seals and opens cursors. Null if this run needs neither. */
const withSealedCursors = (
  state: State,
  args: unknown,
  context: RunContext,
  { name, query, cursors }: Asking,
): { readonly value: unknown } | null => {
  const used: Array<string | null> = []
  const noted = <T extends string | null>(cursor: T): T => (used.push(cursor), cursor)
  const watched: CursorCipher = { seal: (...given) => noted(cursors.seal(...given)), open: (...given) => noted(cursors.open(...given)) }
  const maxSize = { rows: Infinity, bytes: Infinity }
  const { result } = atOnce(selectForPage(new TrackedRun(state), context, { name, query, args, cursors: watched, maxSize }))
  if (used.every((cursor) => cursor === null)) return null
  const patches = result.sources.map((source) => ({
    op: 'replace' as const,
    path: [...source.at],
    value: resolveSource(result, source),
  }))
  return { value: applyPatches(result.value, patches) }
}
