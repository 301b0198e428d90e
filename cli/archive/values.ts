import { toJson } from '../../src/store/values/json.js'

/* Shortens payloads and rows for a line of `rxraft archive log`. */

const maxLength = 500
const contextLength = 60

export const showValue = (value: unknown): string => shorten(textOf(value), 0)

/** Long values are shown from just before their first difference, because their beginnings may be equal. */
export const showDifference = (before: unknown, after: unknown): string => {
  const texts = [textOf(before), textOf(after)] as const
  const start = texts.some(({ length }) => length > maxLength) ? Math.max(0, findDifference(...texts) - contextLength) : 0
  return texts.map((text) => shorten(text, start)).join(' → ')
}

const textOf = (value: unknown): string => (value === undefined ? '–' : toJson(value))

const findDifference = (one: string, other: string): number => {
  let at = 0
  while (at < one.length && one[at] === other[at]) at++
  return at
}

/** A cut may split a surrogate pair, whose remaining half is dropped. */
const shorten = (text: string, start: number): string => {
  const end = start + maxLength
  return (start > 0 ? '…' : '') + text.slice(start, end).replace(/\p{Surrogate}/gu, '') + (end < text.length ? '…' : '')
}
