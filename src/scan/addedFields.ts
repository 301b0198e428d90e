import { mapFields, mapItems, without } from '../pairs.js'
import { isObjectLiteral, partAt } from '../records.js'

/** The defaults in a command, by paths such as `.rows.*.quantity`. So those of a list are named once. */
export type AddedFields = ReadonlyArray<string>

/** Further fields count as sent by the caller, so a leader that does not know them refuses the command. */
const maxAddedFields = 256

/**
 * The fields of a schema's output that the proposed value lacks. One that the caller has sent in any row is left out.
 */
export const findAddedFields = (proposed: unknown, output: unknown): AddedFields => {
  const added = new Set<string>()
  const sent = new Set<string>()
  const visit = (given: unknown, made: unknown, path: string): void => {
    if (Array.isArray(made)) {
      const hasSameRows = Array.isArray(given) && given.length === made.length
      for (const [i, item] of made.entries()) visit(hasSameRows ? given[i] : unpaired(given), item, `${path}.*`)
    } else if (isObjectLiteral(made))
      for (const [key, part] of Object.entries(made)) {
        const own = isObjectLiteral(given) ? partAt(given, key) : unpaired(given)
        const paths = own === undefined ? added : sent
        paths.add(`${path}.${key}`)
        visit(own, part, `${path}.${key}`)
      }
  }
  visit(proposed, output, '')
  return [...added.difference(sent)].slice(0, maxAddedFields)
}

/** All parts of a default are added too. What a schema has made of another kind of value counts as sent. */
const unpaired = (given: unknown): null | undefined => (given === undefined ? undefined : null)

/** A command without its added fields, except those that `known` has too. */
export const withoutAdded = (command: unknown, added: AddedFields, known?: unknown): unknown => {
  if (added.length === 0) return command
  const paths = new Set(added)
  const visit = (value: unknown, other: unknown, path: string): unknown => {
    if (Array.isArray(value)) return mapItems(value, (item, i) => visit(item, partAt(other, i), `${path}.*`))
    if (!isObjectLiteral(value)) return value
    const unknown = Object.keys(value).filter((key) => paths.has(`${path}.${key}`) && partAt(other, key) === undefined)
    return mapFields(without(value, unknown), (part, key) => visit(part, partAt(other, key), `${path}.${key}`))
  }
  return visit(command, known, '')
}
