import { InvalidOption } from '../../../src/options/invalidOption.js'
import { isStandardSchema, type StandardSchema, validated } from '../../../src/options/standardSchema.js'
import { jsonOf } from './json.js'

/** A codec of io-ts, by its structure. */
export interface IoTsCodec<A> {
  readonly name: string
  /** The form of a value that is stored. */
  readonly encode: (value: A) => unknown
  /** The value in that form, or its faults. */
  readonly decode: (json: unknown) => { readonly _tag: 'Left' } | { readonly _tag: 'Right'; readonly right: A }
}

/** Values as JSON. Both functions throw a `TypeError` that says what does not fit. */
export interface CheckedJson {
  readonly write: (value: unknown) => string
  readonly read: (text: string) => unknown
}

/**
 * A Standard Schema runs once, in `write`, and its output is written. A codec of io-ts encodes there, and decodes in
 * each `read`. Throws `InvalidOption` for anything else.
 */
export const checkedJson = (schema: StandardSchema | IoTsCodec<unknown>): CheckedJson => {
  if (isIoTs(schema)) {
    const read = (text: string): unknown => decodedBy(schema, JSON.parse(text))
    const write = (value: unknown): string => {
      const text = jsonOf(schema.encode(value))
      read(text) // `encode` checks nothing, and each reader would fail.
      return text
    }
    return { write, read }
  }
  if (!isStandardSchema(schema)) throw new InvalidOption('schema', 'must be a Standard Schema (zod, valibot, arktype) or an io-ts codec')
  return { write: (value) => jsonOf(outputOf(schema, value), true), read: (text) => JSON.parse(text) as unknown }
}

/** A schema of zod has `encode` and `decode` too. */
const isIoTs = (value: unknown): value is IoTsCodec<unknown> => {
  const { encode, decode } = (value ?? {}) as Partial<IoTsCodec<unknown>>
  return !isStandardSchema(value) && typeof encode === 'function' && typeof decode === 'function'
}

/** Throws a `TypeError` if the value does not fit. */
export const outputOf = (schema: StandardSchema, value: unknown): unknown => {
  const output = validated(schema, value, 'value')
  if (output._tag === 'Left') throw new TypeError(output.left)
  return output.right
}

const decodedBy = (codec: IoTsCodec<unknown>, json: unknown): unknown => {
  const decoded = codec.decode(json)
  if (decoded._tag === 'Left') throw new TypeError(`it is not a valid ${codec.name}`)
  return decoded.right
}
