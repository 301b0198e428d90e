import { either } from 'fp-ts'
import type { Range } from '../../../../src/products/kv/command.js'
import { key, type KeyRange, withPrefix } from '../../../../src/products/service/key.js'
import { bounds, rangeCommand, type RangeOptions, sortables } from '../rangeOptions.js'
import { type BadText, naturalIn, parameters } from '../url.js'

/** The numbers in a query. `limit` is from 1 on: an empty page with `more` would lead a client round in circles. */
const numbers = ['limit', 'revision', ...bounds] as const
const flags = ['descending', 'keysOnly', 'countOnly'] as const

/** In the order in which a refusal lists them. */
const known = ['prefix', 'start', 'limit', 'revision', 'consistency', 'sortBy', 'descending', ...bounds, 'keysOnly', 'countOnly'] as const

/** The read that a query asks for, and the word for its consistency. Without a limit it has `rangeLimit`. */
export const rangeIn = (
  query: string,
  rangeLimit: number,
): either.Either<BadText, { readonly command: Range; readonly consistency: string | undefined }> => {
  const asked = parameters(query, known)
  if (either.isLeft(asked)) return asked
  const { prefix = key(''), start, consistency, sortBy: sortText } = asked.right
  const read = <Name extends keyof typeof asked.right, A>(names: ReadonlyArray<Name>, valueIn: (text: string) => A) =>
    names.flatMap((name) => (asked.right[name] === undefined ? [] : [[name, valueIn(asked.right[name])] as const]))

  const found = read(numbers, naturalIn)
  if (found.some(([, n]) => n === null)) return either.left(`${numbers.join(', ')} are whole numbers.`)
  if (found.some(([name, n]) => name === 'limit' && n === 0)) return either.left('limit is a whole number from 1 on.')
  const sortBy = sortables.find((one) => one === sortText)
  if (sortText !== undefined && sortBy === undefined) return either.left(`sortBy is one of ${sortables.join(', ')}.`)
  const switched = read(flags, (text) => (text === 'true' ? true : text === 'false' ? false : null))
  if (switched.some(([, on]) => on === null)) return either.left(`${flags.join(', ')} are true or false.`)

  const options = { limit: rangeLimit, ...Object.fromEntries([...found, ...switched]), ...(sortBy && { sortBy }) } as RangeOptions
  const whole = withPrefix(prefix)
  const range: KeyRange = start === undefined || start < whole.start ? whole : { ...whole, start }
  return either.right({ command: rangeCommand(range, options), consistency })
}
