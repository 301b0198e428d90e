import { isStandardSchema, validated } from '../options/standardSchema.js'
import type { State } from '../store/values/state.js'
import { isObjectLiteral, partAt } from '../store/values/records.js'
import { definitionOf } from './layout.js'
import { mapFields, mapItems, mapPairs, missingIn, without } from '../store/values/pairs.js'

/**
 * Stored JSON without the fields that a Standard Schema strips. Such a schema runs only in `encode`, so that a server
 * answers reads even if it refuses a value of a later release. The objects and collections of zod say which fields they
 * know. Any other schema shows that only by its output, so a part that it refuses stays as it is.
 */
export const concealed = (schema: unknown, value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || !isStandardSchema(schema)) return value
  const { type, element, valueType, shape, catchall, innerType } = definitionOf(schema) ?? ({} as State)
  if (innerType !== undefined) return concealed(innerType, value)
  if (type === 'array' && Array.isArray(value)) return mapItems(value, (item) => concealed(element, item))
  if (type === 'record' && isObjectLiteral(value)) return mapFields(value, (row) => concealed(valueType, row))
  if (type === 'object' && isObjectLiteral(value)) {
    const isLoose = catchall !== undefined && definitionOf(catchall)?.type !== 'never'
    const known = isLoose ? value : without(value, missingIn(shape, value))
    return mapFields(known, (part, key) => concealed(partAt(shape, key) ?? catchall, part))
  }
  const output = validated(schema, value, 'state')
  return output._tag === 'Left' ? value : mapPairs(value, output.right, (own, other) => without(own, missingIn(other, own)))
}
