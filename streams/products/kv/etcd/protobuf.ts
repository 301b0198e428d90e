import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { fieldIn, fieldsIn, inJson, type JsonForm, listIn, snakeCase, wholeOf } from './json.js'

/**
 * Protocol Buffers (proto3), as far as etcd's API needs them. A message is declared once. Its type and both its
 * codecs follow from that, in bytes and in JSON:
 *
 *   const lease = message({ id: field(1, int64), keys: repeated(5, bytes) })
 *   type Lease = MessageOf<typeof lease> // { id: bigint, keys: ReadonlyArray<Uint8Array> }
 */
export interface Field<A> extends JsonForm<A> {
  readonly number: number
  /** The name in JSON. Default: that in the message, in snake case. */
  readonly name?: string | undefined
  /** The value of a field that was not sent. */
  readonly absent: A
  /** Writes nothing for a value that is as good as absent. */
  readonly write: (writer: BinaryWriter, value: A) => void
  /** `before`: what earlier parts of the same field gave. */
  readonly read: (reader: BinaryReader, wireType: WireType, before: A) => A
}

/** How one value is written. `isAbsent` is true for the value that proto3 leaves out. */
interface Scalar<A> extends JsonForm<A> {
  readonly wireType: WireType
  readonly absent: A
  readonly isAbsent: (value: A) => boolean
  readonly write: (writer: BinaryWriter, value: A) => unknown
  readonly read: (reader: BinaryReader) => A
}

const scalar = <A>(
  wireType: WireType,
  absent: A,
  write: (writer: BinaryWriter, value: A) => unknown,
  read: (reader: BinaryReader) => A,
  json: JsonForm<A>,
): Scalar<A> => ({
  ...json,
  wireType,
  absent,
  isAbsent: (value) => value === absent,
  write,
  read,
})

const noBytes: Uint8Array = new Uint8Array(0)
const { Varint, LengthDelimited } = WireType

/** Bytes; none if absent. */
export const bytes: Scalar<Uint8Array> = {
  ...scalar(
    LengthDelimited,
    noBytes,
    (writer, value) => writer.bytes(value),
    (reader) => reader.bytes(),
    inJson.bytes,
  ),
  isAbsent: (value) => value.length === 0,
}
export const text = scalar(
  LengthDelimited,
  '',
  (writer, value) => writer.string(value),
  (reader) => reader.string(),
  inJson.text,
)
export const flag = scalar(
  Varint,
  false,
  (writer, value) => writer.bool(value),
  (reader) => reader.bool(),
  inJson.flag,
)
/** A signed number of 64 bits whose values are small: a revision, a limit, a time. Beyond 2^52 it is read as that. */
export const whole = scalar(
  Varint,
  0,
  (writer, value) => writer.int64(BigInt(value)),
  (reader) => wholeOf(reader.int64()),
  inJson.whole,
)
/** A signed number of 64 bits, such as the id of a lease. */
export const int64 = scalar(
  Varint,
  0n,
  (writer, value) => writer.int64(value),
  (reader) => BigInt(reader.int64()),
  inJson.int64,
)
/** An unsigned number of 64 bits, such as the id of a member. */
export const uint64 = scalar(
  Varint,
  0n,
  (writer, value) => writer.uint64(value),
  (reader) => BigInt(reader.uint64()),
  inJson.uint64,
)
/** An unsigned number of 32 bits. */
export const uint32 = scalar(
  Varint,
  0,
  (writer, value) => writer.uint32(value),
  (reader) => reader.uint32(),
  inJson.small,
)

/** One of several choices (`enum`), by its number. The names are those in JSON. */
export const choice = (...names: ReadonlyArray<string>): Scalar<number> => ({ ...uint32, ...inJson.choice(names) })

export const field = <A>(
  number: number,
  { wireType, absent, isAbsent, write, read, toJson, fromJson }: Scalar<A>,
  name?: string,
): Field<A> => ({
  number,
  name,
  toJson: (value) => (isAbsent(value) ? undefined : toJson(value)),
  fromJson,
  absent,
  write: (writer, value) => {
    if (!isAbsent(value)) write(writer.tag(number, wireType), value)
  },
  read,
})

/** A field that distinguishes a value that was not sent from the absent value, as in a `oneof`. */
export const optional = <A>(
  number: number,
  { wireType, write, read, toJson, fromJson }: Scalar<A>,
  name?: string,
): Field<A | undefined> => ({
  number,
  name,
  toJson: (value) => (value === undefined ? undefined : toJson(value)),
  fromJson,
  absent: undefined,
  write: (writer, value) => {
    if (value !== undefined) write(writer.tag(number, wireType), value)
  },
  read,
})

/** Any number of values. Numbers may also come packed in one piece. */
export const repeated = <A>(
  number: number,
  { wireType, write, read, toJson, fromJson }: Scalar<A>,
  name?: string,
): Field<ReadonlyArray<A>> => ({
  number,
  name,
  toJson: (values) => (values.length === 0 ? undefined : values.map(toJson)),
  fromJson: (json) => listIn(json).map(fromJson),
  absent: [],
  write: (writer, values) => {
    for (const value of values) write(writer.tag(number, wireType), value)
  },
  read: (reader, sentAs, before) => {
    // The list belongs to the message that is being read, so it may grow in place.
    const values = before.length === 0 ? [] : (before as A[])
    if (sentAs === wireType) values.push(read(reader))
    else for (const end = reader.uint32() + reader.pos; reader.pos < end;) values.push(read(reader))
    return values
  },
})

/** A field with any type of values. */
interface AnyField extends Pick<Field<unknown>, 'number' | 'name' | 'absent' | 'fromJson'> {
  readonly toJson: (value: never) => unknown
  readonly write: (writer: BinaryWriter, value: never) => void
  readonly read: (reader: BinaryReader, wireType: WireType, before: never) => unknown
}

type Fields = Readonly<Record<string, AnyField>>
type Values<F extends Fields> = { readonly [Name in keyof F]: F[Name] extends Field<infer A> ? A : never }

/** The codec of a message. */
export interface Message<A> extends Scalar<A> {
  readonly encode: (value: A) => Uint8Array
  /** Throws for bytes that are no such message. */
  readonly decode: (bytes: Uint8Array) => A
}

export type MessageOf<M> = M extends Message<infer A> ? A : never

/** The codec of a message whose fields are written and read by these functions. */
const codec = <A>(
  absent: A,
  writeFields: (writer: BinaryWriter, value: A) => void,
  readFields: (reader: BinaryReader, end: number) => A,
  json: JsonForm<A>,
) => ({
  ...scalar<A>(
    LengthDelimited,
    absent,
    (writer, value) => {
      writer.fork()
      writeFields(writer, value)
      writer.join()
    },
    (reader) => {
      const bytes = reader.uint32()
      return readFields(reader, bytes + reader.pos)
    },
    json,
  ),
  encode: (value: A) => {
    const writer = new BinaryWriter()
    writeFields(writer, value)
    return writer.finish()
  },
  decode: (encoded: Uint8Array) => readFields(new BinaryReader(encoded), encoded.length),
})

export const message = <F extends Fields>(fields: F): Message<Values<F>> => {
  const named = Object.entries(fields)
  const members = named.map(([name, one]) => ({ name, one, jsonName: one.name ?? snakeCase(name) }))
  const byNumber = new Map(named.map(([name, one]) => [one.number, { name, one }]))
  const absent = Object.fromEntries(named.map(([name, one]) => [name, one.absent])) as Values<F>
  return codec<Values<F>>(
    absent,
    (writer, values) => {
      for (const [name, one] of named) one.write(writer, values[name] as never)
    },
    (reader, end) => {
      const values: Record<string, unknown> = { ...absent }
      while (reader.pos < end) {
        const [number, wireType] = reader.tag()
        const known = byNumber.get(number)
        if (known === undefined) reader.skip(wireType, number)
        else values[known.name] = known.one.read(reader, wireType, values[known.name] as never)
      }
      return values as Values<F>
    },
    {
      toJson: (values) => Object.fromEntries(members.map(({ name, one, jsonName }) => [jsonName, one.toJson(values[name] as never)])),
      fromJson: (json) => {
        const given = fieldsIn(json)
        const read = members.map(({ name, one, jsonName }) => [name, fieldIn(given, jsonName), one] as const)
        return Object.fromEntries(read.map(([name, value, one]) => [name, value === null ? one.absent : one.fromJson(value)])) as Values<F>
      },
    },
  )
}

/** A message with any type of values. */
interface AnyMessage extends Pick<JsonForm<unknown>, 'fromJson'> {
  readonly toJson: (value: never) => unknown
  readonly write: (writer: BinaryWriter, value: never) => unknown
  readonly read: (reader: BinaryReader) => unknown
}

type Choices = Readonly<Record<string, readonly [number: number, message: () => AnyMessage, jsonName: string]>>
type Chosen<C extends Choices> = {
  readonly [Tag in keyof C]: { readonly _tag: Tag; readonly value: MessageOf<ReturnType<C[Tag][1]>> }
}[keyof C]

/** A message that holds one of several others (`oneof`); null if it holds none that is known. */
export const union = <C extends Choices>(choices: C): Message<Chosen<C> | null> => {
  const byNumber = new Map(Object.entries(choices).map(([tag, [number, of]]) => [number, { tag, of }]))
  return codec<Chosen<C> | null>(
    null,
    (writer, chosen) => {
      if (chosen === null) return
      const [number, of] = choices[chosen._tag]!
      of().write(writer.tag(number, LengthDelimited), chosen.value as never)
    },
    (reader, end) => {
      let chosen: unknown = null
      while (reader.pos < end) {
        const [number, wireType] = reader.tag()
        const known = byNumber.get(number)
        if (known === undefined) reader.skip(wireType, number)
        else chosen = { _tag: known.tag, value: known.of().read(reader) }
      }
      return chosen as Chosen<C> | null
    },
    {
      toJson: (chosen) => {
        if (chosen === null) return {}
        const [, of, jsonName] = choices[chosen._tag]!
        return { [jsonName]: of().toJson(chosen.value as never) }
      },
      fromJson: (json) => {
        const given = fieldsIn(json)
        const found = Object.entries(choices).find(([, [, , jsonName]]) => fieldIn(given, jsonName) !== null)
        if (found === undefined) return null
        const [tag, [, of, jsonName]] = found
        return { _tag: tag, value: of().fromJson(fieldIn(given, jsonName)) } as Chosen<C>
      },
    },
  )
}
