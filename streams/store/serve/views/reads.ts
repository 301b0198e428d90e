import { flawOf } from '../../../../src/store/values/plain.js'
import { type Parts, shapeOf } from '../../../../src/store/values/diff.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import { type AnyTable, inside, isTable, partAt, type PlacedTable } from '../../../../src/store/table/inside.js'
import { type Lookup, picked } from '../../../../src/store/table/picked.js'
import { unawaited } from '../../../../src/store/reduce/unawaited.js'

/**
 * A thing that a view has read: the keys that lead to a value, which it depends on as a whole. A mark behind the keys
 * narrows that:
 *
 *  - `kind`: only whether the value is an object or an array;
 *  - `keys`: only the keys of the object;
 *  - `lookup`, a field and a value: only the items of the collection that have this value in this field.
 *
 * Behind a table, a key is that of a row.
 */
export type Read = ReadonlyArray<unknown>

export const marks = { kind: Symbol('kind'), keys: Symbol('keys'), lookup: Symbol('lookup') } as const

/** A view that lists a larger object depends on all of it. So the reads of a view stay few. */
const maxKeys = 64

/** A part of the state, behind the proxy that a view gets in its place. */
export interface Tracked {
  readonly value: Parts
  /** Records a read of this part. */
  readonly record: (...marked: Read) => void
  /** For a table: its rows that a lookup finds. */
  readonly pick?: (lookup: Lookup) => AnyTable
}

/** The tables that `where` has made in a run, by the place of their source and by their lookup. */
export type Picks = ReadonlyMap<string, AnyTable>

/** The last run of a view, and a state for which it is still right. */
export interface EarlierRun {
  readonly state: State
  readonly picks: Picks
}

export interface ViewRun {
  readonly seen: State
  readonly reads: ReadonlyArray<Read>
  readonly picks: Picks
}

/** A run that has not ended. */
interface Running {
  readonly reads: Read[]
  readonly picks: Map<string, AnyTable>
  readonly earlier: EarlierRun | null
}

const proxies = new WeakMap<object, Tracked>()

/** Undefined for a value that is no proxy. */
export const trackedBy = (value: unknown): Tracked | undefined => proxies.get(value as object)

/** Runs a view. The result stays the same until one of `reads` changes. Throws if it is no state. */
export const runView = (view: (state: State) => unknown, state: State, earlier: EarlierRun | null = null): ViewRun => {
  const run: Running = { reads: [], picks: new Map(), earlier }
  const result = unawaited(view(proxyOf(state, [], run)))
  if (shapeOf(result) !== 'object')
    throw new TypeError(`A view must return an object with slices, not ${Array.isArray(result) ? 'an array' : typeof result}.`)
  return { seen: plain(result) as State, reads: run.reads, picks: run.picks }
}

/**
 * The items of an array are not tracked: a view that touches the array depends on all of it, and runs at full speed.
 */
const proxyOf = (value: Parts, path: Read, run: Running): Parts => {
  if (isTable(value)) return proxyOfTable(value, path as PlacedTable['path'], run)
  const record = (...marked: Read): void => void run.reads.push([...path, ...marked])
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
    if (parts.has(key) || isWhole) return parts.get(key) ?? part
    const isLeaf = shapeOf(part) === 'leaf' || !Object.hasOwn(value, key)
    if (isLeaf) record(key)
    parts.set(key, isLeaf ? part : proxyOf(part as Parts, [...path, key], run))
    return parts.get(key)
  }
  // The state is frozen, and a proxy of a frozen object may not return other parts. So the target is an empty one.
  const proxy = new Proxy((isArray ? [] : {}) as Parts, {
    get: (_, key) => get(key),
    has: (_, key) => get(key) !== undefined,
    getOwnPropertyDescriptor: (_, key) => {
      const [part, isLength] = [get(key), isArray && key === 'length']
      return Object.hasOwn(value, key) ? { value: part, writable: true, enumerable: !isLength, configurable: !isLength } : undefined
    },
    ownKeys: () => {
      const keys = Reflect.ownKeys(value)
      if (isArray || keys.length > maxKeys) readWhole()
      else record(marks.keys)
      return keys
    },
    defineProperty: isFrozen,
    deleteProperty: isFrozen,
    preventExtensions: isFrozen,
  })
  record(marks.kind)
  proxies.set(proxy, { value, record })
  return proxy
}

/** `get`, `has` and `by` depend on the rows that they could find. Any other read depends on all of the table. */
const proxyOfTable = (table: AnyTable & Parts, path: PlacedTable['path'], { reads, picks, earlier }: Running): Parts => {
  const record = (...marked: Read): void => void reads.push([...path, ...marked])
  const narrowed = (method: string | symbol, [first, second]: ReadonlyArray<unknown>): Read => {
    if (method === 'get' || method === 'has') return [first]
    const index = method === 'by' ? table[inside].contents.indexes.find(({ name }) => name === first) : undefined
    return index === undefined ? [] : [marks.lookup, index.fields[0], [second].flat()[0]]
  }
  const proxy = new Proxy(table, {
    get: (_, key) => {
      const part: unknown = Reflect.get(table, key)
      if (typeof part === 'function' && key !== 'constructor')
        return (...args: ReadonlyArray<unknown>): unknown => (record(...narrowed(key, args)), Reflect.apply(part, table, args))
      if (part !== undefined) record()
      return part
    },
  })
  const pick = (lookup: Lookup): AnyTable => {
    const name = JSON.stringify([path, lookup])
    const [from, rows] = [partAt(earlier?.state, path), earlier?.picks.get(name)]
    picks.set(name, picked(table, lookup, isTable(from) && rows !== undefined ? { from, rows } : undefined))
    return picks.get(name)!
  }
  record(marks.kind)
  proxies.set(proxy, { value: table, record, pick })
  return proxy
}

const isFrozen = (): never => {
  throw new TypeError('A view cannot change the state: return a new object.')
}

/** Frozen parts that have no proxy and no flaw in them. */
const sound = new WeakSet<object>()

/** What a record gives for the id of a user such as `constructor`, if it has no such key. It counts as undefined. */
const inherited = new Set(Object.getOwnPropertyNames(Object.prototype).map((key): unknown => Reflect.get({}, key)))

/** The value without proxies, and without keys whose value is undefined. Throws if it cannot be sent to a page. */
const plain = (value: unknown): unknown => {
  const tracked = trackedBy(value)
  tracked?.record()
  if (tracked !== undefined) return tracked.value
  if (value === 0) return 0 // Arithmetic gives -0, which JSON lacks.
  // A table of `mapRows` is made now, so that its failure is that of the view.
  if (sound.has(value as object) || (isTable(value) && value.size >= 0)) return value
  const kind = shapeOf(value)
  if (kind === 'leaf' || (kind === 'object' && !isOrdinary(value as Parts))) {
    const flaw = flawOf(value, 'a part of the view')
    if (flaw !== null) throw new TypeError(`The view has ${flaw.what}: a page gets only JSON values and Uint8Arrays.`)
    return value
  }
  const given = Object.entries(value as Parts)
  const copy =
    kind === 'array'
      ? Array.from(value as unknown[], plain)
      : Object.fromEntries(given.flatMap(([key, part]) => (part === undefined || inherited.has(part) ? [] : [[key, plain(part)]])))
  if (!Object.isFrozen(value) || !given.every(([key, part]) => isSound(part) && (copy as Parts)[key] === part)) return copy
  sound.add(value as object)
  return value
}

const isSound = (part: unknown): boolean => shapeOf(part) === 'leaf' || sound.has(part as object)

/** False for an instance of a class. */
export const isOrdinary = (value: object): boolean =>
  Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null && !Object.hasOwn(value, '__proto__')
