import { isObject } from '../options/kind.js'
import { mapFields, mapItems, missingIn, without } from '../pairs.js'
import { isObjectLiteral, partAt } from '../records.js'

/** The defaults in a command, each by its depth and its name, such as `2 quantity`. A list's are named once. */
export type AddedFields = ReadonlyArray<string>

const nameOf = (depth: number, key: string): string => `${depth} ${key}`

/** Further fields count as sent by the caller, so a leader that does not know them refuses the command. */
const maxAddedFields = 64

/**
 * The fields of a schema's output that the proposed value lacks. One that the caller has sent in any row does not
 * count. Neither do those of an object that has lost a field, because the schema may have renamed it.
 */
export const findAddedFields = (proposed: unknown, output: unknown): AddedFields => {
  const added = new Set<string>()
  const sent = new Set<string>()
  const visit = (given: unknown, made: unknown, depth: number, isPaired: boolean): void => {
    if (Array.isArray(made)) {
      const hasSameRows = isPaired && Array.isArray(given) && given.length === made.length
      for (const [i, item] of made.entries()) visit(partAt(given, i), item, depth + 1, hasSameRows)
    }
    if (!isObjectLiteral(made)) return
    const isKept = isPaired && isObject(given) && missingIn(made, given).every((key) => given[key] === undefined)
    for (const [key, part] of Object.entries(made))
      if (isKept && given[key] === undefined) added.add(nameOf(depth, key))
      else {
        sent.add(nameOf(depth, key))
        visit(isKept ? given[key] : undefined, part, depth + 1, isKept)
      }
  }
  visit(proposed, output, 0, true)
  return [...added.difference(sent)].slice(0, maxAddedFields)
}

/** A command without its added fields, except those that `known` has too. */
export const withoutAdded = (command: unknown, added: AddedFields, known?: unknown): unknown => {
  if (added.length === 0) return command
  const names = new Set(added)
  const visit = (value: unknown, other: unknown, depth: number): unknown => {
    if (Array.isArray(value)) return mapItems(value, (item, i) => visit(item, partAt(other, i), depth + 1))
    if (!isObjectLiteral(value)) return value
    const unknown = Object.keys(value).filter((key) => names.has(nameOf(depth, key)) && partAt(other, key) === undefined)
    return mapFields(without(value, unknown), (part, key) => visit(part, partAt(other, key), depth + 1))
  }
  return visit(command, known, 0)
}
