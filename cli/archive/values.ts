import { toJson } from '../../src/values/json.js'

/* Shortens payloads and rows for a line of `rxraft archive log`, and for the dashboard. */

const maxLength = 500
const contextLength = 60

export const showValue = (value: unknown): string => shorten(textOf(value))

/** Long values are shown from just before their first difference, because their beginnings may be equal. */
export const showBoth = (before: unknown, after: unknown): readonly [before: string, after: string] => {
  const texts = [textOf(before), textOf(after)] as const
  const start = texts.some(({ length }) => length > maxLength) ? Math.max(0, findDifference(...texts) - contextLength) : 0
  return [shorten(texts[0], start), shorten(texts[1], start)]
}

export const showDifference = (before: unknown, after: unknown): string => showBoth(before, after).join(' → ')

const textOf = (value: unknown): string => (value === undefined ? '–' : toJson(value))

const findDifference = (one: string, other: string): number => {
  let at = 0
  while (at < one.length && one[at] === other[at]) at++
  return one === other ? 0 : at
}

/** A cut may split a surrogate pair, whose remaining half is dropped. */
export const shorten = (text: string, start = 0): string => {
  const end = start + maxLength
  return (start > 0 ? '…' : '') + text.slice(start, end).replace(/\p{Surrogate}/gu, '') + (end < text.length ? '…' : '')
}
