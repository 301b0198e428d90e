import { isUtf8 } from 'node:buffer'
import { readFile } from 'node:fs/promises'
import { either } from 'fp-ts'
import { plainText } from './plain.js'

/** The encoding that a byte order mark names. */
const marked = (bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' => {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8'
}

/** The first line that is not UTF-8, from 1. */
const badLine = (bytes: Uint8Array): number =>
  plainText(Buffer.from(bytes).toString('latin1'))
    .split('\n')
    .findIndex((line) => !isUtf8(Buffer.from(line, 'latin1'))) + 1

/**
 * The text that a person wrote, in UTF-8, or in UTF-16 with a byte order mark. Left: why it is no text, as a sentence
 * with the `name` of the file. No other encoding is guessed, since two passwords could become one.
 */
export const textIn = (name: string, bytes: Uint8Array): either.Either<string, string> => {
  const encoding = marked(bytes)
  if (encoding === 'utf-8' && !isUtf8(bytes)) return either.left(`${name} is not UTF-8 (line ${badLine(bytes)}): save it as UTF-8.`)
  const text = new TextDecoder(encoding).decode(bytes)
  return text.includes('\0')
    ? either.left(`${name} has zero characters, as UTF-16 and UTF-32 without a byte order mark have: save it as UTF-8.`)
    : either.right(plainText(text))
}

/** Why a file cannot be read, as a sentence. */
export const unreadable = (file: string, error: unknown): string =>
  `${file} cannot be read (${(error as Error).message}): name a file that this user may read.`

/** Reads a file that a person wrote. Left: why that does not work, as a sentence. */
export const readText = async (file: string): Promise<either.Either<string, string>> => {
  try {
    return textIn(file, await readFile(file))
  } catch (error) {
    return either.left(unreadable(file, error))
  }
}
