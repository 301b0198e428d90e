import { must } from '../../../src/options/checks.js'
import { findMisspelling } from '../../../src/options/misspelt.js'
import { once } from '../../base/once.js'
import { warn } from '../../base/warn.js'

const maxKeyLength = 255

const aKey = /* @__PURE__ */ must(
  `a string of 1 to ${maxKeyLength} characters, or undefined`,
  (key) => typeof key === 'string' && key.length > 0 && key.length <= maxKeyLength,
)

const warnOfMisspeltKey = /* @__PURE__ */ once(warn)

const givenKey = (options: object | undefined): unknown => {
  if (typeof options !== 'object') return undefined
  const mistake = findMisspelling(options, ['idempotencyKey'])
  if (mistake !== null) warnOfMisspeltKey(mistake.message)
  return Reflect.get(options, 'idempotencyKey')
}

/** The key in the options of a call. Throws `InvalidOption`. */
export const idempotencyKeyIn = (options: object | undefined): string | undefined => {
  const key = givenKey(options)
  if (key !== undefined) aKey('idempotencyKey', key)
  return key as string | undefined
}

/** Makes the check for a method that has no keys. It only warns, because released programs may pass such a field. */
export const warningOfIgnoredKey = (method: string, advice: string): ((options: object | undefined) => void) => {
  const warnOnce = once(() => warn(`${method} ignores the option idempotencyKey, so a repeated call applies again. ${advice}`))
  return (options) => {
    if (givenKey(options) !== undefined) warnOnce()
  }
}
