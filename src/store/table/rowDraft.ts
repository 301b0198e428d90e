import { current, type Immer } from 'immer'

/** The draft of one row. */
export interface RowDraft {
  /** What the reducer gets: immer's draft, behind a proxy. */
  readonly row: object
  /** The row as it is now; undefined if the reducer has only read it. */
  readonly changed: () => unknown
}

type Fields = Record<PropertyKey, unknown>

const isScalar = (value: unknown): boolean => Object(value) !== value

/**
 * Drafts a row. It calls `note` at each use, because immer does not tell when a draft changes.
 *
 * Immer's `current` takes an eighth of a command. Most reducers only read and assign fields with texts and numbers. As
 * long as a reducer does no more, these assignments say all that has changed.
 */
export const draftRow = (immer: Immer, base: object, note: () => void): RowDraft => {
  const draft = immer.createDraft(base) as Fields
  let isFlat = Object.getPrototypeOf(base) === Object.prototype
  let assigned: Fields | undefined
  const row = new Proxy(draft, {
    get: (_, key): unknown => {
      note()
      const value = draft[key]
      isFlat &&= isScalar(value)
      return value
    },
    set: (_, key, value: unknown) => {
      note()
      draft[key] = value
      isFlat &&= isScalar(value) && Object.hasOwn(base, key)
      if (isFlat) (assigned ??= { ...base })[key] = value
      return true
    },
    deleteProperty: (_, key) => {
      note()
      isFlat = false
      return Reflect.deleteProperty(draft, key)
    },
  })
  const changed = (): unknown => {
    const now = isFlat ? assigned : current(draft)
    return now === base ? undefined : now
  }
  return { row, changed }
}
