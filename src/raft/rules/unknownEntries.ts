import { InvariantViolation } from '../error.js'
import { after, type LogIndex } from '../ids.js'
import type { Settings } from '../settings.js'
import { type Configuration, stateMachineVersionOf, versionOf } from '../state/configuration.js'
import type { Entry } from '../state/entry.js'
import type { Log } from '../state/log.js'
import { newestVersion } from '../state/version.js'

/**
 * Committed entries must be applied, and in order. If a server does not know the kind of a committed entry, it can
 * neither apply nor skip it, because the state machines would then differ. So it stops. Before the commit, it only
 * stores the entry, which may still be truncated.
 */
export const mustBeKnown = (log: Log, first: LogIndex, entries: ReadonlyArray<Entry>, settings: Settings): void => {
  for (let i = 0; i < entries.length; i++) {
    const { kind } = entries[i]!
    if (kind === 'command') continue
    const index = after(first, i)
    const configuration = log.configurationAt(index)
    if (typeof kind === 'number') throw unknown(index, `has kind ${kind}`, Math.max(versionOf(configuration), newestVersion + 1))
    versionsMustBeKnown(index, configuration, settings)
  }
}

/**
 * The same for the versions of a configuration: this build does not know the rules of the one, and its state machine
 * does not know the commands of the other.
 */
export const versionsMustBeKnown = (index: LogIndex, configuration: Configuration, settings: Settings): void => {
  const version = versionOf(configuration)
  if (version > newestVersion) throw unknown(index, `belongs to a cluster of version ${version}`, version)
  const ofCommands = stateMachineVersionOf(configuration)
  if (ofCommands > settings.stateMachineVersion) throw olderStateMachine(index, ofCommands, settings)
}

const unknown = (index: LogIndex, what: string, version: number): InvariantViolation =>
  new InvariantViolation(
    'every committed entry is known',
    `Entry ${index} ${what}, which this build does not know: run a version of rxraft that knows cluster version ${version} or newer. ` +
      'This server then goes on, and nothing is lost.',
    index,
  )

const olderStateMachine = (index: LogIndex, needed: number, { stateMachineVersion: version, holdsVersion }: Settings): InvariantViolation =>
  new InvariantViolation(
    'every committed entry is known',
    `Entry ${index} belongs to a cluster whose commands have version ${needed}, and the state machine here knows version ${version}: ` +
      `run a build of your program whose option ${holdsVersion === true ? 'version' : 'stateMachineVersion'} is at least ${needed}. ` +
      'This server then goes on, and nothing is lost. If the directory belongs to another program, give yours its own.',
    index,
    `This code is too old: deploy version ${needed}, so that every committed entry is known.`,
  )
