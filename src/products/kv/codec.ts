import type { KvReader, Writer } from './bytes.js'
import { type HistoryId, isHistoryId, isLeaseId, type LeaseId } from './ids.js'
import type { Key } from '../service/key.js'

/**
 * Writes a type as bytes, and reads it back. Reading never throws: at a fault, the reader keeps the fault and returns
 * some value of the type, which is never used.
 *
 * Every value has exactly one encoding, so equal bytes mean equal values, and different bytes different values.
 */
export interface Codec<A> {
  readonly write: (writer: Writer, a: A) => void
  readonly read: (reader: KvReader) => A
}

/** Whole numbers from 0, of any kind. */
export const natural = <N extends number>(): Codec<N> => ({
  write: (writer, n) => writer.number(n),
  read: (reader) => reader.number() as N,
})

/** A whole number from 0, or nothing. */
export const naturalOrNull = <N extends number>(): Codec<N | null> => ({
  write: (writer, n) => writer.number(n === null ? 0 : n + 1),
  read: (reader) => {
    const n = reader.number()
    return n === 0 ? null : ((n - 1) as N)
  },
})

/** The most entries of a table that one command can use. */
export const usesPerIndex = 1 << 16

/**
 * The last use of an entry of a table: a log index. The entries that one command copies lie between its index and the
 * one before. No index is 0, so a 0 says that a fraction follows.
 */
export const usedAtCodec: Codec<number> = {
  write: (writer, usedAt) => {
    const isIndex = usedAt > 0 && Number.isInteger(usedAt)
    if (!isIndex) writer.number(0)
    writer.number(Math.floor(usedAt))
    if (!isIndex) writer.number((usedAt % 1) * usesPerIndex)
  },
  read: (reader) => {
    const index = reader.number()
    if (index > 0) return index
    const [whole, fraction] = [reader.number(), reader.number()]
    if (fraction >= usesPerIndex || (fraction === 0 && whole > 0)) reader.fail('a last use has a shorter encoding')
    return whole + fraction / usesPerIndex
  },
}

/** For an optional field that can only be `true`. */
export const yes: Codec<true> = { write: () => undefined, read: () => true }
export const flag: Codec<boolean> = { write: (writer, yes) => writer.flag(yes), read: (reader) => reader.flag() }
export const bytes: Codec<Uint8Array> = { write: (writer, b) => writer.bytes(b), read: (reader) => reader.bytes() }
export const keyCodec: Codec<Key> = { write: (writer, k) => writer.key(k), read: (reader) => reader.key() }
/** Plain ASCII, such as our own sentences. */
export const ascii: Codec<string> = { write: (writer, text) => writer.key(text), read: (reader) => reader.key() }

const hexOfWord = (word: number): string => word.toString(16).padStart(8, '0')

/** An id of 16 hexadecimal digits, in eight bytes. */
const id = <A extends string>(what: string, is: (text: string) => boolean): Codec<A> => ({
  write: (writer, id: string) => {
    if (!is(id)) throw new RangeError(`${id} is not an id of a ${what}: it has 16 hexadecimal digits`)
    writer.word(parseInt(id.slice(0, 8), 16))
    writer.word(parseInt(id.slice(8), 16))
  },
  read: (reader) => (hexOfWord(reader.word()) + hexOfWord(reader.word())) as A,
})
export const historyIdCodec: Codec<HistoryId> = id('history', isHistoryId)
export const leaseIdCodec: Codec<LeaseId> = id('lease', isLeaseId)

/** A word from a list, by its position in the list. */
export const oneOf = <A extends string>(what: string, choices: readonly [A, ...ReadonlyArray<A>]): Codec<A> => ({
  write: (writer, a) => writer.byte(choices.indexOf(a)),
  read: (reader) => {
    const code = reader.byte()
    if (code >= choices.length) reader.fail(`no ${what} has the code ${code}`)
    return choices[code] ?? choices[0]
  },
})

export const nullable = <A>(codec: Codec<A>): Codec<A | null> => ({
  write: (writer, a) => {
    writer.flag(a !== null)
    if (a !== null) codec.write(writer, a)
  },
  read: (reader) => (reader.flag() ? codec.read(reader) : null),
})

export const array = <A>(codec: Codec<A>): Codec<ReadonlyArray<A>> => ({
  write: (writer, all) => {
    writer.number(all.length)
    for (const a of all) codec.write(writer, a)
  },
  read: (reader) => {
    const all: A[] = []
    const length = reader.number()
    for (let i = 0; i < length && reader.sound; i++) all.push(codec.read(reader))
    return all
  },
})

/** A type that contains itself, up to the depth that the reader allows. */
export const recursive = <A>(codec: () => Codec<A>): Codec<A> => ({
  write: (writer, a) => codec().write(writer, a),
  read: (reader) => reader.nested(() => codec().read(reader)),
})

type OptionalIn<A> = { [K in keyof A]-?: object extends Pick<A, K> ? K : never }[keyof A]
type Fields<A> = { readonly [K in Exclude<keyof A, '_tag' | OptionalIn<A>>]: Codec<A[K]> }
type OptionalFields<A> = { readonly [K in OptionalIn<A>]-?: Codec<Exclude<A[K], undefined>> }
type FieldRow = ReadonlyArray<readonly [name: string, codec: Codec<unknown>]>
type Fielded = Record<string, unknown>

const writeRow = (writer: Writer, row: FieldRow, from: Fielded): void => {
  for (const [name, codec] of row) codec.write(writer, from[name])
}

const readRow = (reader: KvReader, row: FieldRow, into: Fielded): Fielded => {
  for (const [name, codec] of row) {
    const value = codec.read(reader)
    if (value !== undefined) into[name] = value
  }
  return into
}

/** The fields of a record, one after another in the order given here. */
export const struct = <A extends object>(fields: Fields<A>): Codec<A> => {
  const row: FieldRow = Object.entries(fields)
  return {
    write: (writer, a) => writeRow(writer, row, a as Fielded),
    read: (reader) => readRow(reader, row, {}) as A,
  }
}

interface Tagged {
  readonly _tag: string
}

/**
 * The code of each `_tag`, which must never change, and its fields. A variant with optional fields has a second code,
 * for values that have some of them.
 */
export type Variants<A extends Tagged> = { readonly [T in A['_tag']]: Variant<Extract<A, { readonly _tag: T }>> }
type Variant<A> = [OptionalIn<A>] extends [never]
  ? readonly [code: number, fields: Fields<A>]
  : readonly [code: number, fields: Fields<A>, withOptional: number, optional: OptionalFields<A>]

const optional = <A>(codec: Codec<A>): Codec<A | undefined> => ({
  write: (writer, a) => {
    writer.flag(a !== undefined)
    if (a !== undefined) codec.write(writer, a)
  },
  read: (reader) => (reader.flag() ? codec.read(reader) : undefined),
})

interface Form {
  readonly _tag: string
  readonly code: number
  readonly row: FieldRow
  /** The names of the optional fields: some of them are there. */
  readonly some: ReadonlyArray<string>
}

const formsOf = (_tag: string, [code, fields, withOptional, more = {}]: AnyVariant): ReadonlyArray<Form> => {
  const row: FieldRow = Object.entries(fields)
  const plain: Form = { _tag, code, row, some: [] }
  if (withOptional === undefined) return [plain]
  const rest = Object.entries(more).map(([name, codec]) => [name, optional(codec)] as const)
  return [plain, { _tag, code: withOptional, row: [...row, ...rest], some: Object.keys(more) }]
}
type AnyVariant = readonly [number, Record<string, Codec<unknown>>, number?, Record<string, Codec<unknown>>?]

/** A union on `_tag`: the code of the variant in one byte, then its fields. */
export const tagged = <A extends Tagged>(what: string, variants: Variants<A>): Codec<A> => {
  const byTag = new Map(
    Object.entries(variants as unknown as Record<string, AnyVariant>).map(([_tag, variant]) => [_tag, formsOf(_tag, variant)]),
  )
  const forms = [...byTag.values()].flat()
  const byCode = new Map(forms.map((form) => [form.code, form]))
  const hasSome = (a: Fielded, { some }: Form): boolean => some.some((name) => a[name] !== undefined)
  return {
    write: (writer, a) => {
      const fielded = a as unknown as Fielded
      const [plain, larger] = byTag.get(a._tag) ?? []
      if (plain === undefined) throw new RangeError(`there is no ${what} ${a._tag}`)
      const form = larger !== undefined && hasSome(fielded, larger) ? larger : plain
      writer.byte(form.code)
      writeRow(writer, form.row, fielded)
    },
    read: (reader) => {
      const code = reader.byte()
      const form = byCode.get(code)
      if (form === undefined) reader.fail(`no ${what} has the code ${code}`)
      const { _tag, row, some } = form ?? (forms[0] as Form)
      const a = readRow(reader, row, { _tag })
      if (some.length > 0 && !hasSome(a, form!)) reader.fail(`the ${what} has a shorter encoding`)
      return a as unknown as A
    },
  }
}
