/* Values that are wrong in the ways in which people and programs get them wrong. */

export type Random = () => number

export const oneOf = <A>(all: ReadonlyArray<A>, random: Random): A => all[Math.floor(random() * all.length)]!

const numbers = [
  '0',
  '1',
  '2',
  '-1',
  '-0',
  '0.5',
  '1e3',
  '1e999',
  '-1e999',
  '255',
  '65536',
  '4294967296',
  '9007199254740991',
  '9007199254740993',
]
const largest = ['9223372036854775807', '-9223372036854775808', '18446744073709551615']
const names = [
  '',
  ' ',
  'n1',
  'n2',
  'n9',
  'N1',
  'n4=host:7501',
  'root',
  'a',
  '__proto__',
  'constructor',
  'true',
  'null',
  'NaN',
  '0x10',
  'AA==',
]
const foreign = ['/büro/', '/用户/', '😀', '\ud800', '\0', '\r\n', '\u001b[2J', '%', '%ff', '"', '\\', '..', '{', '[]', 'x'.repeat(5_000)]

/** Texts for a path, a query, a header or an argument. */
export const texts: ReadonlyArray<string> = [...numbers, ...largest, ...names, ...foreign]

const deep = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth)

/** Pieces of JSON. Some, such as `1e999`, no value would be written as. */
const literals = [
  ...numbers,
  ...largest,
  ...texts.map((text) => JSON.stringify(text)),
  'null',
  'true',
  '[]',
  '{}',
  '[null]',
  '[{}]',
  deep(9_000),
]

/** The JSON of `sample`, in which some values are others, some fields are missing, and some items come twice. */
export const mangledJson = (sample: unknown, random: Random): string => {
  const rate = oneOf([0, 0.03, 0.1, 0.25], random)
  const write = (value: unknown): string => {
    if (typeof value !== 'object' || value === null) return random() < 2 * rate ? oneOf(literals, random) : JSON.stringify(value)
    if (random() < rate / 2) return oneOf(literals, random)
    const kept = Object.entries(value).flatMap((entry) => (random() < rate ? oneOf([[], [entry, entry]], random) : [entry]))
    if (Array.isArray(value)) return `[${kept.map(([, item]) => write(item)).join()}]`
    return `{${kept.map(([name, item]) => `${JSON.stringify(random() < rate / 4 ? oneOf(texts, random) : name)}:${write(item)}`).join()}}`
  }
  return write(sample)
}

const varint = (n: bigint): ReadonlyArray<number> => (n < 128n ? [Number(n)] : [Number(n & 127n) | 128, ...varint(n >> 7n)])

/** A message of Protocol Buffers with any fields. */
export const anyProtobuf = (random: Random, depth = 3): Buffer => {
  const field = (): Buffer => {
    const number = 1 + Math.floor(random() ** 2 * 13)
    const whole = BigInt.asUintN(64, BigInt(oneOf(['0', '1', '2', '3', '7', '-1', '4294967296', ...largest], random)))
    if (random() < 0.4) return Buffer.from([number << 3, ...varint(whole)])
    const bytes = depth > 0 && random() < 0.4 ? anyProtobuf(random, depth - 1) : Buffer.from(oneOf(texts, random))
    return Buffer.concat([Buffer.from([(number << 3) | 2, ...varint(BigInt(bytes.length))]), bytes])
  }
  return Buffer.concat(Array.from({ length: Math.floor(random() * 4) }, field))
}
