/** The options without those that are `undefined`, which count as left out. */
export const given = <O extends object>(options: O): O =>
  Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as O

/** The options, with defaults for those that are left out. */
export const withDefaults = <D extends object, O extends object>(defaults: D, options: O): D & O => ({ ...defaults, ...given(options) })
