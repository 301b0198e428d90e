import { current, isDraft, isDraftable } from 'immer'

/** Immer reads this key when it takes a whole draft, as in `current` and `original`. */
export const wholeDraft = Symbol.for('immer-state')

/**
 * Immer's `current`, which would take minutes after `list[1e9] = item`. Throws for such a list. `onDraft` is called for
 * each draft inside of it.
 */
export const currentOf = (draft: object, onDraft?: (parent: object, key: PropertyKey, part: object) => void): unknown => {
  const open = [draft]
  const seen = new Set<unknown>()
  for (let value = open.pop(); value !== undefined; value = open.pop()) {
    let holes = 0
    const isProxy = isDraft(value)
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      // A read would make a draft of the part.
      const part: unknown = isProxy ? Reflect.getOwnPropertyDescriptor(value, key)?.value : Reflect.get(value, key)
      if (part === undefined && typeof key === 'number' && ++holes > maxHoles)
        throw new TypeError('A list has holes, which cannot be replicated: is an index far beyond its end?')
      if (isDraft(part)) onDraft?.(value, key, part as object)
      if (typeof part !== 'object' || part === null || !isDraftable(part) || seen.has(part)) continue
      if (!isDraft(part) && Object.isFrozen(part)) continue
      seen.add(part)
      open.push(part)
    }
  }
  return current(draft)
}

/** Fewer holes cost no time, and are refused later with their path. */
const maxHoles = 100_000
