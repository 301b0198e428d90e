import { isDraft } from 'immer'
import { hasPlainPrototype } from './options/kind.js'
import { decodeUtf8 } from './platform.js'
import { unfrozenCopy } from './records.js'

/*
 * Each object inherits names such as `constructor`. So `accounts[to] ?? 0` finds a function if a user chooses that
 * name, and a write to `accounts.__proto__` stores nothing. While a reducer runs a command that holds such a name, the
 * records of its state do not inherit that name. Other commands run on the bare draft.
 */

type Fields = Record<PropertyKey, unknown>

/** Gives a reducer a value whose records do not inherit the names of its command. */
export type Guard = <T>(value: T) => T

const inherited: ReadonlySet<unknown> = /* @__PURE__ */ new Set(Object.getOwnPropertyNames(Object.prototype))
const mention = /* @__PURE__ */ new RegExp([...inherited].join('|'), 'i')

/** True for a name that each object inherits. */
export const isInherited = (name: unknown): boolean => inherited.has(name)

/** False if the JSON of a command holds no such name, also after a codec has changed its case. */
export const mentionsInherited = (command: Uint8Array): boolean => mention.test(decodeUtf8(command))

/** Runs a reducer on a draft whose records do not inherit the names that `command` holds, as a text or as a key. */
export const withOwnKeys = (command: unknown, draft: unknown, reduce: (draft: unknown, guard: Guard) => unknown): unknown => {
  const names = new Set<unknown>()
  for (const value of everyPartOf(command)) {
    if (isInherited(value)) names.add(value)
    if (isRecord(value)) for (const key of Object.keys(value)) if (isInherited(key)) names.add(key)
  }
  if (names.size === 0) return reduce(draft, (value) => value)
  const run = new GuardedRun(names)
  try {
    return run.finish(reduce(run.guard(draft), run.guard))
  } finally {
    run.end()
  }
}

/**
 * A proxy stands before each part of the state. A record of the reducer's own gets another prototype until the run
 * ends. It must keep its identity, because the reducer may go on using its variable.
 */
class GuardedRun {
  readonly #proxies = new Map<unknown, object>()
  readonly #originals = new Map<unknown, object>()
  readonly #adopted = new Set<unknown>()
  /** Stands in for `Object.prototype`. Libraries ask it for its `constructor`, so only its heirs lack a name. */
  readonly #prototype: object = new Proxy<Fields>(Object.prototype as Fields, {
    get: (target, key, heir): unknown => (heir !== this.#prototype && this.names.has(key) ? undefined : Reflect.get(target, key, heir)),
    has: (target, key) => !this.names.has(key) && key in target,
    set: (target, key, value, heir) => Reflect.set(target, this.#checked(key), value, heir),
  })

  constructor(private readonly names: Set<unknown>) {}

  readonly guard: Guard = <T>(value: T): T => {
    if (typeof value !== 'object' || value === null) return value
    return (this.#proxies.get(value) ?? this.#guardAnew(value)) as T
  }

  /** Takes a value from the reducer. Returns what the state gets for it. */
  adopt(given: unknown): unknown {
    if (this.#originals.has(given)) return this.#originals.get(given)
    const value = Object.isFrozen(given) ? this.#unguarded(given) : given
    for (const part of everyPartOf(value, (one) => this.#proxies.has(one) || this.#originals.has(one) || isDraft(one))) {
      if (isRecord(part) && Object.getPrototypeOf(part) === Object.prototype) Reflect.setPrototypeOf(part, this.#prototype)
      if (typeof part === 'object') this.#adopted.add(part)
    }
    return value
  }

  /** No proxy may stay in the state. */
  finish(returned: unknown): unknown {
    const seen = new Map<unknown, unknown>()
    for (const value of this.#adopted) this.#unguarded(value, seen)
    return this.#unguarded(returned, seen)
  }

  end(): void {
    this.names.clear()
    for (const value of this.#adopted)
      if (isRecord(value) && Object.getPrototypeOf(value) === this.#prototype) Reflect.setPrototypeOf(value, Object.prototype)
  }

  #guardAnew(value: object): object {
    const kind = this.#adopted.has(value) || this.#originals.has(value) ? null : kindOf(value)
    if (kind === null) return value
    // A proxy of a frozen object must give its very parts, so it stands before a copy.
    const target = kind !== 'Collection' && !Object.isExtensible(value) ? unfrozenCopy(value) : value
    const proxy = new Proxy(target as Fields, this.#handlerOf(value as Fields, kind))
    this.#proxies.set(value, proxy)
    this.#originals.set(proxy, value)
    return proxy
  }

  #handlerOf(value: Fields, kind: Kind): ProxyHandler<Fields> {
    const isHidden = (key: PropertyKey): boolean => kind === 'Record' && this.names.has(key) && !Object.hasOwn(value, key)
    return {
      get: (target, key): unknown => {
        if (isHidden(key)) return undefined
        const part = value[key]
        if (typeof part === 'function') return kind === 'Collection' && key !== 'constructor' ? this.#method(value, part as Method) : part
        return typeof key === 'symbol' || (target !== value && Object.isFrozen(target)) ? part : this.guard(part)
      },
      has: (_, key) => !isHidden(key) && key in value,
      set: (_, key, part) => Reflect.set(value, this.#checked(key), this.adopt(part)),
      deleteProperty: (_, key) => Reflect.deleteProperty(value, key),
    }
  }

  /** A table or a `Map` gives its rows as results, and to callbacks. */
  #method(collection: object, method: Method): Method {
    const inward = (given: unknown): unknown =>
      typeof given === 'function' ? (...parts: unknown[]): unknown => (given as Method)(...parts.map(this.guard)) : this.adopt(given)
    return (...args) => this.guard(method.apply(collection, args.map(inward)))
  }

  #checked(key: string | symbol): string | symbol {
    if (key === '__proto__' && this.names.has(key))
      throw new TypeError('A record cannot have the key __proto__: refuse that name, or give each key a prefix.')
    return key
  }

  /** The value with the originals in the places of proxies. It is changed in place, unless it is frozen. */
  #unguarded(value: unknown, seen = new Map<unknown, unknown>()): unknown {
    if (this.#originals.has(value)) return this.#originals.get(value)
    if (!isContainer(value) || isDraft(value) || this.#proxies.has(value)) return value
    if (seen.has(value)) return seen.get(value)
    seen.set(value, value)
    let result = value
    for (const [key, part] of Object.entries(value)) {
      const original = this.#unguarded(part, seen)
      if (Object.is(original, part)) continue
      if (Object.isFrozen(result)) seen.set(value, (result = unfrozenCopy(value)))
      result[key] = original
    }
    return result
  }
}

type Method = (...args: unknown[]) => unknown

/** A value and all that it holds, without what `isSkipped` names. */
const everyPartOf = (value: unknown, isSkipped: (part: unknown) => boolean = () => false): ReadonlySet<unknown> => {
  const parts = new Set([value].filter((part) => !isSkipped(part)))
  for (const parent of parts) for (const part of partsOf(parent)) if (!isSkipped(part)) parts.add(part)
  return parts
}

const partsOf = (value: unknown): Iterable<unknown> => {
  if (value instanceof Map || value instanceof Set) return value
  return isContainer(value) ? Object.values(value) : []
}

/** A record is what a literal makes, in any realm. A collection is a table, a `Map`, a `Set`, or an iterator. */
type Kind = 'Record' | 'Array' | 'Collection'

/** Null for a value whose parts need no guard, such as bytes or a `Date`. */
const kindOf = (value: unknown): Kind | null => {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return null
  if (Array.isArray(value)) return 'Array'
  if (Symbol.iterator in value) return 'Collection'
  return hasPlainPrototype(value) ? 'Record' : null
}

const isRecord = (value: unknown): value is Fields => kindOf(value) === 'Record'

const isContainer = (value: unknown): value is Fields => Array.isArray(value) || isRecord(value)
