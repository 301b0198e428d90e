import type { CommandCall } from '../command.js'
import { flagOf } from '../client/values.js'
import { type CliFailure, usage } from '../outcome.js'
import { ofReplicas } from '../specs/settings.js'

/** The settings that say where key/value servers are. */
const serverAddresses = ['endpoints', 'peers', 'portBase'] as const

/** The settings that only key/value servers have. */
const ofServers = [...serverAddresses, 'group', 'user', 'passwordFile', 'token', 'partial']

/**
 * True if a command that knows both is to ask replicas, and false for key/value servers. A flag decides before the
 * environment and the file. It never guesses, because a change at the wrong cluster does harm.
 */
export const isForReplicas = ({ options, settings }: CommandCall): boolean | CliFailure<'Usage'> => {
  const isFlagGiven = (name: string): boolean => options[name] !== undefined
  const replicaFlag = ofReplicas.find(isFlagGiven)
  const serverFlag = ofServers.find(isFlagGiven)

  if (replicaFlag !== undefined && serverFlag !== undefined) return flagsOfBoth(replicaFlag, serverFlag)
  if (replicaFlag !== undefined) return true
  if (serverAddresses.some(isFlagGiven)) return false

  // No flag names a cluster, so the environment and the file decide.
  if (settings.replicas === undefined) return false
  const serverSetting = serverFlag ?? serverAddresses.find((name) => settings[name] !== undefined)
  if (serverSetting !== undefined) return settingsOfBoth(serverSetting)
  return true
}

const flagsOfBoth = (replicaFlag: string, serverFlag: string): CliFailure<'Usage'> =>
  usage(
    'Usage',
    `${flagOf(replicaFlag)} is for replicas of \`openStore\` and \`openRaft\`, and ${flagOf(serverFlag)} for \`rxraft serve\`. Name replicas with --replicas.`,
  )

const settingsOfBoth = (serverSetting: string): CliFailure<'Usage'> =>
  usage('Configuration', `Both replicas and ${serverSetting} are set: choose with --replicas or --endpoints.`)
