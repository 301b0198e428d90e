import { from, type Observable, throwError } from 'rxjs'
import { isNodeId, type NodeId } from '../../src/raft/ids.js'
import type { Configuration } from '../../src/raft/state/configuration.js'
import type { HostNetwork } from '../network/hostNetwork.js'
import type { Network } from '../network/network.js'
import { having, whole } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { checked } from '../../src/options/given.js'
import type { Fill, Founders, HostStorage } from '../storage/hostStorage.js'
import type { Storage } from '../storage/storage.js'

/** The parts that all groups of a machine share. */
export interface HostOptions {
  /** This machine. Its servers have the same name in every group. */
  readonly id: string
  /** The connections that all groups share: a `tcpNetwork`, or `host(id)` of a `memoryNetwork`. */
  readonly network: HostNetwork
  /** The storage that holds the data of all groups, such as a `diskStorage` or a `memoryStorage`. */
  readonly storage: HostStorage
}

/** The options for the server of one group: `createRaft`, `createKvServer` and `createStore` take them. */
export interface Group {
  readonly id: NodeId
  /** Carries only the messages of this group, over the connections of the host. */
  readonly network: Network
  /** The part of the host's storage that has the log, the vote and the snapshots of this group. */
  readonly storage: Storage
  /** Its number, a label of the metrics. */
  readonly group: number
}

/** A machine that runs servers of several groups, each with its own log, term and members. */
export interface Host {
  readonly id: NodeId
  /**
   * Returns the options for this machine's server of a group. Only one server can use them at a time. `founders` are
   * the first members of the group, and must be the same on each of them. Pass `[]` to join a running group. Only the
   * first start reads them, so you may always pass them. Without them, a new group fails with `NotBootstrapped`.
   * Groups have the numbers 0 to 4,294,967,295.
   */
  group(group: number, founders?: Founders): Group
  /** Emits the numbers of the groups that are stored here, ascending. */
  groups(): Observable<ReadonlyArray<number>>
  /**
   * Deletes what a group has stored, after its server has stopped. Remove this machine from the members first. If the
   * group comes back, it begins without members, and the others take it for a new server. Group 0 is always there, so
   * its removal leaves an empty one.
   */
  remove(group: number): Observable<never>
  /**
   * Replaces what a group has stored by a copy that `fill` makes, after its server has stopped. The copy belongs to a
   * new server with these members. Fails if the storage cannot do this.
   */
  replace(group: number, configuration: Configuration, fill: Fill): Observable<never>
}

/**
 * Runs several groups on one network and one storage: one port, one directory. Each group is a cluster of its own, with
 * its own leader. Group 0 is what a server without a host has. Throws `InvalidOption`.
 *
 * @example
 * const cluster = ['n1', 'n2', 'n3']
 * const network = memoryNetwork()
 * const hosts = cluster.map((id) => createHost({ id, network: network.host(id), storage: memoryStorage(cluster) }))
 * const servers = hosts.flatMap((host) => [createRaft(host.group(0)), createRaft(host.group(1, cluster))])
 * for (const server of servers) server.start()
 */
export const createHost = (options: HostOptions): Host => {
  const { id, network, storage } = checked(options, {}, checks)
  if (!isNodeId(id)) throw new InvalidOption('id', `must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(id)}`)
  return {
    id,
    group: (group, founders) => {
      aGroup('group', group)
      return { id, group, network: network.group(group), storage: storage.group(group, founders) }
    },
    groups: () => from(storage.groups()),
    remove: (group) => {
      aGroup('group', group)
      return from(storage.remove(group))
    },
    replace: (group, configuration, fill) => {
      aGroup('group', group)
      return from(storage.replace?.(group, configuration, fill) ?? throwError(() => new InvalidOption('storage', 'has no `replace`')))
    },
  }
}

/** The number of a group takes 32 bits in a frame. */
const aGroup = whole(0, 2 ** 32 - 1)
const checks = { id: () => undefined, network: having('group'), storage: having('group', 'groups', 'remove') }
