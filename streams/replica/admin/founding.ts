import type { Autopilot } from '../autopilot/autopilot.js'
import type { ResolvedReplica } from '../options.js'
import type { AdminHandler } from './answers.js'
import { done, elsewhere } from './protocol.js'

/** Answers `rxraft found`. It does not wait for the founding, because that closes all connections of the port. */
export const founding =
  (autopilot: Pick<Autopilot, 'found'>, { id, peers }: Pick<ResolvedReplica, 'id' | 'peers'>): AdminHandler<'Found'> =>
  (_, { log }) => {
    const chance = autopilot.found()
    if (chance._tag === 'Possible') log('permits the founding of a new, empty cluster')
    return chance._tag === 'Exists' || peers.has(id)
      ? done(chance)
      : elsewhere('NotFounded', `${id} is not in \`peers\`, so it founds no cluster: ask a founder.`)
  }
