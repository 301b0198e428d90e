import { classOf, kindOf } from '../../src/options/kind.js'
import { isTemporal, kindWithAdvice } from '../../src/options/temporal.js'

/** The values with `toJSON` that count as lost, because they would come back with another type. */
type Refused = 'None' | 'Times' | 'All'

/**
 * The JSON of a value. Throws a `TypeError` if it has none, or if a part of its contents would be lost. A `Date` or a
 * value of `Temporal` is not lost if `restore` makes one of its text again.
 */
export const jsonOf = (value: unknown, refused: Refused = 'None', restore?: (text: string) => unknown): string => {
  const text = JSON.stringify(value) as string | undefined
  if (text === undefined) throw new TypeError(`${String(value)} has no JSON: propose a value that has.`)
  const walk: Walk = { refused, hasMinusZero: false, hasLostTime: false }
  let loss = jsonLossIn(value, walk)
  if (walk.hasLostTime && restore !== undefined) loss = jsonLossIn(value, walk, restore(text))
  if (loss !== null) {
    const advice = loss.endsWith(isDate) ? 'send its getTime() or its toISOString()' : 'convert it, or use a codec of your own'
    throw new TypeError(`value${loss}, which JSON does not give back: ${advice}.`)
  }
  return walk.hasMinusZero ? withMinusZero(value, text) : text
}

const isDate = ' is a Date'

interface Walk {
  readonly refused: Refused
  hasMinusZero: boolean
  hasLostTime: boolean
}

/**
 * `JSON.parse` reads `-0`, but `JSON.stringify` writes `0`. A mark that is nowhere in the text stands for it meanwhile.
 */
const withMinusZero = (value: unknown, text: string): string => {
  let mark = '~'
  while (text.includes(mark)) mark += mark
  return JSON.stringify(value, (_, part: unknown) => (Object.is(part, -0) ? mark : part)).replaceAll(`"${mark}"`, '-0')
}

/**
 * The first part of a value whose contents JSON loses, such as `.price is NaN`; null if there is none. A value with
 * `toJSON` counts as what that returns. The value must have no cycle.
 */
const jsonLossIn = (given: unknown, walk: Walk, restored?: unknown): string | null => {
  const isConverted = hasToJson(given)
  if (isConverted && walk.refused === 'All') return isTemporal(given) ? ` is ${kindWithAdvice(given)}` : ` is ${kindOf(given)} with toJSON`
  if (isConverted && walk.refused === 'Times' && isTime(given) && !isTime(restored)) {
    walk.hasLostTime = true
    return ` is ${kindWithAdvice(given)}`
  }
  const value = isConverted ? given.toJSON() : given
  // JSON calls no second `toJSON`.
  if (isConverted && walk.refused === 'Times' && isTime(value)) return ` is ${kindWithAdvice(value)}`
  if (Object.is(value, -0)) walk.hasMinusZero = true
  if (typeof value === 'number') return Number.isFinite(value) ? null : ` is ${value}`
  if (value === null) return classOf(given) === 'Date' ? ' is an invalid Date' : null
  if (typeof value !== 'object') return isLeftOut(value) ? ` is ${kindOf(value)}` : null
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      const loss = jsonLossIn(value[i], walk, (restored as Parts)?.[i])
      if (loss !== null) return `[${i}]${loss}`
    }
    return null
  }
  if (ArrayBuffer.isView(value) || opaque.test(classOf(value))) return ` is ${kindOf(value)}`
  for (const [name, field] of Object.entries(value)) {
    const loss = isLeftOut(field) ? null : jsonLossIn(field, walk, (restored as Parts)?.[name])
    if (loss !== null) return `.${name}${loss}`
  }
  return null
}

type Parts = Readonly<Record<string, unknown>> | undefined

const isTime = (value: unknown): boolean => classOf(value) === 'Date' || isTemporal(value)

/** Classes whose contents are no fields. JSON makes `{}` of them. */
const opaque = /^(Weak\w+|Map|Set|RegExp|Error|Promise|Blob|File|URLSearchParams|Headers|FormData|\w*ArrayBuffer|.*(Iterator|Generator))$/

/** JSON leaves such a field out. In an array it writes `null`. */
const isLeftOut = (value: unknown): boolean => value === undefined || typeof value === 'function' || typeof value === 'symbol'

const hasToJson = (value: unknown): value is { readonly toJSON: () => unknown } =>
  typeof value === 'object' && value !== null && 'toJSON' in value && typeof value.toJSON === 'function'
