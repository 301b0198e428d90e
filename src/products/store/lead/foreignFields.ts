import type { LoggedCommand } from '../format/command.js'
import { type LogRules, sliceOf, type SliceRecipe } from '../reduce/rootReducer.js'
import { warnOnce } from '../table/warnings.js'
import { wholeDraft } from '../../../values/current.js'
import { foreignFieldsOf, type Paths } from '../../../values/initialPaths.js'
import { copyOf, isRecord, partAt, type State } from '../../../values/state.js'
import { isTable } from '../../../values/tableInternals.js'
import type { SpeculativeState } from './inflight.js'

/*
 * A foreign field came from the `initial` of another release, and this code's `initial` lacks it. A field of a later
 * release must survive a rollback. A seed of an earlier one, such as a demo account, must be deletable. The log only
 * knows whether the field came with its slice, or was added later. So the run of the reducer must show whether the
 * removal is meant. This is what becomes of a foreign field if a reducer returns a new slice without it:
 *
 *                                          it came with its slice    it was added
 *   read, and named by the command         is deleted                the command fails
 *   the new slice or `initial` is empty    is deleted                stays, with a warning
 *   only read                              the command fails         stays, with a warning
 *   only named                             the command fails         stays, with a warning
 *   none of these, or a table              stays                     stays
 */

/** The rules for the run of a command, with the guard of its slice's foreign fields. */
export const guardForeignFields = (initial: State, base: SpeculativeState, command: LoggedCommand): LogRules => {
  const name = sliceOf(command.type)
  const fields = cachedForeignFields(initial, base.paths)
    .get(name)
    ?.filter((field) => partAt(base.state, [name, field]) !== undefined)
  if (fields === undefined || fields.length === 0) return base
  const survives: Survives = (field, isRead, returned) => {
    if (isTable(partAt(base.state, [name, field]))) return true
    const isNamed = mentions([command.payload, command.user], field)
    const isTargeted = isRead && isNamed
    // A slice that can be empty is a dictionary, whose keys come and go.
    const hasDataKeys = isEmpty(returned) || isEmpty(initial[name])
    const isOverlooked = !isRead && !isNamed && !hasDataKeys
    const cameWithSlice = !base.addedPaths.has(`${name}/${field}`)

    if (isOverlooked) return true
    if (cameWithSlice && (hasDataKeys || isTargeted)) return false
    if (cameWithSlice || isTargeted) throw unclearRemoval(`${name}.${field}`)
    warnOnce(`${command.type} returns a slice without ${name}.${field}, which another release has added, so that stays. ${howToRemove}`)
    return true
  }
  return { ...base, wrapRecipe: (recipe) => keepFields(fields, survives, recipe) }
}

const howToRemove = 'To remove it, use `delete` on the draft.'

const unclearRemoval = (path: string): Error =>
  new Error(
    `The new slice lacks ${path}, which came from the \`initial\` of another release. ` +
      `${howToRemove} To keep it, spread the draft into the new slice.`,
  )

/** Says whether a field that the returned slice lacks is put back. Throws if that is unclear. */
type Survives = (field: string, isRead: boolean, returned: State) => boolean

const keepFields =
  (fields: ReadonlyArray<string>, survives: Survives, recipe: SliceRecipe): SliceRecipe =>
  (draft) => {
    if (!isRecord(draft)) return recipe(draft)
    const read = new Set<PropertyKey>()
    const watched = watchReads(draft, read)
    const returned = recipe(watched)
    if (returned === watched) return draft
    if (!isRecord(returned)) return returned
    const lost = fields.filter((field) => Object.hasOwn(draft, field) && !Object.hasOwn(returned, field))
    const kept = lost.filter((field) => survives(field, read.has(field) || read.has(wholeDraft), returned))
    return kept.length === 0 ? returned : Object.assign(copyOf(returned), Object.fromEntries(kept.map((field) => [field, draft[field]])))
  }

/** Collects the keys that a reducer reads from the draft. To list the keys counts as a read of each. */
const watchReads = (draft: State, read: Set<PropertyKey>): State =>
  new Proxy(draft, {
    get: (_, key): unknown => {
      read.add(key)
      return Reflect.get(draft, key)
    },
    ownKeys: () => {
      const keys = Reflect.ownKeys(draft)
      for (const key of keys) read.add(key)
      return keys
    },
  })

const isEmpty = (slice: unknown): boolean => isRecord(slice) && Object.keys(slice).length === 0

/** True if the key stands anywhere in the value, as a text or as a number. */
const mentions = (value: unknown, key: string): boolean => {
  if (Array.isArray(value) || isRecord(value)) return Object.values(value).some((part) => mentions(part, key))
  return value === key || (typeof value === 'number' && String(value) === key)
}

type ForeignFields = ReturnType<typeof foreignFieldsOf>

/** The foreign fields for each `initial`. They change only with the paths that the log knows, which is seldom. */
const cache = new WeakMap<State, { readonly paths: Paths; readonly fields: ForeignFields }>()

const cachedForeignFields = (initial: State, paths: Paths): ForeignFields => {
  const cached = cache.get(initial)
  if (cached?.paths === paths) return cached.fields
  const fields = foreignFieldsOf(initial, paths)
  cache.set(initial, { paths, fields })
  return fields
}
