import { check, type Check } from './checks.js'
import { checkNames, type Exactly, type Names, namesIn, type Wording } from './names.js'

/** The options without those that are `undefined`, which count as left out. */
export const given = <O extends object>(options: O): O =>
  Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as O

/** The options, with defaults for those that are left out. */
export const withDefaults = <D extends object, O extends object>(defaults: D, options: O): D & O => ({ ...defaults, ...given(options) })

/**
 * The options as a plain object, which can be spread. It has the inherited ones too, or a guard that is a method of a
 * class would be lost. Throws `InvalidOption` for an unknown name.
 */
export const known = <O extends object, Name extends string>(options: O, names: Names<O, Name>, wording?: Wording): O => {
  checkNames<O, Name>(options, names, wording)
  const isGiven = (name: string): boolean => Object.hasOwn(options, name) || !(name in Object.prototype)
  return given(Object.fromEntries(names.filter(isGiven).map((name) => [name, Reflect.get(options, name)]))) as O
}

/** The options with their defaults. `checks` has every name. Throws `InvalidOption` for a wrong name or value. */
export const checked = <O extends object, D extends object, Name extends string>(
  options: O,
  defaults: D,
  checks: Readonly<Record<Name, Check>> & NoInfer<Exactly<O, Name>>,
  wording?: Wording,
): D & O => {
  const resolved = { ...defaults, ...known<O, Name>(options, namesIn<Record<Name, Check>>(checks) as Names<O, Name>, wording) }
  check<object>(resolved, checks)
  return resolved
}
