import { InvalidOption } from '../../../options/invalidOption.js'
import { encodeUtf8, utf8Length } from '../../../platform.js'
import type { TimeSliced } from '../../../timeSlices.js'
import type { PackedResult, PackedRows, RowSource } from './results.js'
import { createPacer } from '../../../values/rows/lines.js'
import { type AnySelection, isSelection, isTable } from '../../../values/tableInternals.js'
import { isRecord, partAt, tablesOfSlice } from '../../../values/state.js'
import { type SearchWatcher, withSearchWatcher } from '../table/watchedSearches.js'
import { findFlaw } from '../../../values/plain.js'
import { fromJson, toJson } from '../../../values/json.js'
import { contextOf, unwrapValue } from './evaluate.js'
import { countOwnBytes, type ResultSize, SizeCounter } from './limits.js'
import type { AnyQuery, RunContext } from './query.js'
import { commonLength, type Dependency, marks, type Search, type SearchInterceptor, trackedBy, type TrackedRun } from './tracking.js'

/*
 * Packs the result of a query for a page. The result discloses the searches that found its rows, so that the page can
 * repeat them on its optimistic state. That must leak nothing which the query hides. Guarantees:
 *
 *  1. once the query has read the state or the user, a search is disclosed only if the page knows its bounds: from its
 *     arguments, the id of its user, the time, or the rows found. Its `limit` is disclosed only if it has cut the rows;
 *  2. a cursor that the query reads itself is sealed (encrypted), because it contains indexed values of a row.
 */

export interface CursorCipher {
  readonly seal: (scope: string, cursor: string) => string
  /** Null if it was not sealed in this scope. */
  readonly open: (scope: string, sealed: string) => string | null
}

export interface SelectOptions {
  readonly name: string
  readonly query: AnyQuery
  readonly args: unknown
  readonly cursors: CursorCipher
  readonly maxSize: ResultSize
}

export interface SizedResult {
  readonly result: PackedResult
  readonly size: ResultSize
}

/**
 * Runs `select`, and returns the work that packs its result. Both throw `ResultTooLarge`. `copied` gets the size of the
 * value that waits in memory for that work.
 */
export const selectForPage = (
  run: TrackedRun,
  context: RunContext,
  options: SelectOptions,
  copied = new SizeCounter(options.maxSize),
): TimeSliced<SizedResult> => {
  const { query, args, maxSize } = options
  const searches = new SearchRecorder(run, options)
  const select = (): unknown => query.select(run.tracked(searches.intercept), args, searches.watchContext(context))
  const value = withSearchWatcher(searches.watcher, select)
  countOwnBytes(value, copied)
  const hasGap = trackedBy(value) === undefined && isRecord(value) && Object.values(value).includes(undefined)
  return packResult(unwrapValue(run, value), hasGap, searches, maxSize)
}

interface SealedSearch {
  readonly found: unknown
  readonly given: unknown
  /** True if the search came after a sealed cursor. */
  readonly isOpened: boolean
}

/** Intercepts the searches of one run, seals their cursors, and decides which of them the page may learn. */
class SearchRecorder {
  /** The searches that the page may learn, by the row or selection that each has found. */
  readonly disclosed = new WeakMap<object, Search>()
  /** Selections that came after a cursor without a seal, and whose own cursor the query has read. */
  readonly probed = new Set<unknown>()
  /** The values that the page knows. */
  readonly #known: Set<unknown>
  /** True once the query has read a value that the page may not know. */
  #hasRead = false
  /** The number of the run's reads that `hasRead` covers. */
  #checked = 0

  constructor(
    private readonly run: TrackedRun,
    private readonly options: SelectOptions,
  ) {
    this.#known = new Set(leavesOf(options.args))
  }

  /** For the tables of the state. */
  readonly intercept: SearchInterceptor = ({ table, method, args }, perform) => {
    const mayBeSecret = this.#hasReadState()
    const { found, given, isOpened } = this.#withSeals(table, args, perform)
    if (typeof given !== 'object' || given === null || isOpened || (method === 'get' && this.run.isCoarse)) return given
    const bounds = method === 'get' ? { fixed: args, others: [] } : boundsOf(args)
    if (findFlaw(leavesOf(bounds), '') !== null || (mayBeSecret && !this.#areKnown(bounds, found))) return given
    const shown = mayBeSecret && isSelection(found) && found.next === null ? args.map(withoutLimit) : args
    this.disclosed.set(given, { table, method, args: (fromJson(toJson(shown)) as Search['args']).filter((arg) => arg !== null) })
    return given
  }

  /** For the tables that the query has made. The page lacks them, so it cannot repeat such a search. */
  readonly watcher: SearchWatcher = (args, perform) => this.#withSeals(null, args, perform).given

  watchContext(context: RunContext): RunContext {
    const readUser = (): unknown => {
      const { user } = context
      this.#hasRead = true
      if (isRecord(user)) this.#known.add(user['id'])
      return user
    }
    const readClock = (): number => {
      this.#known.add(context.now)
      return context.now
    }
    return contextOf(context.version, readUser, readClock)
  }

  /** Does a search with its `after` opened. The query is `given` a selection that seals its `next`. */
  #withSeals(table: Search['table'] | null, args: Search['args'], perform: (args: Search['args']) => unknown): SealedSearch {
    const scope = JSON.stringify([this.options.name, table, typeof args[0] === 'string' ? args[0] : null])
    const options = args.at(-1)
    const after = isRecord(options) && typeof options['after'] === 'string' ? options['after'] : null
    const opened = after === null ? null : this.options.cursors.open(scope, after)
    const found = withSearchWatcher(null, () =>
      perform(opened === null ? args : [...args.slice(0, -1), { ...(options as object), after: opened }]),
    )
    const given = isSelection(found) ? this.#sealSelection(found, scope, opened === null && this.#known.has(after)) : found
    return { found, given, isOpened: opened !== null }
  }

  /** True if the query may have seen a secret. Navigating to a table does not count, nor does an unread selection. */
  #hasReadState(): boolean {
    const reads = this.run.reads.slice(this.#checked)
    this.#checked += reads.length
    return (this.#hasRead ||= reads.some((read) => !isPathToTable(read, this.run) && !read.includes(marks.range)))
  }

  #areKnown({ fixed, others }: Bounds, found: unknown): boolean {
    const isKnown = (value: unknown): boolean => this.#known.has(value)
    const unknown = leavesOf(fixed).filter((value) => !isKnown(value))
    if (!leavesOf(others).every(isKnown)) return false
    if (unknown.length === 0) return true
    const shown = leavesOf(isSelection(found) ? found.values().next().value : found)
    return unknown.every((value) => shown.includes(value))
  }

  #sealSelection(selection: AnySelection, scope: string, isAfterPlainCursor: boolean): AnySelection {
    const proxy = new Proxy(selection, {
      get: (_, key) => {
        if (key === unsealed) return selection
        const part: unknown = Reflect.get(selection, key)
        this.#hasRead = true
        if (key === 'next' && isAfterPlainCursor) this.probed.add(proxy)
        if (key === 'next' && typeof part === 'string') return this.options.cursors.seal(scope, part)
        return typeof part === 'function' && key !== 'constructor' ? (part.bind(selection) as unknown) : part
      },
    })
    return proxy
  }
}

/** The key of the selection behind one that seals its cursor. */
const unsealed = Symbol('unsealed')

/** True if a read only passes a table or its slice. Whether any other part is an object may be a secret. */
const isPathToTable = (read: Dependency, { state }: TrackedRun): boolean => {
  if (read.at(-1) !== marks.kind || read.length > 3) return false
  const part = read.slice(0, -1).reduce<unknown>((parent, key) => partAt(parent, [String(key)]), state)
  return part === state || tablesOfSlice('', part).length > 0
}

/** The arguments of a search that say where its rows are. */
interface Bounds {
  /** The values that each of its rows must have. */
  readonly fixed: ReadonlyArray<unknown>
  /** A row that has one of these by chance does not show that it is a bound. */
  readonly others: ReadonlyArray<unknown>
}

const boundsOf = (args: Search['args']): Bounds => {
  const options = args.findLast(isRecord) ?? {}
  const from = [options['from']].flat()
  const to = [options['to']].flat()
  const common = commonLength(from, to)
  return {
    fixed: [args.slice(1).filter((arg) => arg !== options), from.slice(0, common)],
    others: [from.slice(common), to.slice(common), options['after']],
  }
}

const withoutLimit = (arg: unknown): unknown => (isRecord(arg) ? { ...arg, limit: undefined } : arg)

const leavesOf = (value: unknown): ReadonlyArray<unknown> => {
  if (value === undefined || value === null) return []
  return Array.isArray(value) || isRecord(value) ? Object.values(value).flatMap(leavesOf) : [value]
}

/** Replaces the selections in a value by their rows, lists their sources, and enforces the size limits. */
function* packResult(value: unknown, hasGap: boolean, { disclosed, probed }: SearchRecorder, max: ResultSize): TimeSliced<SizedResult> {
  const sources: RowSource[] = []
  const size = new SizeCounter(max)
  const isPauseDue = createPacer()

  function* count(part: unknown): TimeSliced<void> {
    const { length } = encodeUtf8(toJson(part))
    size.add('bytes', length)
    if (isPauseDue(length)) yield
  }

  function* packRows(selection: AnySelection): TimeSliced<PackedRows> {
    const packed = { keys: [] as string[], rows: [] as unknown[], next: selection.next }
    size.add('rows', selection.size)
    for (const [key, row] of selection) {
      packed.keys.push(key)
      packed.rows.push(row)
      yield* count([key, row])
    }
    return packed
  }

  /** A part without selections stays the same object, so that it is quickly compared. */
  function* pack(part: unknown, at: RowSource['at']): TimeSliced<unknown> {
    if (isTable(part)) throw new TypeError('A query cannot return a table: return a selection of it, such as `table.range({ limit: 50 })`.')
    const search = typeof part === 'object' && part !== null ? (disclosed.get(part) ?? null) : null
    probed.delete(part)
    if (search !== null || isSelection(part)) sources.push({ at, search })
    if (isSelection(part)) return yield* packRows((Reflect.get(part, unsealed) as AnySelection | undefined) ?? part)
    if (search !== null || (!Array.isArray(part) && !isRecord(part))) {
      yield* count(part)
      return part
    }
    const entries: Array<readonly [string, unknown]> = []
    for (const [key, inner] of Object.entries(part)) {
      const packed = yield* pack(inner, [...at, Array.isArray(part) ? Number(key) : key])
      size.add('bytes', Array.isArray(part) ? 1 : utf8Length(key) + 4)
      entries.push([key, packed])
    }
    if (entries.every(([key, packed]) => packed === Reflect.get(part, key))) return part
    return Array.isArray(part) ? entries.map(([, packed]) => packed) : Object.fromEntries(entries)
  }

  const result = value === undefined ? { sources } : { value: yield* pack(value, []), sources, ...(hasGap && { hasGap }) }
  // With cursors of its own making, a page could search for the values that the query hides.
  if (probed.size > 0) throw new InvalidOption('after', 'must be the `next` of the page before')
  return { result, size }
}
