import { setTimeout as pause } from 'node:timers/promises'
import { Chance } from '../../src/raft/autopilot/permission.js'
import { printable } from '../../streams/base/text/printable.js'
import type { Command, CommandCall } from '../command.js'
import { peerAddressOf } from '../config/peer.js'
import { done, type CliOutcome, refused, unknown } from '../outcome.js'
import { ask, retryMs } from './ask.js'
import { type Cluster, withCluster } from './cluster.js'

/** The founders get so long to start, to find each other and to elect their first leader. */
const foundingMs = 20_000

/** `rxraft found`. One founder takes the request, and tells the others. */
export const found: Command = (call) => withCluster(atPortsOfServers(call), untilFounded)

/** Asks until a replica has data. A founder closes its port for a moment when it founds, and may only be starting. */
const untilFounded = async (cluster: Cluster): Promise<CliOutcome> => {
  const deadline = performance.now() + (cluster.timeouts.givenMs ?? foundingMs)
  const permitted = new Set<string | null>()
  /** True once a request had no answer. It may have founded the cluster. */
  let isUnsure = false
  for (;;) {
    const answer = await ask(cluster, { request: { _tag: 'Found' }, timeoutMs: 2_000, result: Chance, onResult: done })
    const chance = answer._tag === 'Done' ? (answer.details as Chance) : null
    if (chance?._tag === 'Exists')
      return isUnsure && !permitted.has(chance.clusterId)
        ? unknown('Indeterminate', mayBeNew)
        : outcomeOf(chance, permitted.has(chance.clusterId))
    isUnsure ||= answer._tag === 'Unknown'
    if (chance?._tag === 'Possible') permitted.add(chance.clusterId)
    const isFinal = answer._tag === 'Refused' && answer.reason !== 'Unavailable' && permitted.size === 0
    if (isFinal || performance.now() >= deadline) {
      if (permitted.size > 0) return unknown('Indeterminate', begun)
      return chance?._tag === 'Impossible' ? refused('NotFounded', `Nothing was founded: ${printable(chance.why)}.`) : answer
    }
    await pause(retryMs)
  }
}

const begun = 'The founding has begun, and has no leader yet. Check that all founders run, and then run this command again.'

const mayBeNew = 'The cluster exists now. A founder did not answer in time, so this command may have founded it: look at its data.'

const outcomeOf = ({ clusterId, through }: Extract<Chance, { readonly _tag: 'Exists' }>, isNew: boolean): CliOutcome =>
  done(
    { isNew, clusterId },
    isNew
      ? `The new, empty cluster ${printable(clusterId!)} is founded.\n`
      : `The cluster exists already, and ${through} has its data. Nothing was changed.\n`,
  )

/**
 * The settings of `rxraft serve` name the founders in `peers`, and the certificate for their ports in `peerCert`. Their
 * `cert` is that for clients, so it counts only as a flag.
 */
const atPortsOfServers = (call: CommandCall): CommandCall => {
  const { settings, options } = call
  const { peers, peerCa, peerCert, peerKey, ca, cert, key, ...others } = settings
  if (peers === undefined && peerCert === undefined) return call
  const named = peers?.map((peer) => ({ id: peer.id, address: peerAddressOf(peer) }))
  const replicas = options['peers'] === undefined ? (settings.replicas ?? named) : named
  const proof = options['cert'] === undefined ? { ca: peerCa, cert: peerCert, key: peerKey } : { ca: ca ?? peerCa, cert, key }
  const given = Object.entries({ replicas, ...proof }).filter(([, value]) => value !== undefined)
  return { ...call, settings: { ...others, ...Object.fromEntries(given) } }
}
