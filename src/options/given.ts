import { record } from './checks.js'
import { checkSpelling } from './misspelt.js'

/** The options without those that are `undefined`, which count as left out. */
export const given = <O extends object>(options: O): O =>
  Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as O

/** The options, with defaults for those that are left out. Throws `InvalidOption` for a misspelt one. */
export const withDefaults = <D extends object, O extends object>(defaults: D, options: O): D & O => {
  record('options', options)
  checkSpelling(options, Object.keys(defaults))
  return { ...defaults, ...given(options) }
}
