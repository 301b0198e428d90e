import { isStandardSchema, outputIfValid, type StandardSchema } from '../options/standardSchema.js'
import { mapFields, mapItems, mapPairs, missingIn, withFilledFields, without } from '../pairs.js'
import { isBytes } from '../values/plain.js'
import { isObjectLiteral, partAt } from '../records.js'
import type { State } from '../values/state.js'
import type { Code } from './code.js'
import { jsonIn } from './fields.js'
import { freezeState } from './freezing.js'
import { definitionOf } from './layout.js'

/*
 * Other code may have stored the state. Readers get it in the shape of this server's schema: without the fields that
 * the schema strips, and with its defaults. A default counts only if two runs agree on it. Otherwise each server would
 * invent an id of its own, until a leader with this schema stores one.
 */

/** `Code.forReaders` for a Standard Schema, a codec of io-ts, or none. */
export const readerOf = <S>(schema: unknown, compare: Code['compare']): Code<S>['forReaders'] => {
  /** `first` without the fields that the schema has added to `stored`, and on which another run disagrees. */
  const agreed: Agreed = (stored, first, runAgain) => {
    if (withFilledFields(stored, first) === stored) return first
    const withoutInvented = (own: unknown, given: unknown, second: unknown): unknown => {
      if (Array.isArray(own)) return mapItems(own, (item, i) => withoutInvented(item, partAt(given, i), partAt(second, i)))
      if (!isObjectLiteral(own) || !isObjectLiteral(given)) return own
      const invented = missingIn(given, own).filter((key) => compare(own[key], partAt(second, key)) === 'different')
      return mapFields(without(own, invented), (part, key) => withoutInvented(part, partAt(given, key), partAt(second, key)))
    }
    return withoutInvented(first, stored, runAgain())
  }
  if (schema === null || schema === undefined) return (decode) => decode()
  const shape = shaperWith(agreed)
  return (decode, stored) => {
    const json = isBytes(stored) && !isStandardSchema(schema) ? jsonIn(stored) : undefined
    const state = decode(json)
    const read = isStandardSchema(schema) ? shape(schema, state) : agreed(json ?? stored, state, decode)
    return freezeState(read as S, state)
  }
}

type Agreed = (stored: unknown, first: unknown, runAgain: () => unknown) => unknown

/**
 * A Standard Schema runs only in `encode`, so that a server answers reads even if it refuses a value of a later
 * release. The objects and collections of zod say which fields they know. Any other schema shows that only by its
 * output, so a part that it refuses stays as it is.
 */
const shaperWith = (agreed: Agreed): ((schema: unknown, value: unknown) => unknown) => {
  const defaults = new WeakMap<object, State>()

  /** The constant defaults of an object of zod. */
  const defaultsOf = (fields: Readonly<Record<string, StandardSchema>>): State => {
    const run = (): State => Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, outputIfValid(field, undefined)]))
    if (!defaults.has(fields)) defaults.set(fields, freezeState(agreed({}, run(), run) as State))
    return defaults.get(fields)!
  }

  const shape = (schema: unknown, value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || !isStandardSchema(schema)) return value
    const { type, element, valueType, shape: fields, catchall, innerType } = definitionOf(schema) ?? ({} as State)
    if (innerType !== undefined) return shape(innerType, value)
    if (type === 'array' && Array.isArray(value)) return mapItems(value, (item) => shape(element, item))
    if (type === 'record' && isObjectLiteral(value)) return mapFields(value, (row) => shape(valueType, row))
    if (type === 'object' && isObjectLiteral(value)) {
      const isLoose = catchall !== undefined && definitionOf(catchall)?.type !== 'never'
      const known = isLoose ? value : without(value, missingIn(fields, value))
      const shaped = mapFields(known, (part, key) => shape(partAt(fields, key) ?? catchall, part))
      if (missingIn(shaped, fields as State).length === 0) return shaped
      return withFilledFields(shaped, without(defaultsOf(fields as Record<string, StandardSchema>), Object.keys(shaped)))
    }
    const output = outputIfValid(schema, value)
    const known = mapPairs(value, output, (own, other) => without(own, missingIn(other, own)))
    return withFilledFields(
      known,
      agreed(value, output, () => outputIfValid(schema, value)),
    )
  }
  return shape
}
