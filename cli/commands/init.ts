import { either } from 'fp-ts'
import { lastValueFrom } from 'rxjs'
import { bootstrap } from '../../streams/raft/storage/disk/bootstrap.js'
import { bootstrapToJoin } from '../../streams/raft/storage/disk/bootstrapToJoin.js'
import type { Command } from '../command.js'
import { refusedBy } from '../commandError.js'
import { done, usage } from '../outcome.js'
import { clusterNameOf, configurationOf } from '../server/directories.js'
import { directoryOf, membershipOf, unnamed } from '../server/member.js'

/** `rxraft init`: makes the data directory of one server. With `--join` the server joins a running cluster. */
export const init: Command = async (call) => {
  const { settings, options } = call
  if (options['join'] === true) return join(call)
  const membership = membershipOf(settings)
  if (either.isLeft(membership)) return membership.left
  const { self, peers, directory } = membership.right
  const { cluster = clusterNameOf(peers) } = settings
  const server = { id: self.id, clusterId: cluster, configuration: configurationOf(peers) }
  try {
    const { id, clusterId, incarnation } = await lastValueFrom(bootstrap(directory, server))
    return done({ id, cluster: clusterId, incarnation, directory }, made(directory, clusterId, id, peers))
  } catch (error) {
    return refusedBy(error)
  }
}

const join: Command = async ({ settings: { id, cluster, data } }) => {
  if (id === undefined) return unnamed
  if (cluster === undefined)
    return usage(
      'Configuration',
      'With --join say which cluster: --cluster NAME. Its name is `clusterId` in identity.json of each data directory.',
    )
  const directory = directoryOf(id, data)
  try {
    const { clusterId, incarnation } = await lastValueFrom(bootstrapToJoin(directory, { id, clusterId: cluster }))
    return done({ id, cluster: clusterId, incarnation, directory }, toJoin(directory, clusterId, id))
  } catch (error) {
    return refusedBy(error)
  }
}

const toJoin = (directory: string, cluster: string, id: string): string =>
  `${directory} is ${id}, which joins ${cluster}. Now: rxraft serve --id ${id} --peers ${id}=HOST:PEER-PORT/HTTP-PORT --data ${directory}\n` +
  `Then: rxraft member add ${id}=HOST:PEER-PORT/HTTP-PORT --endpoints …, with servers of ${cluster}.\n` +
  `If ${id} is a member already and lost its disk: rxraft member readmit ${id} --endpoints …\n`

const made = (directory: string, cluster: string, id: string, peers: ReadonlyArray<{ readonly id: string }>): string =>
  `${directory} is ${id} of ${cluster}, with ${peers.map((peer) => peer.id).join(', ')}. Now: rxraft serve --id ${id} --peers … --data ${directory}\n` +
  `The first election needs all of them. Keep ${directory}: a new one would have forgotten its votes.\n`
