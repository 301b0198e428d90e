import { either } from 'fp-ts'
import { visit } from 'jsonc-parser'
import { textIn } from '../../streams/base/text/file.js'
import { valueOf } from '../client/values.js'
import type { Io } from '../io.js'
import { jsonIn } from '../json.js'
import { type Outcome, usage } from '../outcome.js'

const name = 'The payload'

/** The argument, or for `-` the text on stdin. */
export const payloadIn = async (argument: string, io: Io): Promise<either.Either<Outcome, string>> => {
  const bytes = await valueOf(argument, io)
  return either.isLeft(bytes) ? bytes : either.mapLeft((why: string) => usage('Usage', why))(textIn(name, bytes.right))
}

/** Why a payload is no JSON, or would arrive changed; null if it fits. */
export const mistakeIn = (text: string): string | null => {
  try {
    const json = jsonIn(name, text)
    return either.isLeft(json)
      ? `${json.left} A text needs double quotes, inside those of the shell: '"b17"'.`
      : (changesIn(text)[0] ?? null)
  } catch (error) {
    if (error instanceof RangeError) return `${name} is nested too deeply.`
    throw error
  }
}

const changesIn = (text: string): ReadonlyArray<string> => {
  const changes: string[] = []
  visit(text, {
    onObjectProperty: (key) => {
      if (/^\$(?!\$|bytes$|buffer$)/.test(key)) changes.push(`${name} has the key ${key}, and $ marks bytes: write $${key}.`)
    },
    onLiteralValue: (value: unknown, offset, length, _line, _column, path) => {
      if (path().at(-1) === '$bytes' && Buffer.from(String(value), 'base64').toString('base64') !== value)
        changes.push(`${name} has $bytes that are not in base64.`)
      const written = text.slice(offset, offset + length)
      if (/^-?\d{16,}$/.test(written) && String(value) !== written)
        changes.push(`${name} has ${written}, which a number would round: write it as a text.`)
    },
  })
  return changes
}
