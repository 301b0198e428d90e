/** A part of a value that a store cannot replicate, and its path. */
export interface Flaw {
  readonly path: string
  readonly what: string
}

/** A deeper value may contain itself. JSON would never end. */
const maxDepth = 100

/**
 * The first part of `value` that is neither JSON nor a `Uint8Array`; null if there is none. A copy of such a part would
 * be another value, so a restored server would differ from the others.
 *
 * @param sound objects that are known to be plain
 */
export const flawOf = (value: unknown, path: string, sound: WeakSet<object> = new WeakSet(), depth = 0): Flaw | null => {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return null
  if (typeof value === 'number') return flawOfNumber(value, path)
  if (typeof value !== 'object') return { path, what: typeof value === 'undefined' ? 'undefined' : `a ${typeof value}` }
  if (isBytes(value) || sound.has(value)) return null
  if (depth === maxDepth) return { path, what: `nested deeper than ${maxDepth} levels, or contains itself` }
  return Array.isArray(value) ? flawOfArray(value, path, sound, depth) : flawOfObject(value, path, sound, depth)
}

/** True for a `Uint8Array`, also one of another window or process. */
export const isBytes = (value: unknown): value is Uint8Array => Object.prototype.toString.call(value) === '[object Uint8Array]'

const flawOfNumber = (value: number, path: string): Flaw | null =>
  Object.is(value, -0) ? { path, what: '-0' } : Number.isFinite(value) ? null : { path, what: String(value) }

const flawOfArray = (value: ReadonlyArray<unknown>, path: string, sound: WeakSet<object>, depth: number): Flaw | null => {
  for (let i = 0; i < value.length; i++) {
    const flaw = flawOf(value[i], `${path}[${i}]`, sound, depth + 1)
    if (flaw !== null) return flaw
  }
  return Object.keys(value).length === value.length ? null : { path, what: 'an array that has names' }
}

const flawOfObject = (value: object, path: string, sound: WeakSet<object>, depth: number): Flaw | null => {
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    const { constructor } = prototype
    return { path, what: `an object of the class ${constructor.name}` }
  }
  for (const key of Reflect.ownKeys(value)) {
    if (typeof key === 'symbol') return { path, what: 'an object with a symbol as a key' }
    if (key === '__proto__') return { path, what: 'an object with the key __proto__' }
    const flaw = flawOf((value as Readonly<Record<string, unknown>>)[key], `${path}.${key}`, sound, depth + 1)
    if (flaw !== null) return flaw
  }
  return null
}
