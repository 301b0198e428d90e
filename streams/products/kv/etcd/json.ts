/**
 * The JSON of Protocol Buffers, as etcd writes and reads it: numbers of 64 bits are texts, bytes are base64, a choice
 * has a name. Both functions work on the values of `JSON.parse`.
 */
export interface JsonForm<A> {
  readonly toJson: (value: A) => unknown
  /** Throws `BadJson` for a value of another type. */
  readonly fromJson: (json: unknown) => A
}

/** JSON that is no such message. */
export class BadJson extends Error {}

const bad = (type: string, json: unknown): never => {
  throw new BadJson(`proto: invalid value for ${type} field: ${JSON.stringify(json)}`)
}

const integerIn = (type: string, json: unknown): bigint =>
  (typeof json === 'string' && /^-?\d{1,20}$/u.test(json)) || Number.isInteger(json) ? BigInt(json as string | number) : bad(type, json)

const greatest = 2 ** 52

/** A signed number of 64 bits whose values are small. Beyond 2^52 it counts as that. */
export const wholeOf = (value: bigint | string): number => Math.max(-greatest, Math.min(Number(value), greatest))

const small: JsonForm<number> = { toJson: (value) => value, fromJson: (json) => Number(integerIn('uint32', json)) }

/** The forms of single values. */
export const inJson = {
  bytes: {
    toJson: (value) => Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64'),
    // Node reads both alphabets of base64.
    fromJson: (json) => (typeof json === 'string' && /^[\w+/-]*={0,2}$/u.test(json) ? Buffer.from(json, 'base64') : bad('bytes', json)),
  } as JsonForm<Uint8Array>,
  text: { toJson: (value) => value, fromJson: (json) => (typeof json === 'string' ? json : bad('string', json)) } as JsonForm<string>,
  flag: { toJson: (value) => value, fromJson: (json) => (typeof json === 'boolean' ? json : bad('bool', json)) } as JsonForm<boolean>,
  int64: { toJson: String, fromJson: (json) => integerIn('int64', json) } as JsonForm<bigint>,
  uint64: { toJson: String, fromJson: (json) => integerIn('uint64', json) } as JsonForm<bigint>,
  whole: { toJson: String, fromJson: (json) => wholeOf(integerIn('int64', json)) } as JsonForm<number>,
  small,
  /** As etcd does, it takes an unknown name for the first choice. */
  choice: (names: ReadonlyArray<string>): JsonForm<number> => ({
    toJson: (value) => names[value] ?? value,
    fromJson: (json) => (typeof json === 'string' ? Math.max(0, names.indexOf(json)) : small.fromJson(json)),
  }),
}

/** The fields of an object. */
export const fieldsIn = (json: unknown): Readonly<Record<string, unknown>> =>
  typeof json === 'object' && json !== null && !Array.isArray(json) ? (json as Readonly<Record<string, unknown>>) : bad('message', json)

/** The values of a list. */
export const listIn = (json: unknown): ReadonlyArray<unknown> => (Array.isArray(json) ? json : bad('repeated', json))

/** `rangeEnd` is `range_end` there. */
export const snakeCase = (name: string): string => name.replace(/[A-Z]/gu, (letter) => `_${letter.toLowerCase()}`)
const camelCase = (name: string): string => name.replace(/_([a-z])/gu, (_, letter: string) => letter.toUpperCase())

/** The value of a field, under either of its two names; null if there is none. */
export const fieldIn = (fields: Readonly<Record<string, unknown>>, name: string): unknown => fields[name] ?? fields[camelCase(name)] ?? null
