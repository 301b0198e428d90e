import { either } from 'fp-ts'
import { existsSync } from 'node:fs'
import { allInterfaces, isLoopback } from '../../streams/base/net/interfaces.js'
import type { ReplicaOptions } from '../../streams/replica/options.js'
import { clusterFile, groupsDirectory } from '../../streams/storage/disk/layout.js'
import { type Peer, peerNotation } from '../config/peer.js'
import type { Settings } from '../config/settings.js'
import { type CliOutcome, usage } from '../outcome.js'
import { directoryOf, type Membership, membershipOf } from './member.js'

/** The options of a server that bootstraps, joins and heals by itself (docs/production.md). */
export interface AutopilotSetup extends Pick<ReplicaOptions, 'address' | 'mayFound' | 'heal'> {
  /** False unless `--autopilot` asks for it: a wrong path must not look like a lost volume. */
  readonly mayBeEmpty: boolean
}

/**
 * The place of the server in its cluster, and its autopilot if it has one. Left: a sentence that says what is wrong.
 */
export const placeOf = (settings: Settings): either.Either<CliOutcome, Membership & { readonly autopilot?: AutopilotSetup }> => {
  const { id, peers, address, mayFound, heal } = settings
  if (id === undefined || peers === undefined) return membershipOf(settings)
  const directory = directoryOf(id, settings.data)
  const mayBeEmpty = settings.autopilot === true
  if (!mayBeEmpty && heal !== true && !existsSync(clusterFile(directory)))
    return address === undefined ? membershipOf(settings) : wrong('--address needs --autopilot. Without it, name this server in --peers.')
  if (settings.shards !== undefined || settings.etcdShards !== undefined || existsSync(groupsDirectory(directory)))
    return wrong(
      'With shards the map decides on the members, so there is no autopilot: run `rxraft init` once for each server, and leave out --autopilot and --heal.',
    )
  if (settings.lost !== undefined) return wrong('An autopilot bootstraps a cluster only with all of --peers: leave out --lost.')
  const named = address === undefined ? peers.find((peer) => peer.id === id) : { id, ...address }
  const self = named ?? likeFounders(id, peers)
  if (self === null)
    return wrong(
      `${id} is not in --peers (${peers.map((peer) => peer.id).join(', ')}): correct --id, or give this further server --address ${peerNotation.replace('NAME=', '')}.`,
    )
  const autopilot = { address: named && { host: named.host, port: named.peerPort }, mayFound, heal, mayBeEmpty }
  return either.right({ self, peers, directory, autopilot })
}

const wrong = (message: string): either.Either<CliOutcome, never> => either.left(usage('Configuration', message))

/** A further server takes the ports of the founders, and finds its host by itself. Null if their ports differ. */
const likeFounders = (id: Peer['id'], peers: ReadonlyArray<Peer>): Peer | null => {
  const first = peers[0]!
  if (peers.some(({ peerPort, httpPort }) => peerPort !== first.peerPort || httpPort !== first.httpPort)) return null
  const hosts = peers.map(({ host }) => host)
  return { ...first, id, host: hosts.every(isLoopback) ? '127.0.0.1' : allInterfaces(hosts) }
}
