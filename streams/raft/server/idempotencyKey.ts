import { must } from '../../../src/options/checks.js'
import { findMisspelling } from '../../../src/options/misspelt.js'
import { warn } from '../../base/warn.js'

const maxKeyLength = 255

const aKey = /* @__PURE__ */ must(
  `a string with a length of 1 to ${maxKeyLength}, or undefined`,
  (key) => typeof key === 'string' && key.length > 0 && key.length <= maxKeyLength,
)

const maxWarnings = 16
const warned = new Set<string>()

/** These mistakes only warn, because a released program may pass such a field. */
const warnOnce = (message: string): void => {
  if (warned.has(message) || warned.size >= maxWarnings) return
  warned.add(message)
  warn(message)
}

const givenKey = (options: object | undefined): unknown => {
  if (typeof options !== 'object') return undefined
  const mistake = findMisspelling(options, ['idempotencyKey'])
  if (mistake !== null) warnOnce(`${mistake.message} Without that option, a repeated call applies again.`)
  return Reflect.get(options, 'idempotencyKey')
}

/** The key in the options of a call. Throws `InvalidOption`. */
export const idempotencyKeyIn = (options: object | undefined): string | undefined => {
  const key = givenKey(options)
  if (key !== undefined) aKey('idempotencyKey', key)
  return key as string | undefined
}

const advice = {
  propose: 'Only a server with a scanMachine has it, so let your state machine drop duplicates.',
  dispatch: 'Let the reducer remember the key, as in docs/production.md.',
}

/** For a method without keys. */
export const warnOfIgnoredKey = (method: keyof typeof advice, options: object | undefined): void => {
  if (givenKey(options) !== undefined)
    warnOnce(`${method} ignores the option idempotencyKey, so a repeated call applies again. ${advice[method]}`)
}
