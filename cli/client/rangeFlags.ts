import { either } from 'fp-ts'
import type { RangeOptions } from '../../streams/kv.js'
import { bounds, sortables } from '../../streams/products/kv/rangeOptions.js'
import type { CommandCall } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'
import { flagOf, wholeOption } from './values.js'

type Selected = Omit<RangeOptions, 'revision' | 'limit'>

const flags = ['descending', 'keysOnly', 'countOnly'] as const

/** Which keys a listing has, and in which order. Only a listing takes these options. */
export const selectedBy = (call: CommandCall): either.Either<CliOutcome, Selected> => {
  const { options } = call
  const given = [...flags, 'sortBy', ...bounds].find((name) => options[name] !== undefined)
  if (given !== undefined && options['prefix'] !== true) return either.left(usage('Usage', `${flagOf(given)} goes with --prefix`))
  const sortBy = sortables.find((one) => one === options['sortBy'])
  if (options['sortBy'] !== undefined && sortBy === undefined)
    return either.left(usage('Usage', `--sort-by is ${JSON.stringify(options['sortBy'])}, not one of ${sortables.join(', ')}`))
  const selected: Record<string, unknown> = { ...(sortBy && { sortBy }) }
  for (const name of flags) if (options[name] === true) selected[name] = true
  for (const name of bounds) {
    const bound = wholeOption(call, name, undefined)
    if (either.isLeft(bound)) return bound
    if (bound.right !== undefined) selected[name] = bound.right
  }
  return either.right(selected)
}
