import { hasPlainPrototype } from '../../../options/kind.js'
import { findFlaw } from '../../../values/plain.js'
import { type AnyRecord, shapeOf } from '../../../values/diff.js'
import { partAt, type PlacedTable, type State } from '../../../values/state.js'
import { type AnySelection, type AnyTable, internals, isSelection, isTable, reach } from '../../../values/tableInternals.js'
import { type Lookup, lookUpRows } from '../table/lookup.js'
import { forReaders, originalOf } from '../../../values/forReaders.js'

/* Dependency tracking: a view or a query reads the state through proxies, which record the paths that it uses. */

/**
 * One read of a view or a query: the keys that lead to a value, which it depends on as a whole. A mark
 * behind the keys narrows that:
 *
 *  - `kind`: only whether the value is an object or an array;
 *  - `keys`: only the keys of the object;
 *  - `lookup`, a field and a value: only the items of the collection that have this value in this field;
 *  - `range`, an index as JSON, the length of a prefix, that prefix and two bounds that begin with it: only the rows
 *    that have a line between them.
 *
 * Behind a table, a key is that of a row.
 */
export type Dependency = ReadonlyArray<unknown>

export const marks = { kind: Symbol('kind'), keys: Symbol('keys'), lookup: Symbol('lookup'), range: Symbol('range') } as const

/** A view that lists a larger object depends on all of it. So the reads of a view stay few. */
const maxKeys = 64

/** A part of the state, behind the proxy that a view gets in its place. */
export interface TrackedValue {
  readonly value: AnyRecord
  /** Records a read of this part. */
  readonly record: (...marked: Dependency) => void
  /** For a table: its rows that a lookup finds. */
  readonly lookUp?: (lookup: Lookup) => AnyTable
}

/** The tables that `where` has made in a run, by the place of their source and by their lookup. */
export type LookupResults = ReadonlyMap<string, AnyTable>

/** The last run of a view, and a state for which it is still right. */
export interface EarlierRun {
  readonly state: State
  readonly lookups: LookupResults
}

/** A call of a table's method that finds rows by a key or in an order. */
export interface Search {
  readonly table: PlacedTable['path']
  readonly method: 'get' | 'by' | 'range'
  readonly args: ReadonlyArray<unknown>
}

/** Wraps each search of a table. `perform` executes it, with the same or other arguments. */
export type SearchInterceptor = (search: Search, perform: (args: Search['args']) => unknown) => unknown

/** One run of a function on a state. Its result stays the same until one of `reads` changes. */
export class TrackedRun {
  readonly reads: Dependency[] = []
  readonly lookups = new Map<string, AnyTable>()
  /** Null unless the run has read the clock. */
  time: number | null = null

  constructor(
    readonly state: State,
    readonly earlier: EarlierRun | null = null,
    private readonly maxReads = Infinity,
  ) {}

  /** From `maxReads` on, the run depends on whole collections, so its memory does not grow with the rows it reads. */
  get isCoarse(): boolean {
    return this.reads.length >= this.maxReads
  }

  /** Records that the result depends on the time, and returns that. */
  readClock(now: number): number {
    return (this.time = now)
  }

  /** The state, behind proxies that record what is read. */
  tracked(intercept: SearchInterceptor = ({ args }, perform) => perform(args)): State {
    return proxyOf(forReaders(this.state), [], { run: this, intercept })
  }

  /**
   * A result without proxies, and without keys whose value is undefined. Throws if it cannot be sent to a page. Only a
   * query may have selections.
   */
  unwrap(result: unknown, of: 'view' | 'query'): unknown {
    return unwrap(result, of, new Set(this.lookups.values()))
  }
}

interface TrackingContext {
  readonly run: TrackedRun
  readonly intercept: SearchInterceptor
}

const proxies = new WeakMap<object, TrackedValue>()

/** Undefined for a value that is not a proxy. */
export const trackedBy = (value: unknown): TrackedValue | undefined => proxies.get(value as object)

/** Makes the function that records the reads of one part. In a coarse run, one read of all of it stands for them. */
const recorderOf = (run: TrackedRun, path: Dependency): TrackedValue['record'] => {
  let whole: Dependency | undefined
  return (...marked) => {
    if (!run.isCoarse || marked[0] === marks.kind) run.reads.push([...path, ...marked])
    else if (whole === undefined) run.reads.push((whole = path))
  }
}

/**
 * The items of an array are not tracked: a view that touches the array depends on all of it, and runs at full speed.
 */
const proxyOf = (value: AnyRecord, path: Dependency, tracking: TrackingContext): AnyRecord => {
  if (isTable(value)) return proxyOfTable(value, path as PlacedTable['path'], tracking)
  const record = recorderOf(tracking.run, path)
  const isArray = Array.isArray(value)
  const parts = new Map<string, unknown>()
  let isWhole = false
  const readWhole = (): void => {
    if (!isWhole) record()
    isWhole = true
  }
  const get = (key: string | symbol): unknown => {
    const part: unknown = Reflect.get(value, key)
    if (isArray) readWhole()
    if (isArray && typeof part === 'function' && key !== 'constructor') return part.bind(value)
    if (typeof key === 'symbol') return part
    if (tracking.run.isCoarse && path.length > 0 && !parts.has(key) && !isTable(part)) readWhole()
    if (parts.has(key) || (isWhole && !isTable(part))) return parts.get(key) ?? part
    const isLeaf = shapeOf(part) === 'leaf' || !Object.hasOwn(value, key)
    if (isLeaf) record(key)
    parts.set(key, isLeaf ? part : proxyOf(part as AnyRecord, [...path, key], tracking))
    return parts.get(key)
  }
  // The state is frozen, and a proxy of a frozen object may not return other parts. So the target is an empty one.
  const proxy = new Proxy((isArray ? [] : {}) as AnyRecord, {
    get: (_, key) => get(key),
    has: (_, key) => get(key) !== undefined,
    getOwnPropertyDescriptor: (_, key) => {
      const part = get(key)
      const isLength = isArray && key === 'length'
      return Object.hasOwn(value, key) ? { value: part, writable: true, enumerable: !isLength, configurable: !isLength } : undefined
    },
    ownKeys: () => {
      const keys = Reflect.ownKeys(value)
      if (isArray || keys.length > maxKeys) readWhole()
      else record(marks.keys)
      return keys
    },
    defineProperty: refuseWrite,
    deleteProperty: refuseWrite,
    preventExtensions: refuseWrite,
  })
  record(marks.kind)
  proxies.set(proxy, { value, record })
  return proxy
}

/**
 * `get`, `has`, `by` and `range` depend on the rows that they could find. Any other read depends on all of the table.
 */
const proxyOfTable = (table: AnyTable & AnyRecord, path: PlacedTable['path'], { run, intercept }: TrackingContext): AnyRecord => {
  const { reads, lookups, earlier } = run
  const record = recorderOf(run, path)
  const perform = (method: string | symbol, args: Search['args']): unknown => {
    const call = (): unknown => Reflect.apply(Reflect.get(table, method) as () => unknown, table, args)
    if (run.isCoarse) {
      record()
      // `get` would keep each row in memory until the run ends.
      return method === 'get' && typeof args[0] === 'string' ? table[internals].rowAt(args[0]) : call()
    }
    // A call that throws depends on all of the table.
    const at = reads.push(path) - 1
    const found = call()
    if (method === 'get' || method === 'has') reads[at] = [...path, args[0]]
    else if (isSelection(found)) reads[at] = [...path, ...rangeOf(found)]
    return found
  }
  const proxy = new Proxy(table, {
    get: (_, key) => {
      const part: unknown = Reflect.get(table, key)
      if (key === 'get' || key === 'by' || key === 'range')
        return (...args: Search['args']) => intercept({ table: path, method: key, args }, (given) => perform(key, given))
      if (typeof part === 'function' && key !== 'constructor') return (...args: Search['args']) => perform(key, args)
      if (part !== undefined) record()
      return part
    },
  })
  const lookUp = (lookup: Lookup): AnyTable => {
    if (run.isCoarse) return lookUpRows(table, lookup)
    const name = JSON.stringify([path, lookup])
    const from = partAt(earlier?.state, path)
    const rows = earlier?.lookups.get(name)
    lookups.set(name, lookUpRows(table, lookup, isTable(from) && rows !== undefined ? { from, rows } : undefined))
    return lookups.get(name)!
  }
  record(marks.kind)
  proxies.set(proxy, { value: table, record, lookUp })
  return proxy
}

/** Each line of a range begins as both of its bounds do. So a changed line is compared with few ranges. */
const rangeOf = ({ [reach]: { index, low, high } }: AnySelection): Dependency => {
  const prefix = (low ?? '').slice(0, commonLength(low ?? '', high ?? ''))
  const definition = index && { name: index.name, fields: index.fields }
  return [marks.range, JSON.stringify(definition), prefix.length, prefix, low, high]
}

/** The length of the beginning that two strings or lists share. */
export const commonLength = (a: ArrayLike<unknown>, b: ArrayLike<unknown>): number => {
  let length = 0
  while (length < a.length && length < b.length && a[length] === b[length]) length++
  return length
}

const refuseWrite = (): never => {
  throw new TypeError('A view or a query cannot change the state: return a new object.')
}

/** A cache of frozen objects that contain no proxy, and can be sent as they are. */
const verified = new WeakSet<object>()

/** What a record gives for the id of a user such as `constructor`, if it has no such key. It counts as undefined. */
const inherited = new Set(Object.getOwnPropertyNames(Object.prototype).map((key): unknown => Reflect.get({}, key)))

/** Replaces proxies by their values, and records a dependency on each. Readers share the result, so it is frozen. */
const unwrap = (value: unknown, of: 'view' | 'query', lookups: ReadonlySet<unknown>): unknown => {
  const tracked = trackedBy(value)
  tracked?.record()
  if (tracked !== undefined) return originalOf(tracked.value)
  if (originalOf(value) !== value) return originalOf(value)
  if (value === 0) return 0 // Arithmetic gives -0, which JSON lacks.
  if (lookups.has(value) || (of === 'query' && isSelection(value))) return value
  // A table of `mapRows` is made now, because its function may read the state.
  if (verified.has(value as object) || (isTable(value) && value.size >= 0)) return value
  const kind = shapeOf(value)
  if (kind === 'leaf' || (kind === 'object' && !isPlainObject(value as AnyRecord))) {
    const flaw = findFlaw(value, '')
    if (flaw !== null) throw new TypeError(`The ${of} has ${flaw.what}: a page gets only JSON values and Uint8Arrays.`)
    return value
  }
  const inner = (part: unknown): unknown => unwrap(part, of, lookups)
  const given = Object.entries(value as AnyRecord)
  const copy =
    kind === 'array'
      ? Array.from(value as unknown[], inner)
      : Object.fromEntries(given.flatMap(([key, part]) => (part === undefined || inherited.has(part) ? [] : [[key, inner(part)]])))
  if (!Object.isFrozen(value) || !given.every(([key, part]) => isVerified(part) && (copy as AnyRecord)[key] === part))
    return Object.freeze(copy)
  verified.add(value as object)
  return value
}

const isVerified = (part: unknown): boolean => shapeOf(part) === 'leaf' || verified.has(part as object)

/** False for an instance of a class. */
export const isPlainObject = (value: object): boolean => hasPlainPrototype(value) && !Object.hasOwn(value, '__proto__')
