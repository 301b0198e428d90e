import type * as t from 'io-ts'

/**
 * The first of io-ts's errors as a sentence: the path, the value and the expected type. It quotes numbers, but no
 * contents.
 */
export const explain = ([error]: t.Errors): string => {
  const { context, message, value } = error!
  // In a union, the key of a member is its number. The name says more.
  const names = context.map(({ key, type }) => (key === '' || /^\d+$/.test(key) ? type.name : key))
  const path = names.slice(1).join('/') || names[0]!
  return message === undefined ? `${path} is ${describe(value)}, not ${context.at(-1)!.type.name}` : `${path}: ${message}`
}

const describe = (value: unknown): string => {
  if (typeof value === 'string') return `a string of ${value.length} characters`
  if (Array.isArray(value)) return `a list of ${value.length}`
  if (typeof value === 'object' && value !== null) return 'an object'
  return typeof value === 'function' || typeof value === 'symbol' ? `a ${typeof value}` : String(value).slice(0, 40)
}
