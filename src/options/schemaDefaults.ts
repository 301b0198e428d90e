import { withFilledFields } from '../pairs.js'
import { unlessThrown } from '../thrown.js'
import { outputIfValid, type StandardSchema } from './standardSchema.js'

/*
 * A leader gets the output of another server's schema, which may be older than its own. So it runs its schema on that
 * output, and takes only the defaults from the result. A second transform would turn 5 euros into 50,000 cents, and may
 * also make up fields. No library says which fields are defaults, so further runs find that out.
 */

/**
 * True if a second run of the schema adds a field to its own output, as after it has turned an empty text into an
 * absent one. No leader can tell that from a missing default, so the sender tells it to fill nothing in.
 */
export const fillsOwnOutput = (schema: StandardSchema, output: unknown): boolean =>
  typeof output === 'object' && withFilledFields(output, outputIfValid(schema, output)) !== output

/** Each name costs a run of the schema. Further ones are not filled in. */
const maxNames = 64

/** No field accepts it as it is, and JSON leaves it out. */
const probe = Symbol()

/** `value` with the defaults that it lacks. `output` is what the schema has made of it. */
export const withSchemaDefaults = (schema: StandardSchema, value: unknown, output: unknown): unknown => {
  const names = new Set<string>()
  const filled = withFilledFields(value, output, (part, name) => (names.add(name), part))
  if (names.size === 0) return value
  // A default that is given changes no keys. If they change, the schema renames keys or moves rows.
  const again = outputIfValid(schema, filled)
  if (again === undefined || withFilledFields(output, again) !== output) return value
  // A default belongs to a field of the input, so the schema notices another value there. A transform does not.
  const isInput = (probed: string): boolean => {
    const given = withFilledFields(value, output, (part, name) => (name === probed ? probe : part))
    return textOf(outputIfValid(schema, given)) !== textOf(again)
  }
  const defaults = new Set(names.values().take(maxNames).filter(isInput))
  return withFilledFields(value, output, (part, name) => (defaults.has(name) ? part : undefined))
}

const textOf = (value: unknown): string | undefined => unlessThrown(() => JSON.stringify(value))
