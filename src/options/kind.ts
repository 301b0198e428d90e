/** The class of a value as JavaScript names it: `Map`, `Uint8Array`. It also knows values of another realm. */
export const classOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1)

/** True for an object of a literal, in any realm, and for one without a prototype. False for an instance of a class. */
export const hasPlainPrototype = (value: object): boolean =>
  Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null

/** True for a `Uint8Array`, and so for a `Buffer`. */
export const isBytes = (value: unknown): value is Uint8Array => value instanceof Uint8Array || classOf(value) === 'Uint8Array'

/** Says what kind of value this is, without its contents: `a string`, `a Promise`, `undefined`, `NaN`. */
export const kindOf = (value: unknown): string => {
  if (value === undefined || value === null || Number.isNaN(value)) return String(value)
  const name = typeof value === 'object' ? classOf(value) : typeof value
  return `${/^[AEIO]/i.test(name) ? 'an' : 'a'} ${name}`
}

/** True for an object, and for a function. */
export const canHaveMembers = (value: unknown): value is Readonly<Record<string, unknown>> =>
  (typeof value === 'object' && value !== null) || typeof value === 'function'

/** The value of an option, as its error shows it. */
export const shown = (value: unknown): string => {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function') return 'a function'
  if (Array.isArray(value)) return 'an array'
  return typeof value === 'object' && value !== null ? 'an object' : String(value)
}
