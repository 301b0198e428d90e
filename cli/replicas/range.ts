import { either } from 'fp-ts'
import { type IndexValue, isIndexValue } from '../../src/store/rows/order.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import type { Range } from '../../streams/open/admin/protocol.js'
import { textOption, wholeOption } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { jsonIn } from '../json.js'
import { type Outcome, usage } from '../outcome.js'

const exclusive = [
  ['limit', 'all', 'count'],
  ['is', 'from'],
  ['is', 'to'],
  ['backup', 'stale'],
  ['backup', 'replicas'],
]

/** The rows that the flags of `rxraft state` ask for. Throws `InvalidOption`. */
export const rangeIn = (call: CommandCall): either.Either<Outcome, Range> => {
  const { options } = call
  const clash = exclusive.map((names) => names.filter((name) => options[name] !== undefined)).find(({ length }) => length > 1)
  if (clash !== undefined) return either.left(usage('Usage', `give only one of --${clash.join(' and --')}`))
  const limit = wholeOption(call, 'limit', undefined, { min: 1 })
  if (either.isLeft(limit)) return limit
  const by = textOption(call, 'by')
    ?.split(',')
    .map((field) => field.trim())
  if (by === undefined && options['is'] !== undefined) return either.left(usage('Usage', '--is goes with --by: --by owner --is ann'))
  const boundOf = (name: string): ReadonlyArray<IndexValue> | undefined => {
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

/** `7` is a number, `ann` and `"7"` are texts, and `["ann",7]` has a value for each of two fields. */
const valuesIn = (flag: string, text: string): ReadonlyArray<IndexValue> => {
  const json = jsonIn(flag, text)
  if (either.isLeft(json) && !/^["[]/.test(text)) return [text]
  const values = either.isLeft(json) ? null : [json.right].flat()
  if (values?.every(isIndexValue) === true) return values
  throw new InvalidOption(flag, `takes a text, a number, true or false, or a list of them in JSON, such as '["ann",7]'`)
}
