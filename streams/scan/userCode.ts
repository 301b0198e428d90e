import type { Code } from '../../src/scan/code.js'
import { printable } from '../base/text/printable.js'
import type { Warn } from '../server/life/warnings.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import { type Codec, json, schemaOf } from '../wire/codec.js'
import { commandCheckOf } from './commandCheck.js'
import { failureOf } from './failure.js'
import type { ScanInternals } from './internals.js'
import { mentionsInherited } from '../../src/inheritedNames.js'
import { checkValues, compareValues } from './roundTrip.js'

export const userCodeOf = <C, S>(
  machine: ScanMachine<never, S, unknown, unknown>,
  commandCodec: Codec<C> | undefined,
  warn: Warn,
): Code<S> => {
  const { storing, reduce, result } = machine as unknown as ScanInternals<unknown, S, unknown>
  const commands = commandCodec ?? json<C>()
  const logged = new Set<string>()
  const warnOnce: Code['warnOnce'] = (message, key = message) => {
    if (!logged.has(key)) warn(printable(message))
    logged.add(key)
  }
  return {
    ...storing,
    ...commandCheckOf(commands),
    seed: machine.seed(),
    reduce,
    result,
    checkValues,
    compare: compareValues,
    decodeCommand: (proposed) => commands.decode(proposed),
    mayHoldInherited: schemaOf(commands) === undefined ? () => true : mentionsInherited,
    describe: failureOf,
    warnOnce,
  }
}
