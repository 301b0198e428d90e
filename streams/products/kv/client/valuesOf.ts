import { map } from 'rxjs'
import { BrandedError } from '../../../../src/brandedError.js'
import { decodeUtf8Strictly } from '../../../../src/platform.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { having } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { isStandardSchema, type StandardSchema } from '../../../../src/options/standardSchema.js'
import { checkNames, without } from '../../../../src/options/names.js'
import { checkedJson, type IoTsCodec, outputOf } from '../../../wire/checkedJson.js'
import { rangeNames, type RangeOptions } from '../rangeOptions.js'
import { type CallOptions, type KvReadOptions, readNames } from './asking.js'
import type { Client } from './client.js'
import type { KvChanges, KvConflict, KvItem, KvPage, KvWritten } from './items.js'

/**
 * Turns values into the bytes that the store keeps, and back. `decode` throws if the bytes mean nothing to it.
 *
 * @example
 * const asDate: ValueCodec<Date> = {
 *   encode: (date) => date.toISOString(),
 *   decode: (bytes) => new Date(utf8.decode(bytes)),
 * }
 */
export interface ValueCodec<A, Input = A> {
  /** The text or the bytes of a value. */
  readonly encode: (value: Input) => string | Uint8Array
  /** The value of such bytes. */
  readonly decode: (bytes: Uint8Array) => A
}

/**
 * Values that are text. Bytes that are not UTF-8 are refused.
 *
 * @example
 * const greeting = await valuesOf(client, utf8).get('greeting') // { key: 'greeting', value: 'hello', … }
 */
export const utf8: ValueCodec<string> = {
  encode: (text) => text,
  decode: (bytes) => decodeUtf8Strictly(bytes),
}

/**
 * Values that are JSON, checked by a codec of io-ts. Servers of another release may have written them.
 *
 * @example
 * const users = valuesOf(namespace(client, 'users/'), json(t.type({ name: t.string, born: t.number })))
 * await users.put('ada', { name: 'Ada', born: 1815 })
 */
export function json<A>(codec: IoTsCodec<A> & { readonly '~standard'?: undefined }): ValueCodec<A>
/**
 * Values that are JSON, described by a Standard Schema (zod, valibot, arktype). It runs once, before a write, and its
 * output is stored. A read checks nothing, unless you give the schema `stored` for it.
 *
 * @example
 * import { z } from 'zod'
 *
 * const User = z.object({ name: z.string(), born: z.number() })
 * await valuesOf(namespace(client, 'users/'), json(User, User)).put('ada', { name: 'Ada', born: 1815 })
 */
export function json<Input, Output>(
  schema: StandardSchema<Input, Output>,
  stored?: StandardSchema<unknown, NoInfer<Output>>,
): ValueCodec<Output, Input>
export function json(schema: StandardSchema | IoTsCodec<unknown>, stored?: StandardSchema): ValueCodec<unknown> {
  const { write, read } = checkedJson(schema)
  if (stored !== undefined && !isStandardSchema(stored)) throw new InvalidOption('stored', 'must be a Standard Schema')
  const checked = (value: unknown): unknown => (stored === undefined ? value : outputOf(stored, value))
  return { encode: write, decode: (bytes) => checked(read(utf8.decode(bytes))) }
}

/**
 * The store has a value that the codec cannot read. Nothing else is wrong: read it without the codec, or delete it.
 *
 * @example
 * valuesOf(client, utf8).get('ada').catch((error) => error instanceof UnreadableValue && alarm(`repair ${error.key}`))
 */
export class UnreadableValue extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.UnreadableValue'
  override readonly name = 'UnreadableValue'
  constructor(
    readonly key: string,
    why: unknown,
  ) {
    super(`The value of ${JSON.stringify(key)} cannot be read (${why instanceof Error ? why.message : String(why)}): write it anew.`)
  }
}

/**
 * A client whose values have the type `A`. Its methods are those of `Client` with these names. They fail with
 * `UnreadableValue` if the store has other bytes.
 */
export interface Values<A, Input = A> {
  /** Writes a value. */
  put(
    key: string,
    value: Input,
    options?: CallOptions & {
      /** The id of a lease, whose end deletes the key. Default: no lease, also if the key had one. */
      readonly lease?: string
    },
  ): Promise<KvWritten>
  /** Reads a value, now or as it was at a revision. Null: there is no such key. */
  get(
    key: string,
    options?: KvReadOptions & {
      /** Reads the key as it was right after this revision. Default: the present one. */
      readonly revision?: number
    },
  ): Promise<KvItem<A> | null>
  /** Writes a value if the key still has this mod revision; 0: if there is no such key. */
  compareAndSet(
    key: string,
    value: Input,
    options: CallOptions & {
      /** The `modRevision` that the key must have. 0 means that the key must not exist. */
      readonly revision: number
    },
  ): Promise<({ readonly _tag: 'Written' } & KvWritten) | KvConflict<A>>
  /** Reads a page of the keys that begin with `prefix`. */
  range(prefix: string, options?: KvReadOptions & Omit<RangeOptions, 'keysOnly'>): Promise<KvPage<A>>
  /** Reads all keys that begin with `prefix`, page by page. */
  scan(prefix: string, options?: CallOptions): IterableObservable<KvItem<A>>
  /** Emits all changes of keys that begin with `prefix`. */
  watch(
    prefix: string,
    options?: CallOptions & {
      /** The first revision to emit, in the past or the future. Default: the next one. */
      readonly fromRevision?: number
    },
  ): IterableObservable<KvChanges<A>>
}

/**
 * Lets a client read and write values of one type. Give keys with other values another
 * `namespace`.
 *
 * @example
 * const texts = valuesOf(client, utf8)
 * texts.watch('greeting').subscribe(({ events }) => console.log(events))
 */
export const valuesOf = <A, Input = A>(client: Client, codec: ValueCodec<A, Input>): Values<A, Input> => {
  if (isStandardSchema(codec)) throw new InvalidOption('codec', 'is a schema: write json(schema)')
  having('encode', 'decode')('codec', codec)
  const { encode, decode } = codec
  const itemIn = (item: KvItem): KvItem<A> => {
    try {
      return { ...item, value: decode(item.value) }
    } catch (error) {
      throw new UnreadableValue(item.key, error)
    }
  }
  return {
    put: async (key, value, options) => client.put(key, encode(value), options),
    get: async (key, options) => {
      const item = await client.get(key, options)
      return item && itemIn(item)
    },
    compareAndSet: async (key, value, options) => {
      const answer = await client.compareAndSet(key, encode(value), options)
      return answer._tag === 'Written' ? answer : { _tag: 'Conflict', item: answer.item && itemIn(answer.item) }
    },
    range: async (prefix, options = {}) => {
      checkNames(options, [...readNames, ...without(rangeNames, ['keysOnly'])], withoutValues)
      const page = await client.range(prefix, options)
      return { ...page, items: page.items.map(itemIn) }
    },
    scan: (prefix, options) => new IterableObservable(client.scan(prefix, options).pipe(map(itemIn))),
    watch: (prefix, options) =>
      new IterableObservable(
        client.watch(prefix, options).pipe(
          map(({ revision, events }) => ({
            revision,
            events: events.map((event) => (event._tag === 'Put' ? { _tag: 'Put' as const, item: itemIn(event.item) } : event)),
          })),
        ),
      ),
  }
}

const withoutValues = { advice: { keysOnly: 'it leaves no value to decode, so call `range` of the client' } }
