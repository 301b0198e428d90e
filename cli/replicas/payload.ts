import { either } from 'fp-ts'
import { visit } from 'jsonc-parser'
import { textIn } from '../../streams/base/text/file.js'
import { valueOf } from '../client/values.js'
import type { Io } from '../io.js'
import { jsonIn } from '../json.js'
import { type CliOutcome, usage } from '../outcome.js'

const name = 'The payload'

/** The argument, or for `-` the text on stdin. */
export const payloadIn = async (argument: string, io: Io): Promise<either.Either<CliOutcome, string>> => {
  const bytes = await valueOf(argument, io, 'split the payload over several commands')
  return either.isLeft(bytes) ? bytes : either.mapLeft((why: string) => usage('Usage', why))(textIn(name, bytes.right))
}

/** Where a payload comes from. Only an argument has passed a shell. */
export type Source = 'argument' | 'stdin' | 'line'

/** Why a payload is not JSON, or would arrive changed; null if it fits. */
export const mistakeIn = (text: string, source: Source): string | null => {
  try {
    const json = jsonIn(name, text)
    if (either.isRight(json)) return changesIn(text)[0] ?? null
    const mistake = source === 'line' ? json.left.replace('line 1: ', '') : json.left
    return mistake + adviceOn(text.trim(), source)
  } catch (error) {
    if (error instanceof RangeError) return `${name} is nested too deeply.`
    throw error
  }
}

/** A further sentence for the mistakes whose cause can be seen; else empty. */
const adviceOn = (text: string, source: Source): string => {
  if (source === 'line' && /[[{,]$/.test(text)) return ' Each line must be one whole payload, without a comma after it.'
  if (source === 'stdin' && isWhole(text.split('\n', 1)[0]!)) return ' For a payload on each line, use --lines.'
  if (/[:,[]\s*-?(NaN|Infinity)\s*[,\]}]/.test(text)) return ' JSON has no NaN and no Infinity: write a number or null.'
  const lacksQuotes = /^[\p{L}\d[{][^"]*$/u.test(text) && /\p{L}/u.test(text.replace(/true|false|null/g, ''))
  if (!lacksQuotes) return ''
  return source === 'argument' ? ` A string needs double quotes, inside those of the shell: '"b17"'.` : ' A string needs double quotes.'
}

const isWhole = (text: string): boolean => either.isRight(jsonIn(name, text))

/** True for digits that a number would round, as those of a long id. */
export const isRounded = (written: string): boolean => /^-?\d{16,}$/.test(written) && String(Number(written)) !== written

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
      if (isRounded(written)) changes.push(`${name} has ${written}, which a number would round: write it as a string.`)
    },
  })
  return changes
}
