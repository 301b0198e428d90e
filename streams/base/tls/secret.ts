import { either } from 'fp-ts'
import type { Check } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { textIn } from '../text/file.js'
import { plainText } from '../text/plain.js'

/** A text with one secret on each line, the bytes of such a file, or a list of them. */
export type Secret = string | Uint8Array | ReadonlyArray<string | Uint8Array>

/** The secrets of a server. It accepts each, and offers them in turn. */
export type Secrets = ReadonlyArray<string>

/** A recorded handshake lets an attacker try secrets offline. So a secret must be too long to guess. */
const minSecretLength = 32

const advice = 'make one with `openssl rand -hex 32`'

/** Reads the secrets of an option, a variable or a file. Throws `InvalidOption`, which never shows the value. */
export const secretsIn = (name: string, given: unknown): Secrets => {
  const secrets = [given].flat().flatMap((one) => secretsOfText(name, textOf(name, one)))
  if (secrets.length === 0) throw tooShort(name)
  return [...new Set(secrets)]
}

/** The TLS of Bun and of Deno has no pre-shared keys. Each handshake would fail, as if the secrets differed. */
export const checkSecret: Check = (name, value) => {
  secretsIn(name, value)
  const runtime = ['Bun', 'Deno'].find((global) => global in globalThis)
  if (runtime !== undefined)
    throw new InvalidOption(name, `needs pre-shared keys of TLS, which ${runtime} lacks: give all servers \`tls\` instead`)
}

/**
 * Each line is a secret, unless it is a comment. Former releases of the library take the whole text for one, so that
 * counts too. Only that counts if a line could be guessed, as the short end of a long key or the first line of PEM.
 */
const secretsOfText = (name: string, text: string): Secrets => {
  const wholes = [plainText(text).trim(), text.trim()]
  const all = wholes[0]!.split('\n').map((line) => line.trim())
  const lines = all.length === 1 ? all : all.filter((line) => !/^$|^#(\s|$)/.test(line))
  if (lines.join('\n').length < minSecretLength) throw tooShort(name)
  const apart = lines.every((line) => line.length >= minSecretLength && !line.startsWith('-----')) ? lines : []
  return [...apart, ...wholes]
}

const textOf = (name: string, given: unknown): string => {
  if (typeof given === 'string') return given
  if (!ArrayBuffer.isView(given)) throw tooShort(name)
  const text = textIn(name, new Uint8Array(given.buffer, given.byteOffset, given.byteLength))
  if (either.isLeft(text)) throw new InvalidOption(name, `has bytes that are not text in UTF-8: ${advice}`)
  return text.right
}

const tooShort = (name: string): InvalidOption =>
  new InvalidOption(name, `must be a random text of at least ${minSecretLength} characters: ${advice}`)
