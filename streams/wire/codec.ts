import { parseJson } from '../../src/escapedKeys.js'
import { isBytes, kindOf } from '../../src/options/kind.js'
import type { StandardSchema } from '../../src/options/standardSchema.js'
import { type CheckedJson, checkedJson, type IoTsCodec } from './checkedJson.js'
import { jsonOf } from './json.js'
import { decodeUtf8, encodeUtf8 } from '../../src/platform.js'

/**
 * Turns commands into bytes and back. Every server of a cluster must use the same codec. `decode` gets what the
 * `encode` of any server made, perhaps years ago. `Input` differs from `C` if `encode` also converts, as a schema does.
 *
 * @example
 * const numbers: Codec<number> = {
 *   encode: (n) => new TextEncoder().encode(String(n)),
 *   decode: (text) => Number(new TextDecoder().decode(text)),
 * }
 */
export interface Codec<C, Input = C> {
  /** The bytes of a command. If it throws, `propose` throws, and nothing is proposed. */
  readonly encode: (command: Input) => Uint8Array
  /** The command in these bytes. They are a plain `Uint8Array`, never a `Buffer`, and must not be changed. */
  readonly decode: (bytes: Uint8Array) => C
}

/**
 * Bytes, unchanged. The default codec.
 *
 * @example
 * createRaft({ id: 'n1', network, storage, codec: bytes }).propose(Uint8Array.of(1, 2, 3))
 */
export const bytes: Codec<Uint8Array> = { encode: (command) => command, decode: (command) => command }

/**
 * Text as UTF-8. Anything else is a `TypeError`, and so is text with half a surrogate pair, which UTF-8 cannot hold.
 *
 * @example
 * createRaft({ id: 'n1', network, storage, codec: utf8 }).propose('hello')
 */
export const utf8: Codec<string> = {
  encode: (text: unknown) => {
    if (typeof text !== 'string') throw new TypeError(`The codec utf8 takes a string, not ${kindOf(text)}: use the codec json().`)
    if (!text.isWellFormed()) throw new TypeError('The text has half a surrogate pair: use toWellFormed(), or the codec json().')
    return encodeUtf8(text)
  },
  decode: (command) => decodeUtf8(command),
}

/**
 * Any JSON value. A value whose contents JSON would lose is a `TypeError`: `NaN`, a `Map`, a `Set`, a `Uint8Array`,
 * `undefined` in an array. A value with `toJSON` arrives as what that returns, but `propose` refuses a `Date` and
 * each value of `Temporal`. Methods and fields that are `undefined` are left out. The type of what is decoded is not
 * checked.
 *
 * @example
 * createRaft({ id: 'n1', network, storage, codec: json<{ add: number }>() })
 */
export function json<C>(): Codec<C>
/**
 * JSON that a Standard Schema (zod, valibot, arktype) describes. The schema runs in `propose`, which throws a
 * `TypeError` if the value does not fit. Its output is replicated, so defaults and transforms may use the clock. That
 * output must be plain JSON: a `Date` is a `TypeError`.
 *
 * @example
 * import { z } from 'zod'
 *
 * const codec = json(z.object({ add: z.number(), at: z.number().default(() => Date.now()) }))
 * createRaft({ id: 'n1', network, storage, codec }).propose({ add: 1 }) // apply$ has { add, at }
 */
export function json<Input, Output>(schema: StandardSchema<Input, Output>): Codec<Output, Input>
/**
 * JSON that a codec of io-ts describes. It checks in `propose`, and decodes at each server.
 *
 * @example
 * createRaft({ id: 'n1', network, storage, codec: json(t.type({ add: t.number })) })
 */
// eslint-disable-next-line @typescript-eslint/unified-signatures -- a Standard Schema must be tried before this one
export function json<C>(codec: IoTsCodec<C>): Codec<C>
export function json(schema?: StandardSchema | IoTsCodec<unknown>): Codec<unknown> {
  const { write, writeCommand, read } = schema === undefined ? plainJson : checkedJson(schema)
  const codec: Codec<unknown> = { encode: (value) => encodeUtf8(write(value)), decode: (command) => read(decodeUtf8(command)) }
  schemas.set(codec, schema ?? null)
  forCommands.set(codec.encode, { encode: (command) => encodeUtf8(writeCommand(command)) })
  return codec
}

const plainJson: CheckedJson = { write: jsonOf, writeCommand: (value) => jsonOf(value, 'Times'), read: parseJson }

const schemas = /* @__PURE__ */ new WeakMap<object, unknown>()

/** The schema of a codec that `json` has made, or null if it has none. A copy may do more, so it gives undefined. */
export const schemaOf = (codec: object): unknown => schemas.get(codec)

/** What `propose` uses in place of each `encode` that `json` has made. */
const forCommands = /* @__PURE__ */ new WeakMap<object, Pick<Codec<unknown>, 'encode'>>()

/**
 * `commandBytes` for `propose`. A `Date` or an `Instant` would reach the reducer as a string, whose comparison with a
 * number is always false. `json()` itself takes one, because programs also encode their snapshots with it.
 */
export const proposedBytes = <C>(codec: Codec<C>, command: C): Uint8Array =>
  commandBytes<C>(forCommands.get(codec.encode) ?? codec, command)

/**
 * The bytes of a command, for the log. They are a copy: the caller may use its own again, and the leader decodes the
 * same plain `Uint8Array` as its followers. Throws a `TypeError` if the codec gives no bytes.
 */
export const commandBytes = <C>(codec: Pick<Codec<C>, 'encode'>, command: C): Uint8Array => {
  const encoded: unknown = codec.encode(command)
  if (isBytes(encoded)) return new Uint8Array(encoded)
  throw new TypeError(
    Object.is(codec, bytes)
      ? `A command must be a Uint8Array, not ${kindOf(encoded)}: for other commands set the option codec, such as utf8 or json().`
      : `The codec's encode must return a Uint8Array, not ${kindOf(encoded)}. For a schema of io-ts or zod, use json(schema).`,
  )
}
