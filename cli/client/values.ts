import { either } from 'fp-ts'
import { LeaseId } from '../../src/products/kv/ids.js'
import type { KvItem } from '../../streams/kv.js'
import type { CommandCall } from '../command.js'
import { type Details, type CliOutcome, usage } from '../outcome.js'
import { count, counted } from '../view/format.js'
import { printable } from '../../streams/base/text/printable.js'

/** More than any store takes by default. The store then names its own limit. */
const maxValueBytes = 16 << 20

/** The argument, or for `-` all of stdin, unchanged. */
export const valueOf = async (
  argument: string,
  io: CommandCall['io'],
  advice = 'split the value over several keys',
): Promise<either.Either<CliOutcome, Uint8Array>> => {
  if (argument !== '-') return either.right(Buffer.from(argument))
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of io.stdin as AsyncIterable<Uint8Array>) {
    bytes += chunk.length
    if (bytes > maxValueBytes) return either.left(usage('ValueTooLarge', `More than ${maxValueBytes} bytes came on stdin: ${advice}.`))
    chunks.push(chunk)
  }
  return either.right(Buffer.concat(chunks))
}

interface Bounds {
  readonly min: number
  readonly max?: number
}

/** The flag for `firstSeed`: `--first-seed`. */
export const flagOf = (name: string): string => `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

/** The text of an option; null if it is left out. */
export const textOption = ({ options }: CommandCall, name: string): string | null => {
  const text = options[name]
  return typeof text === 'string' ? text : null
}

/** The whole number in an option; `fallback` if the option is left out. */
export const wholeOption = <A>(
  { options }: CommandCall,
  name: string,
  fallback: A,
  bounds?: Bounds,
): either.Either<CliOutcome, number | A> => {
  const text = options[name]
  return text === undefined ? either.right(fallback) : wholeIn(String(text), flagOf(name), bounds)
}

/** Parses a whole number. A refusal calls it `name`. */
export const wholeIn = (text: string, name: string, bounds?: Bounds): either.Either<CliOutcome, number> => {
  const { min = 0, max = Infinity } = bounds ?? {}
  const value = /^\d{1,15}$/.test(text) ? Number(text) : NaN
  if (value >= min && value <= max) return either.right(value)
  const within = bounds === undefined ? '' : ` from ${count(min)} ${max === Infinity ? 'on' : `to ${count(max)}`}`
  return either.left(usage('Usage', `${name} is ${JSON.stringify(text)}, not a whole number${within}`))
}

/** Parses the id of a lease. A refusal calls it `name`. */
export const leaseIn = (text: string, name: string): either.Either<CliOutcome, LeaseId> =>
  LeaseId.is(text)
    ? either.right(text)
    : either.left(usage('Usage', `${name} is ${JSON.stringify(text)}, not 16 hexadecimal digits, as \`rxraft lease grant\` prints them`))

/** A key and its value, as a line of a listing. */
export const keyLine = ({ key, value }: KvItem): string => `${printable(key)}\t${inLine(value)}\n`

/** What was deleted, as a line. */
export const deletedLine = ({ deleted, revision }: { readonly deleted: number; readonly revision: number }): string =>
  `${counted(deleted, 'key')} deleted, revision ${revision}\n`

const utf8 = new TextDecoder('utf-8', { fatal: true })

/** A value as text; null if it is not text. */
export const textOf = (value: Uint8Array): string | null =>
  either.getOrElse<unknown, string | null>(() => null)(
    either.tryCatch(
      () => utf8.decode(value),
      () => null,
    ),
  )

/** A value for `--json`: base64, as in the HTTP interface, and also text if it is text. */
export const itemDetails = ({ key, value, createRevision, modRevision, version }: KvItem): Details => ({
  key,
  value: Buffer.from(value).toString('base64'),
  text: textOf(value),
  createRevision,
  modRevision,
  version,
})

/** A value for one line of a listing. Line ends are escaped, and a value that is not text appears as its length. */
export const inLine = (value: Uint8Array): string => {
  const text = textOf(value)
  return text === null ? `(${counted(value.length, 'byte')})` : printable(text.replaceAll('\\', '\\\\').replaceAll('\x7f', '\\x7f'))
}
