import { defaultLimits, type KvLimits } from '../../../../src/products/kv/limits.js'
import { type Check, optional, whole } from '../../../../src/options/checks.js'
import { checkNames, namesIn } from '../../../../src/options/names.js'

/**
 * Checks the option `limits`: limits of the store by name, each at least 0. A limit that is left out has its default.
 */
export const kvLimits: Check = (name, limits) => {
  checkNames(limits as KvLimits, namesIn(defaultLimits), { within: name })
  for (const limit of Object.keys(defaultLimits)) {
    optional(whole(0))(`${name}.${limit}`, (limits as Readonly<Record<string, unknown>>)[limit])
  }
}
