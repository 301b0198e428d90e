import { current, isDraft, isDraftable, original } from 'immer'
import { isObject, unfrozenCopy } from '../records.js'
import { unlessThrown } from '../thrown.js'
import { wholeDraft } from './current.js'

/*
 * A pure reducer may freeze its result, as in `Object.freeze({ ...state, count })`. That result has drafts in it.
 * Immer does not look into a frozen object, so it would leave them there, and revoke them. And a deep freeze reaches
 * the drafts themselves, which throw.
 */

type Parts = Record<string, unknown>
type Collection = ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>

/** The result with a copy of each frozen object that has a draft inside. It skips what `base` has at the same place. */
export const thawed = (result: unknown, base: unknown): unknown => {
  /** Null for an object that has no draft inside. */
  let known: Map<object, object | null> | undefined
  const withDrafts = (value: unknown, former: unknown): object | null => {
    if (value === former || !isObject(value)) return null
    if (isDraft(value)) return value
    if (!isDraftable(value)) return null
    known ??= new Map()
    if (!known.has(value)) known.set(value, null).set(value, thaw(value, isObject(former) ? former : {}))
    return known.get(value)!
  }
  const thawCollection = (value: Collection, former: unknown): object | null => {
    const formerAt = (key: unknown): unknown => (former instanceof Map ? former.get(key) : undefined)
    const items = [...value.entries()].map(([key, part]) => ({ key, part, next: withDrafts(part, formerAt(key)) }))
    if (items.every(({ next }) => next === null)) return null
    if (!Object.isFrozen(value) && items.every(({ part, next }) => (next ?? part) === part)) return value
    const copy = new Map(items.map(({ key, part, next }) => [key, next ?? part]))
    return value instanceof Map ? copy : new Set(copy.values())
  }
  const thaw = (value: Parts, former: Parts): object | null => {
    if (value instanceof Map || value instanceof Set) return thawCollection(value, former)
    let found: object | null = null
    for (const key of Object.keys(value)) {
      const part = value[key]
      const next = isObject(part) ? withDrafts(part, former[key]) : null
      if (next === null) continue
      found ??= Object.isFrozen(value) ? unfrozenCopy(value) : value
      if (next !== part) Reflect.set(found === value ? (found = unfrozenCopy(value)) : found, key, next)
    }
    return found
  }
  // The check of the result refuses one that is deeper than the stack, and says why.
  return unlessThrown(() => withDrafts(result, base)) ?? result
}

/**
 * Runs a recipe on a draft. If it has changed nothing and has failed at freezing a draft, `again` gets the state behind
 * the draft, which is frozen already.
 */
export const allowingDeepFreeze = (draft: unknown, recipe: (draft: unknown) => unknown, again = recipe): unknown => {
  try {
    return recipe(draft)
  } catch (thrown) {
    if (!mayBeOfFreeze(thrown) || !isDraft(draft) || !isUnchanged(draft as object) || !hasFrozenDraft(draft as Parts)) throw thrown
  }
  const state: unknown = original(draft)
  const returned = again(state)
  return returned === undefined ? state : returned
}

/** The engine refuses the freeze of a draft, or immer does. A store has wrapped that error. */
const mayBeOfFreeze = (thrown: unknown): boolean =>
  unlessThrown(() => [thrown, (thrown as Error).cause].some((error) => error instanceof TypeError || isOfImmer(error))) === true

const isOfImmer = (error: unknown): boolean => error instanceof Error && error.message.startsWith('[Immer]')

/** `current` would throw for a draft that a freeze has reached, so it gets a stand-in. */
const isUnchanged = (draft: object): boolean =>
  unlessThrown(() => current({ [wholeDraft]: Reflect.get(draft, wholeDraft) as unknown }) === original(draft)) === true

/** It visits only the drafts that exist. A read of a part would make another one. */
const hasFrozenDraft = (draft: Parts): boolean =>
  !Object.isExtensible(draft) ||
  Object.values(Object.getOwnPropertyDescriptors(draft)).some(({ value }) => isDraft(value) && hasFrozenDraft(value as Parts))
