import { copyOf, isRecord } from '../values/state.js'

type SliceRecipe = (draft: unknown) => unknown

/**
 * Another release of the application has added these fields. They survive a reducer that returns a new slice without
 * them, so that a deployment can be rolled back.
 */
export const keepForeignFields = (fields: ReadonlyArray<string> | undefined, recipe: SliceRecipe): SliceRecipe => {
  if (fields === undefined) return recipe
  return (draft) => {
    const returned = recipe(draft)
    if (returned === draft || !isRecord(returned) || !isRecord(draft)) return returned
    const lost = fields.filter((field) => Object.hasOwn(draft, field) && !Object.hasOwn(returned, field))
    return lost.length === 0 ? returned : Object.assign(copyOf(returned), Object.fromEntries(lost.map((field) => [field, draft[field]])))
  }
}
