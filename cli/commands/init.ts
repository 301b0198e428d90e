import { either } from 'fp-ts'
import { lastValueFrom } from 'rxjs'
import { bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { bootstrapToJoin } from '../../streams/storage/disk/bootstrapToJoin.js'
import { readIdentity } from '../../streams/storage/disk/identity.js'
import type { Command, CommandCall } from '../command.js'
import { expected, refusedBy } from '../commandError.js'
import type { Settings } from '../config/settings.js'
import { done, type CliOutcome, refused, usage } from '../outcome.js'
import { clusterNameOf, configurationOf } from '../server/directories.js'
import { directoryOf, membershipOf, unnamed } from '../server/member.js'
import { setAsideUnfinished } from '../server/unfinished.js'

/** `rxraft init`: makes the data directory of one server. With `--join` the server joins a running cluster. */
export const init: Command = async (call) => {
  const { settings, options } = call
  const present = options['ifEmpty'] === true ? await alreadyThere(settings) : null
  if (present !== null) return present
  if (options['join'] === true) return join(call)
  const membership = membershipOf(settings)
  if (either.isLeft(membership)) return membership.left
  const { self, peers, directory } = membership.right
  const { cluster = clusterNameOf(peers) } = settings
  const server = { id: self.id, clusterId: cluster, configuration: configurationOf(peers) }
  try {
    const { id, clusterId, incarnation } = await lastValueFrom(bootstrap(directory, server))
    return done(
      { id, cluster: clusterId, incarnation, directory },
      made(directory, clusterId, id, peers, serveWith(options)) + (options['ifEmpty'] === true ? ifWiped(id) : ''),
    )
  } catch (error) {
    return refusedBy(error)
  }
}

/** The outcome if the directory holds a server. Null if it is to be made. */
const alreadyThere = async ({ id, cluster, data }: Settings): Promise<CliOutcome | null> => {
  if (id === undefined) return unnamed
  const directory = directoryOf(id, data)
  try {
    const { id: owner, clusterId, incarnation } = await lastValueFrom(readIdentity(directory))
    const text = `${directory} is ${owner} of ${clusterId}`
    if (owner !== id || (cluster ?? clusterId) !== clusterId)
      return refused('WrongIdentity', `${text}. Nothing was changed: correct --id, --cluster or --data.`)
    return done({ id, cluster: clusterId, incarnation, directory, existed: true }, `${text} already. Nothing was changed.\n`)
  } catch (error) {
    if (expected(error)._tag !== 'NotBootstrapped') return refusedBy(error)
    await setAsideUnfinished(directory)
    return null
  }
}

/** A wiped volume looks like a first start here. The other servers notice it: they know the former directory. */
const ifWiped = (id: string): string =>
  `If the cluster exists and ${id} has lost its volume, the others do not count it until \`rxraft member readmit ${id}\`, unless they have --heal.\n`

const join: Command = async ({ settings: { id, cluster, data }, options }) => {
  if (id === undefined) return unnamed
  if (cluster === undefined)
    return usage(
      'Configuration',
      'With --join say which cluster: --cluster NAME. Its name is `clusterId` in identity.json of each data directory.',
    )
  const directory = directoryOf(id, data)
  try {
    const { clusterId, incarnation } = await lastValueFrom(bootstrapToJoin(directory, { id, clusterId: cluster }))
    return done({ id, cluster: clusterId, incarnation, directory }, toJoin(directory, clusterId, id, serveWith(options)))
  } catch (error) {
    return refusedBy(error)
  }
}

/** Without its file of settings, a server would start without the certificates and users in it. */
const serveWith = ({ config }: CommandCall['options']): string =>
  typeof config === 'string' ? `rxraft serve --config ${config}` : 'rxraft serve'

const toJoin = (directory: string, cluster: string, id: string, serve: string): string =>
  `${directory} is ${id}, which joins ${cluster}. Now: ${serve} --id ${id} --peers ${id}=HOST:PEER-PORT/HTTP-PORT --data ${directory}\n` +
  `Then: rxraft member add ${id}=HOST:PEER-PORT/HTTP-PORT --endpoints …, with servers of ${cluster}.\n` +
  `If ${id} is a member already and lost its disk: rxraft member readmit ${id} --endpoints …\n`

const made = (directory: string, cluster: string, id: string, peers: ReadonlyArray<{ readonly id: string }>, serve: string): string =>
  `${directory} is ${id} of ${cluster}, with ${peers.map((peer) => peer.id).join(', ')}. Now: ${serve} --id ${id} --peers … --data ${directory}\n` +
  `The first election needs all of them. Keep ${directory}: a new one would have forgotten its votes.\n`
