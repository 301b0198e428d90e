import type { CommandCall } from '../command.js'
import { flagOf } from '../client/values.js'
import { type Failure, usage } from '../outcome.js'
import { ofReplicas } from '../specs/settings.js'

const places = ['endpoints', 'peers', 'portBase'] as const
const ofServers = [...places, 'group', 'user', 'passwordFile', 'token', 'partial']

/**
 * True if a command that knows both is to ask replicas, and false for key/value servers. A flag decides before the
 * environment and the file. It never guesses, because a change at the wrong cluster does harm.
 */
export const isForReplicas = ({ options, settings }: CommandCall): boolean | Failure<'Usage'> => {
  const [forReplicas, forServers] = [ofReplicas, ofServers].map((names) => names.find((name) => options[name] !== undefined))
  if (forReplicas !== undefined)
    return (
      forServers === undefined ||
      usage(
        'Usage',
        `${flagOf(forReplicas)} is for replicas of \`openStore\` and \`openRaft\`, and ${flagOf(forServers)} for \`rxraft serve\`. Name replicas with --replicas.`,
      )
    )
  if (settings.replicas === undefined || places.some((name) => options[name] !== undefined)) return false
  const other = forServers ?? places.find((name) => settings[name] !== undefined)
  return other === undefined || usage('Configuration', `Both replicas and ${other} are set: choose with --replicas or --endpoints.`)
}
