import type * as t from 'io-ts'
import { parseJson } from '../../src/escapedKeys.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { isStandardSchema, type StandardSchema, validated } from '../../src/options/standardSchema.js'
import { printIssues, shortened } from './ioTsIssues.js'
import { jsonOf } from './json.js'

/** A codec of io-ts, by its structure. */
export interface IoTsCodec<A> {
  readonly name: string
  /** The form of a value that is stored. */
  readonly encode: (value: A) => unknown
  /** The value in that form, or its faults. */
  readonly decode: (json: unknown) => { readonly _tag: 'Left' } | { readonly _tag: 'Right'; readonly right: A }
}

/** Values as JSON. Each function throws a `TypeError` that says what does not fit. */
export interface CheckedJson {
  readonly write: (value: unknown) => string
  /** It also refuses a time that `read` would give as a string, as `t.unknown` does. */
  readonly writeCommand: (value: unknown) => string
  readonly read: (text: string) => unknown
}

/**
 * A Standard Schema runs once, in `write`, and its output is written. A codec of io-ts encodes there, and decodes in
 * each `read`. Throws `InvalidOption` for anything else.
 */
export const checkedJson = (schema: StandardSchema | IoTsCodec<unknown>): CheckedJson => {
  if (isIoTs(schema)) {
    const read = (text: string): unknown => decodedBy(schema, parseJson(text))
    const restore = (text: string): unknown => encodedBy(schema, read(text))
    const writing =
      (refused: 'None' | 'Times') =>
      (value: unknown): string => {
        const text = jsonOf(encodedBy(schema, value), refused, restore)
        read(text) // `encode` checks nothing, and each reader would fail.
        return text
      }
    return { write: writing('None'), writeCommand: writing('Times'), read }
  }
  if (!isStandardSchema(schema)) throw new InvalidOption('schema', 'must be a Standard Schema (zod, valibot, arktype) or an io-ts codec')
  const write = (value: unknown): string => jsonOf(outputOf(schema, value), 'All')
  return { write, writeCommand: write, read: parseJson }
}

/** A schema of zod has `encode` and `decode` too, and one of arktype throws if they are read. */
const isIoTs = (value: unknown): value is IoTsCodec<unknown> => {
  if (isStandardSchema(value)) return false
  const { encode, decode } = (value ?? {}) as Partial<IoTsCodec<unknown>>
  return typeof encode === 'function' && typeof decode === 'function'
}

/** Throws a `TypeError` if the value does not fit. */
export const outputOf = (schema: StandardSchema, value: unknown): unknown => {
  const output = validated(schema, value, 'value')
  if (output._tag === 'Left') throw new TypeError(output.left)
  return output.right
}

/** Throws a `TypeError` if the JSON does not fit. */
export const decodedBy = (codec: IoTsCodec<unknown>, json: unknown): unknown => {
  const decoded = codec.decode(json)
  if (decoded._tag === 'Left') throw refusal(codec, errorsIn(decoded))
  return decoded.right
}

/** `encode` trusts its value, and may throw at a wrong one without naming a field. */
const encodedBy = (codec: IoTsCodec<unknown>, value: unknown): unknown => {
  try {
    return codec.encode(value)
  } catch (error) {
    // `decode` expects the stored form, so it also refuses fields that are right, such as a `Date`.
    const errors = errorsIn(codec.decode(value)).filter(
      ({ context }) => !context.some(({ type, actual }) => (type as Partial<t.Any>).is?.(actual) === true),
    )
    throw errors.length === 0 ? error : refusal(codec, errors)
  }
}

/** A codec that only has the structure of io-ts may have other errors, or none. */
const errorsIn = (decoded: object): t.Errors =>
  'left' in decoded && Array.isArray(decoded.left) ? (decoded.left as t.Errors).filter((error) => Array.isArray(error?.context)) : []

const refusal = ({ name }: IoTsCodec<unknown>, errors: t.Errors): TypeError =>
  new TypeError(shortened(`it is not a valid ${name}`) + (errors.length === 0 ? '' : `: ${printIssues(errors)}`))
