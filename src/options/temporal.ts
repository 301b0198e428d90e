import { classOf, kindOf } from './kind.js'

/** Some builds of Node 26 and some browsers have no global `Temporal`, so its values are known by their tag. */
export const isTemporal = (value: unknown): value is { readonly toJSON: () => string } =>
  typeof value === 'object' && classOf(value).startsWith('Temporal.')

/** A `Duration` of 1,500 milliseconds has the same text as one of 1.5 seconds, but other values in these fields. */
const blurredFields = ['seconds', 'milliseconds', 'microseconds']

/** Each of two values of `Temporal` with the same text can stand for the other. Undefined for any other value. */
export const temporalText = (value: unknown): string | undefined =>
  isTemporal(value)
    ? [classOf(value), value.toJSON(), ...blurredFields.map((field): unknown => Reflect.get(value, field))].join()
    : undefined

/** True for two values of `Temporal` of which each can stand for the other, because neither can change. */
export const isSameTemporal = (a: unknown, b: unknown): boolean => isTemporal(a) && temporalText(a) === temporalText(b)

/** For a message that refuses a value of `Temporal`: what to write in its place. Empty for any other value. */
export const temporalAdvice = (value: unknown): string => {
  if (!isTemporal(value)) return ''
  const asNumber = 'epochMilliseconds' in value ? ['epochMilliseconds'] : 'total' in value ? ["total('milliseconds')"] : []
  // A number has no time zone, and a month has no length.
  const forms = classOf(value) === 'Temporal.Instant' ? asNumber : [...asNumber, 'toString()']
  return ` (write its ${forms.join(' or its ')})`
}

/** `kindOf`, with that advice. */
export const kindWithAdvice = (value: unknown): string => kindOf(value) + temporalAdvice(value)
