import { isRecord } from './state.js'
import { internals, isTable } from './tableInternals.js'

/** The row, item or field with this key. Undefined if there is none. */
export const childOf = (parent: unknown, key: string): unknown => {
  if (isTable(parent)) return parent[internals].rowAt(key)
  const hasKeys = Array.isArray(parent) || isRecord(parent)
  return hasKeys && Object.hasOwn(parent, key) ? Reflect.get(parent, key) : undefined
}
