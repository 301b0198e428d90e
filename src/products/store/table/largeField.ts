import { isDraft, isDraftable, original } from 'immer'
import { fromJson, stateToJson } from '../../../values/json.js'
import { wholeDraft } from '../../../values/current.js'
import { ProxiedParts } from './proxiedParts.js'

/*
 * A row compares a field with its source (givenRow.ts) at each use. For a large field in a loop, that is quadratic. So
 * after a few equal comparisons, only the values that the reducer reads are compared. If the source has changed after
 * all, the run does not count, and the next run compares whole fields (reruns.ts).
 */

/** A field with shorter JSON is always compared as a whole. */
const minLargeLength = 1_000

export const isLarge = (json: string | undefined): json is string => json !== undefined && json.length >= minLargeLength

/** A reducer that changes the source between its reads shows that early, and then needs no second run. */
const wholeComparisons = 8

const allKeys = Symbol('allKeys')

/** A large field of a given row, from the moment at which its source and its draft have agreed. */
export class LargeField {
  /** The proxy that the reducer gets for each draft. A proxy stands for itself. */
  readonly #proxies = new Map<unknown, object>()
  #uses = 0

  constructor(
    private readonly draft: unknown,
    private readonly source: unknown,
    private readonly json: string,
    private readonly onMiss: () => void,
  ) {}

  /** Counts a use of the field, whose source is now `source`. True if the field needs no comparison as a whole. */
  skipsComparison(source: unknown): boolean {
    if (source !== this.source) return false
    return typeof source === 'string' || (isDraft(this.draft) && ++this.#uses > wholeComparisons)
  }

  /** The value that the reducer gets in place of the draft's own. */
  show(value: unknown): unknown {
    if (value !== this.draft || !isDraftedObject(value)) return value
    return this.#proxies.get(value) ?? this.#watch(value, () => this.source, fromJson(this.json))
  }

  /** Reports a miss if a comparison was skipped, and the source has changed. */
  check(isUnchanged: () => boolean): void {
    if (this.#uses > wholeComparisons && !isUnchanged()) this.onMiss()
  }

  /** Ends the checks, because the source has another value, or the reducer has ended. */
  end(): void {
    this.#uses = -Infinity
  }

  #watch(draft: object, source: () => unknown, agreed: unknown): object {
    const checked = <T>(key: PropertyKey, value: T): T => {
      this.check(() => agreeAt(key, source(), agreed))
      return value
    }
    const parts = new ProxiedParts((key, value) => {
      if (this.#proxies.has(value)) return this.#proxies.get(value)
      const isPart = isDraftedObject(value) && original(value) === fieldOf(original(draft), key)
      return isPart ? this.#watch(value, () => fieldOf(source(), key), fieldOf(agreed, key)) : value
    })
    // No draft can be frozen or take a descriptor, but the next run may have a plain copy in its place.
    const refuse = (): boolean => {
      this.onMiss()
      return false
    }
    const proxy = new Proxy(draft, {
      get: (_, key) => checked(key, parts.read(draft, key, fieldOf(draft, key))),
      has: (_, key) => checked(key, key in draft),
      getOwnPropertyDescriptor: (_, key) => checked(key, Reflect.getOwnPropertyDescriptor(draft, key)),
      ownKeys: () => checked(allKeys, Reflect.ownKeys(draft)),
      preventExtensions: refuse,
      defineProperty: refuse,
    })
    this.#proxies.set(draft, proxy).set(proxy, proxy)
    return proxy
  }
}

const isDraftedObject = (value: unknown): value is object => isDraft(value)

const fieldOf = (value: unknown, key: PropertyKey): unknown => Reflect.get(Object(value), key)

/** Looks only one level deep, because each deeper read has its own check. */
const agreeAt = (key: PropertyKey, source: unknown, agreed: unknown): boolean => {
  if (key === wholeDraft) return stateToJson(source) === stateToJson(agreed)
  if (key === allKeys) return keysOf(source) === keysOf(agreed)
  const now = fieldOf(source, key)
  const before = fieldOf(agreed, key)
  if (isDraftable(before)) return isDraftable(now) && Array.isArray(now) === Array.isArray(before)
  return now === before || stateToJson(now) === stateToJson(before)
}

/** JSON leaves out a field that is undefined, so the draft lacks it too. */
const keysOf = (value: unknown): string => JSON.stringify(Object.keys(value ?? {}).filter((key) => fieldOf(value, key) !== undefined))
