import type { Code } from '../../../src/scan/code.js'
import { isShortJson } from '../../../src/scan/shortJson.js'
import { printable } from '../../base/text/printable.js'
import { describeThrown, placeOf } from '../../base/text/thrown.js'
import type { Warn } from '../server/warnings.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import type { Codec } from '../wire/codec.js'
import type { ScanInternals } from './internals.js'
import { areEquivalent, checkValues } from './roundTrip.js'

/** The user's code at one server, with what only the streams need of it. */
export type UserCode<S = unknown> = Code<S> & Pick<ScanInternals<unknown, S, unknown>, 'result'>

export const userCodeOf = <S>(
  machine: ScanMachine<never, S, unknown, unknown>,
  commands: Pick<Codec<unknown>, 'decode'>,
  warn: Warn,
): UserCode<S> => {
  const { isJson, reduce, result } = machine as unknown as ScanInternals<unknown, S, unknown>
  const logged = new Set<string>()
  return {
    ...machine.codec,
    seed: machine.seed(),
    isJson,
    reduce,
    result,
    checkValues,
    isLogged: (value, command, proposed) => {
      if (result === undefined) return false
      if (isShortJson(value)) return true
      // A follower has only the command as it was proposed, so it would compute another result from a changed one.
      return !areEquivalent(command, commands.decode(proposed)) && (value === undefined || isShortJson(value, Infinity))
    },
    decodeCommand: (command) => commands.decode(command),
    describe: (thrown) => {
      const place = placeOf(thrown)
      return { text: describeThrown(thrown), place: place && describeThrown(place) }
    },
    warnOnce: (message, key = message) => {
      if (!logged.has(key)) warn(printable(message))
      logged.add(key)
    },
  }
}
