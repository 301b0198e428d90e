import { type Immer, isDraft, original } from 'immer'
import { currentOf } from '../values/current.js'
import { isBytes } from '../values/plain.js'

/** The draft of one row. */
export interface RowDraft {
  /** What the reducer gets: immer's draft, behind a proxy. */
  readonly row: object
  /** The row as it is now; undefined if the reducer has only read it. `isLast`: the reducer has ended. */
  readonly changed: (isLast?: boolean) => unknown
  /** Reads a field without calling `onAccess`. */
  readonly peek: (key: string) => unknown
  /** False once the reducer may hold a part of the row, and change it unnoticed. */
  readonly isFlat: () => boolean
  /** The objects that the reducer has assigned to fields. */
  readonly given: ReadonlyArray<unknown>
}

export type Access = 'Read' | 'Write'

/** Is called before the access. The key is null if the reducer lists all keys. */
export type AccessListener = (key: PropertyKey | null, access: Access) => void

type MutableRecord = Record<PropertyKey, unknown>

const isScalar = (value: unknown): boolean => Object(value) !== value

/** A slice is frozen, and the parsed line of a row is not. */
const isSliceDraft = (value: object): boolean => isDraft(value) && Object.isFrozen(original(value))

/** The slice may hold the draft of a row, which is read after immer has revoked the drafts of the slice in it. */
const detachFromSlice = (parent: object, key: PropertyKey, part: object): void => {
  if (isSliceDraft(part) && !isSliceDraft(parent)) Reflect.set(parent, key, currentOf(part))
}

/**
 * Drafts a row. It calls `onAccess` at each use, because immer does not tell when a draft changes.
 *
 * Immer's `current` takes an eighth of a command. Most reducers only read and assign fields with texts and numbers. As
 * long as a reducer does no more, these assignments say all that has changed.
 */
export const draftRow = (immer: Immer, base: object, onAccess: AccessListener): RowDraft => {
  const draft = immer.createDraft(base) as MutableRecord
  let isFlat = Object.getPrototypeOf(base) === Object.prototype
  let assigned: MutableRecord | undefined
  const given: unknown[] = []
  const row = new Proxy(draft, {
    get: (_, key): unknown => {
      onAccess(key, 'Read')
      const value = draft[key]
      isFlat &&= isScalar(value)
      return value
    },
    set: (_, key, value: unknown) => {
      onAccess(key, 'Write')
      if (!isScalar(value)) given.push(value)
      draft[key] = value
      isFlat &&= isScalar(value) && Object.hasOwn(base, key)
      if (isFlat) (assigned ??= { ...base })[key] = value
      return true
    },
    has: (_, key) => {
      onAccess(key, 'Read')
      return key in draft
    },
    ownKeys: () => {
      onAccess(null, 'Read')
      return Reflect.ownKeys(draft)
    },
    deleteProperty: (_, key) => {
      onAccess(key, Object.hasOwn(draft, key) ? 'Write' : 'Read')
      isFlat = false
      return Reflect.deleteProperty(draft, key)
    },
  })
  const changed = (isLast = false): unknown => {
    if (isFlat) return assigned
    const now = currentOf(draft, isLast ? detachFromSlice : undefined)
    return now === base ? undefined : now
  }
  return { row, changed, given, peek: (key) => draft[key], isFlat: () => isFlat }
}

/** The same for a row that is bytes, or has some. No draft notices a write into them, so it is always written. */
export const draftWithBytes = (immer: Immer, base: object, onAccess: AccessListener): RowDraft => {
  if (isBytes(base)) return { row: base, changed: () => base, given: [], peek: () => undefined, isFlat: () => true }
  const draft = draftRow(immer, base, onAccess)
  return { ...draft, changed: (isLast) => draft.changed(isLast) ?? base }
}
