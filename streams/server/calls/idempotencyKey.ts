import { must } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { WaitOptions } from '../../base/abort.js'

/** The options of `propose` at a server with a `scanMachine`. A store's `dispatch` has them too. */
export interface KeyedOptions extends WaitOptions {
  readonly idempotencyKey?: string | undefined
  readonly fingerprint?: string | undefined
}

export const keyedNames = ['idempotencyKey', 'fingerprint', 'signal'] as const

export const withoutKeys = {
  advice: { idempotencyKey: 'only a store and a server with a scanMachine have keys, so let your state machine drop duplicates' },
}

const maxKeyLength = 255

const aKey = /* @__PURE__ */ must(
  `a string with a length of 1 to ${maxKeyLength}, or undefined`,
  (key) => typeof key === 'string' && key.length > 0 && key.length <= maxKeyLength,
)

const aFingerprint = /* @__PURE__ */ must('a string, such as the request', (text) => typeof text === 'string')

/** The key in the options of a call. Throws `InvalidOption`, also for the option `fingerprint`. */
export const idempotencyKeyIn = (options: KeyedOptions | undefined): string | undefined => {
  const key = options?.idempotencyKey
  if (key !== undefined) aKey('idempotencyKey', key)
  if (options?.fingerprint === undefined) return key
  aFingerprint('fingerprint', options.fingerprint)
  if (!('idempotencyKey' in options)) throw new InvalidOption('fingerprint', 'compares the calls with one key: give idempotencyKey too')
  return key
}
