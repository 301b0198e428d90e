import { isDraft } from 'immer'
import { classOf, kindOf } from './options/kind.js'

/*
 * A reducer may return the next state in place of writing to its draft. So an early `return null`, `return row` or
 * `return { error }` would replace the whole state. Only a leader judges that, so no entry of a log applies otherwise.
 */

/** One run of a reducer that has returned a value, and no reply. */
interface Run {
  readonly draft: unknown
  /** The state behind the draft. */
  readonly former: unknown
  /** The seed of a scan, or the `initial` of a slice. */
  readonly seed: unknown
}

/** Throws if a reducer has returned something other than a next state. */
export const checkNextState = (returned: unknown, run: Run): void => {
  if (returned === undefined || returned === run.draft || shapeOf(run.former) === 'primitive') return
  const mistake = mistakeIn(returned, run)
  if (mistake === null) return
  throw new TypeError(
    `The reducer has returned ${mistake}, which would replace the whole state. To leave a reducer, write a bare \`return\`, and give an ` +
      'arrow function braces. To reply, return `answer(value)` or `decline(reason)`. If it is the next state, return `answer(undefined, nextState)`.',
  )
}

/** It names no value and no field, because either may be the data of a user. */
const mistakeIn = (returned: unknown, { former, seed }: Run): string | null => {
  const shape = shapeOf(returned)
  if (shape !== shapeOf(former) && shape !== shapeOf(seed)) return typeof returned === 'boolean' ? String(returned) : kindOf(returned)
  if (shape === 'primitive') return null
  const seeded = fieldsOf(seed)
  // An undo returns an earlier state that the draft holds.
  if (isDraft(returned)) return seeded.length > 0 && seeded.every((field) => has(returned, field)) ? null : 'a part of its draft'
  // Without fields in the seed, the state may be a dictionary, whose keys come and go.
  const fields = seeded.length === 0 ? [] : fieldsOf(returned)
  const isForeign = fields.length > 0 && !fields.some((field) => has(seed, field) || has(former, field))
  return isForeign ? 'an object without any field of the state' : null
}

const shapeOf = (value: unknown): 'primitive' | 'array' | 'object' => {
  if (typeof value !== 'object' || value === null) return 'primitive'
  return Array.isArray(value) ? 'array' : 'object'
}

const fieldsOf = (value: unknown): ReadonlyArray<string> => (classOf(value) === 'Object' ? Object.keys(value as object) : [])

const has = (value: unknown, field: string): boolean => Object.hasOwn(value as object, field)
