import { type Immer, isDraft } from 'immer'
import { isBytes } from '../values/plain.js'
import { fromJson, stateToJson } from '../values/json.js'
import { draftWithBytes, type RowDraft } from './rowDraft.js'

/*
 * Rows that a reducer passes to `table.set`. The table must not mutate such an object, which may be a constant of its
 * module.
 */

type MutableRecord = Record<PropertyKey, unknown>

const textOfField = (row: object, key: PropertyKey): string | undefined => stateToJson((row as MutableRecord)[key])

/**
 * Drafts a copy of an object that was given to `set`, so no change through `get` reaches that object. The reducer may
 * still change the object itself, and the draft follows. `check` throws for a value that no row may have.
 */
export const draftGiven = (immer: Immer, given: object, check: (row: unknown) => string, onAccess: () => void): RowDraft => {
  const base = fromJson(check(given)) as object
  if (isBytes(base)) return draftWithBytes(immer, base, onAccess)
  /** The fields of the object that the draft has taken over. */
  const taken = new Map<PropertyKey, string | undefined>()
  const follow = (key: PropertyKey): void => {
    if (typeof key === 'symbol' || !(Object.hasOwn(given, key) || Object.hasOwn(base, key) || taken.has(key))) return
    if (!taken.has(key)) taken.set(key, textOfField(base, key))
    const before = taken.get(key)
    const now = textOfField(given, key)
    if (now === before) return
    check(given)
    taken.set(key, now)
    if (textOfField(draft.row, key) !== before)
      throw new Error(
        `The field ${key} of a row was changed both through \`get\` and through the object given to \`set\`: use one of them.`,
      )
    if (now === undefined) Reflect.deleteProperty(draft.row, key)
    else Reflect.set(draft.row, key, fromJson(now))
  }
  const draft = draftWithBytes(immer, base, (key) => {
    onAccess()
    follow(key)
  })
  return {
    ...draft,
    peek: (key) => (follow(key), draft.peek(key)),
    isFlat: () => false,
    changed: () => {
      for (const key of new Set([...Object.keys(base), ...Object.keys(given), ...taken.keys()])) follow(key)
      return draft.changed()
    },
  }
}

/**
 * Freezes what a reducer has put into a row, as immer does, so that no later command changes it unnoticed. An object
 * with a draft in it is new, and immer may still have to replace that draft. Returns true if the value has none.
 */
export const freezeGiven = (value: unknown, seen = new Map<object, boolean>()): boolean => {
  if (typeof value !== 'object' || value === null || isBytes(value)) return true
  if (isDraft(value)) return false
  if (!seen.has(value)) {
    seen.set(value, true)
    const isPlain = Object.values(value).reduce((all: boolean, part) => freezeGiven(part, seen) && all, true)
    seen.set(isPlain ? Object.freeze(value) : value, isPlain)
  }
  return seen.get(value)!
}
