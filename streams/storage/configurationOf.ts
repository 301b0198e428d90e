import { NodeId } from '../../src/raft/ids.js'
import { Configuration, votersOnly } from '../../src/raft/state/configuration.js'
import { InvalidOption } from '../../src/options/invalidOption.js'

/** The first configuration of a cluster, which may be given as the names of its voters. Throws `InvalidOption`. */
export const configurationOf = (cluster: ReadonlyArray<string> | Configuration): Configuration => {
  if (Configuration.is(cluster)) return cluster
  if (!Array.isArray(cluster as unknown))
    throw new InvalidOption('cluster', 'must be an array of names, or a Configuration with valid names')
  return votersOnly(
    cluster.map((id) => {
      if (!NodeId.is(id)) throw new InvalidOption('cluster', `names must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(id)}`)
      return id
    }),
  )
}
