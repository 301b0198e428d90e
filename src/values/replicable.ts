import { isDraft } from 'immer'
import {
  arrayWithNames,
  type Flaw,
  hasNames,
  isBytes,
  maxDepth,
  misplacedTable,
  stepOf,
  tooDeep,
  whatIsUnfit,
  whatIsUnfitKey,
} from './plain.js'
import { currentOf } from './current.js'
import { containerBytes } from './size.js'
import { addKnown, bytesOfKey, isKnown, measureIfNew, measureOf } from './measure.js'
import { isTable } from './tableInternals.js'
import { isRecord } from './state.js'
import { copyOfBytes } from './bytes.js'
import { originalOf } from './forReaders.js'
import { supports } from './formats.js'

/*
 * The result of a reducer must be the same everywhere: on a server that has reduced it, on one that was restored from a
 * snapshot, and in a page that got the patches. One walk validates, freezes and measures it, and skips all unchanged
 * parts.
 */

/** A slice that can be replicated. */
export interface Replicable {
  /**
   * As a snapshot would give it back: frozen, without getters, hidden properties and classes, and with bytes that share
   * no memory.
   */
  readonly value: unknown
  /** By how many bytes it is larger than before. */
  readonly growth: number
  /** True if it may have bytes where the former slice had none. */
  readonly addsBytes: boolean
}

export interface ReplicableOptions {
  /** The name of the slice in a flaw. */
  readonly name: string
  readonly logFormat: number
  /** True for a migration. */
  readonly mayAddTables?: boolean
}

/** Checks the slice that was made from `before`. */
export const checkReplicable = (before: unknown, next: unknown, options: ReplicableOptions): Replicable | Flaw => {
  measureIfNew(before)
  if (next === before && typeof next === 'object') return { value: next, growth: 0, addsBytes: false }
  const walk = new Walk(options)
  try {
    const value = walk.visit(before, next)
    // A slice that is too deep already may stay so, or it could never be fixed.
    if (supports(options, 'strictReducers') && walk.depth > maxDepth && walk.depth > measureOf(before).height)
      return { path: options.name, what: tooDeep }
    return { value, growth: walk.growth, addsBytes: walk.addsBytes }
  } catch (error) {
    if (error instanceof NotReplicable) return { path: options.name + walk.path.map(stepOf).join(''), what: error.message }
    throw error
  }
}

class NotReplicable extends Error {}

type AnyRecord = Readonly<Record<string, unknown>>

/** In an object with more keys, only the properties with new values are checked for getters. */
const maxCheckedKeys = 1_000

class Walk {
  readonly path: (string | number)[] = []
  addsBytes = false
  growth = 0
  /** The deepest level of a known part that has moved. */
  depth = 0

  constructor(private readonly options: ReplicableOptions) {}

  visit(before: unknown, returned: unknown): unknown {
    const { path, options } = this
    const given = originalOf(returned)
    if (typeof given === 'object' && given !== null && (isKnown(given) || isTable(given))) return this.#visitKnown(before, given)
    // The draft of a row belongs to no slice, so immer leaves it in.
    const next: unknown = isDraft(given) ? currentOf(given as object) : given
    if (next === 0 && supports(options, 'jsonValues')) return this.#countReplacement(before, 0)
    refuse(whatIsUnfit(next, path.length, supports(options, 'changes')))
    if (typeof next !== 'object' || next === null) return this.#countReplacement(before, next)
    if (isBytes(next)) return this.#countReplacement(before, supports(options, 'exactValues') ? copyOfBytes(next) : next)
    const restored = Array.isArray(next) ? this.#visitArray(before, next) : this.#visitRecord(before, next as AnyRecord)
    // Format 1 kept all that a reducer had made.
    const value = Object.freeze(supports(options, 'exactValues') ? restored : next)
    addKnown(value)
    return value
  }

  #visitKnown(before: unknown, next: object): unknown {
    const { path, options } = this
    const { height, hasTable } = measureOf(next)
    const isFieldOrSlice = path.length === 0 || (path.length === 1 && typeof path[0] === 'string')
    const isPlace = isTable(next) ? isTable(before) || (options.mayAddTables === true && isFieldOrSlice) : path.length === 0
    if (hasTable && !isPlace) refuse(misplacedTable)
    this.depth = Math.max(this.depth, path.length + height)
    return this.#countReplacement(before, next)
  }

  #countReplacement(before: unknown, next: unknown): unknown {
    const { bytes, hasBytes } = measureOf(next)
    this.growth += bytes - measureOf(before).bytes
    this.addsBytes ||= hasBytes
    return next
  }

  private part(key: string | number, before: unknown, next: unknown): unknown {
    this.path.push(key)
    const value = this.visit(before, next)
    this.path.pop()
    return value
  }

  #visitArray(before: unknown, next: ReadonlyArray<unknown>): object {
    const former: ReadonlyArray<unknown> = Array.isArray(before) ? before : []
    if (former !== before) this.growth += containerBytes - measureOf(before).bytes
    let copy = Object.getPrototypeOf(next) === Array.prototype ? null : [...next]
    for (let i = 0; i < next.length; i++) {
      const item = next[i]
      if (i < former.length && Object.is(item, former[i])) continue
      const value = this.part(i, former[i], item)
      if (!Object.is(value, item)) (copy ??= [...next])[i] = value
    }
    for (let i = next.length; i < former.length; i++) this.growth -= measureOf(former[i]).bytes
    if (hasNames(next)) refuse(arrayWithNames)
    return copy ?? next
  }

  #visitRecord(before: unknown, next: AnyRecord): object {
    const former = isRecord(before) ? before : {}
    if (former !== before) this.growth += containerBytes - measureOf(before).bytes
    const formerKeys = Object.keys(former)
    const allKeys = Reflect.ownKeys(next)
    const prototype = supports(this.options, 'bareObjects') && Object.getPrototypeOf(next) === null ? null : Object.prototype
    const keys: string[] = []
    const changed = new Map<string, unknown>()
    let isOrdinary = Object.getPrototypeOf(next) === prototype
    let inPlace = 0
    for (const key of allKeys as string[]) {
      refuse(whatIsUnfitKey(key))
      const isInPlace = formerKeys[keys.length] === key
      const was = isInPlace || Object.hasOwn(former, key) ? former[key] : undefined
      const part = next[key]
      if (part === undefined && supports(this.options, 'jsonValues')) {
        isOrdinary = false
        continue
      }
      const isSame = was !== undefined && Object.is(was, part)
      const own = isSame && allKeys.length > maxCheckedKeys ? null : Object.getOwnPropertyDescriptor(next, key)!
      if (own !== null) isOrdinary &&= own.enumerable === true && 'value' in own
      if (own?.enumerable === false) {
        // A hidden property is dropped, and must have no flaw all the same.
        new Walk(this.options).part(key, undefined, part)
        continue
      }
      keys.push(key)
      if (isInPlace) inPlace++
      if (isSame) continue
      if (was === undefined) this.growth += bytesOfKey(key)
      const value = this.part(key, was, part)
      if (!Object.is(value, part)) changed.set(key, value)
    }
    const value = isOrdinary && changed.size === 0 ? next : copyRecord(next, keys, changed, prototype)
    if (inPlace === formerKeys.length) return value
    for (const key of formerKeys) if (!Object.hasOwn(value, key)) this.growth -= bytesOfKey(key) + measureOf(former[key]).bytes
    return value
  }
}

const refuse = (what: string | null): void => {
  if (what !== null) throw new NotReplicable(what)
}

const copyRecord = (
  record: AnyRecord,
  keys: ReadonlyArray<string>,
  changed: ReadonlyMap<string, unknown>,
  prototype: object | null,
): AnyRecord =>
  Object.setPrototypeOf(
    Object.fromEntries(keys.map((key) => [key, changed.has(key) ? changed.get(key) : record[key]])),
    prototype,
  ) as AnyRecord
