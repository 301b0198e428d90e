import { either } from 'fp-ts'
import { visit } from 'jsonc-parser'
import { type IndexValue, isIndexValue } from '../../src/values/rows/order.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import type { AdminRange } from '../../streams/replica/admin/protocol.js'
import { textOption, wholeOption } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { jsonIn } from '../json.js'
import { type CliOutcome, usage } from '../outcome.js'
import { isRounded } from './payload.js'

const exclusive = [
  ['limit', 'all', 'count'],
  ['is', 'from'],
  ['is', 'to'],
  ['backup', 'stale'],
  ['backup', 'replicas'],
  ['backup', 'data'],
]

/** The rows that the flags of `rxraft state` ask for. Throws `InvalidOption`. */
export const rangeIn = (call: CommandCall): either.Either<CliOutcome, AdminRange> => {
  const { options } = call
  const clash = exclusive.map((names) => names.filter((name) => options[name] !== undefined)).find(({ length }) => length > 1)
  if (clash !== undefined) return either.left(usage('Usage', `give only one of --${clash.join(' and --')}`))
  const limit = wholeOption(call, 'limit', undefined, { min: 1 })
  if (either.isLeft(limit)) return limit
  const by = textOption(call, 'by')
    ?.split(',')
    .map((field) => field.trim())
  if (by === undefined && options['is'] !== undefined) return either.left(usage('Usage', '--is goes with --by: --by owner --is ann'))
  const boundOf = (name: string): AdminRange['is'] => {
    const text = textOption(call, name)
    if (text === null) return undefined
    return by === undefined ? [text] : valuesIn(`--${name}`, text)
  }
  const range = {
    by,
    is: boundOf('is'),
    from: boundOf('from'),
    to: boundOf('to'),
    after: options['after'],
    reverse: options['reverse'],
    limit: options['all'] === true ? null : options['count'] === true ? 0 : limit.right,
  }
  return either.right(Object.fromEntries(Object.entries(range).filter(([, value]) => value !== undefined)))
}

/**
 * `7` is a number, `ann` and `"7"` are texts, and `["ann",7]` has a value for each of two fields. Digits that a number
 * would round are a text.
 */
export const valuesIn = (flag: string, text: string): ReadonlyArray<IndexValue | null> => {
  if (isRounded(text.trim())) return [text.trim()]
  const json = jsonIn(flag, text)
  if (either.isLeft(json) && !/^["[]/.test(text)) return [text]
  const rounded = literalsIn(text).find(isRounded)
  if (rounded !== undefined) throw new InvalidOption(flag, `has ${rounded}, which a number would round: write it as a string, "${rounded}"`)
  const values = either.isLeft(json) ? null : [json.right].flat()
  if (values?.every((value) => value === null || isIndexValue(value)) === true) return values
  throw new InvalidOption(flag, `takes a string, a number, true, false or null, or a list of them in JSON, such as '["ann",7]'`)
}

/** The numbers and booleans in a text of JSON, as they were typed. */
const literalsIn = (text: string): ReadonlyArray<string> => {
  const typed: string[] = []
  visit(text, {
    onLiteralValue: (value: unknown, at, length) => void (typeof value !== 'string' && typed.push(text.slice(at, at + length))),
  })
  return typed
}

/** The first bound that is no text, as it was typed: `1.50` is not the text `1.5`. */
export const typedLiteralOf = (call: CommandCall): string | undefined =>
  ['is', 'from', 'to']
    .flatMap((name) => {
      const text = textOption(call, name)
      return text !== null && either.isRight(jsonIn(name, text)) ? literalsIn(text) : []
    })
    .find((typed) => !isRounded(typed))
