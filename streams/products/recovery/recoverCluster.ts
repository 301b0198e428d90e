import { catchError, concat, concatMap, EMPTY, from as each, ignoreElements, map, mergeMap, type Observable, of } from 'rxjs'
import { rootGroup } from '../../../src/products/kv/part.js'
import { term } from '../../../src/raft/ids.js'
import { Address } from '../../../src/raft/state/address.js'
import { type Configuration, memberOf, stateMachineVersionOf, versionOf, votersOnly } from '../../../src/raft/state/configuration.js'
import type { Log } from '../../../src/raft/state/log.js'
import { versionOfCopy } from '../../../src/raft/state/version.js'
import { groupIn, mapGroup, type ShardMap } from '../../../src/products/kv/shards/map.js'
import { type Check, flag, having, list, optional } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checked } from '../../../src/options/given.js'
import { refuse } from '../../storage/refuse.js'
import { noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { readClusterRecord, writeClusterRecord } from '../../storage/disk/clusterFile.js'
import { incarnationName, name, newIdentity } from '../../storage/disk/bootstrap.js'
import { copyFiles } from '../../storage/disk/copyFiles.js'
import { copyInto } from '../../storage/copyInto.js'
import type { DiskStorage, OpenDisk } from '../../storage/disk/diskStorage.js'
import { emptyRoot, mapCommands, noRoot } from './emptyRoot.js'
import { storageError } from '../../storage/disk/errors.js'
import { type FileSystem, nodeFileSystem } from '../../storage/disk/fileSystem.js'
import { groupOnDisk, type Holdings, holdingsOf } from '../../storage/disk/holdings.js'
import type { HostStorage } from '../../storage/hostStorage.js'
import type { Identity } from '../../storage/disk/identity.js'
import { replicaDirectory, stateDirectory } from '../../storage/disk/layout.js'
import { lastly } from '../../storage/disk/lastly.js'
import { makeFilled } from '../../storage/disk/makeFilled.js'
import { randomHex } from '../../storage/disk/randomHex.js'
import { termOfNewHistory } from '../../storage/recoveredTerm.js'
import { kindIn, type LogKind } from './logKind.js'
import { historyName, newHistory } from './newHistory.js'
import { knownToMap } from '../kv/shards/rebootstrap.js'
import { type Usable, usableGroups } from './usableGroups.js'

/** The source of a recovered cluster, and what is to be different. */
export interface Recovery {
  /**
   * The storage of a server that is left. It is locked while it is read, and does not change. If it has several groups
   * (`createHost`), all of them are recovered. Of a sharded store, only those count that its map has on this machine.
   */
  readonly from: DiskStorage & Partial<HostStorage>
  /** The name of the new cluster. Default: the old name and eight digits that are drawn, as in `demo-1f0c9a7e`. */
  readonly clusterId?: string
  /** Where other servers reach this one. Default: as in the old configuration. */
  readonly peerAddress?: Address
  /** Where clients reach it. Default: as in the old configuration. */
  readonly clientAddress?: Address
  /**
   * Commands for the state machine that follow the old log. With one it can learn that acknowledged commands may be
   * missing. A function gives them for each group; a list is for group 0. Default: none. The stores of this package
   * need none.
   */
  readonly commands?: ReadonlyArray<Uint8Array> | ((group: number) => ReadonlyArray<Uint8Array>)
  /**
   * Recovers from a machine of a sharded store although it has no replica of group 0. That group then begins with the
   * users and without keys. Default false: such a machine is refused.
   */
  readonly withoutRoot?: boolean
  /** The identity of the new directory, as 32 hexadecimal digits. Default: it is drawn at random. */
  readonly incarnation?: string
}

/** The identity of the new directory, and what the old one holds. */
export interface RecoveredCluster extends Identity {
  /** The old directory, as it was found. */
  readonly former: Holdings
  /** The groups that were recovered. */
  readonly groups: ReadonlyArray<number>
}

/**
 * Begins a *new* cluster with the data of one server of an old cluster: the snapshot and the log of each group,
 * including entries that were not committed. Use it if a cluster lost the disks of a majority, or if a stranger used up
 * the terms (docs/repairs.md). The server keeps its name and is the only member. Other servers are added as to any
 * cluster. With an autopilot (`openStore`), they join when they start empty, and it waits for half of its `peers`.
 *
 * It makes a new directory, and the old one does not change. The cluster has a new name, so it lets no server of the
 * old cluster in. It also has a history of its own: a store ends all sessions, and the log goes on in a much later
 * term, which comes from the clock. Entries that name the members of the old cluster become no-ops. Terms that only a
 * stranger can have caused are lowered. Snapshot and log are copied in pieces of about 1 MiB. So is a store on the disk
 * (`diskState`), but only `rxraft recover` checks it first. The identity file is written last: after a crash the
 * directory is complete, or it is `NotBootstrapped` and can be removed.
 *
 * Errors: those of `from.open()`, and then nothing was made; `WrongIdentity` if both clusters have the same name, if
 * the directory is not empty, or if group 0 is on other machines; `Unreadable`, `StorageFull`, `StorageFailed`. Throws
 * `InvalidOption` if an option is not valid.
 *
 * @example
 * recoverCluster('./recovered/n1', { from: diskStorage('./data/n1') }).subscribe(({ clusterId }) => console.log(clusterId))
 */
export const recoverCluster = (
  directory: string,
  recovery: Recovery,
  fileSystem: FileSystem = nodeFileSystem,
): Observable<RecoveredCluster> => {
  const { from, commands = [], withoutRoot = false, ...changed } = checked(recovery, {}, checks)
  const given = typeof commands === 'function' ? commands : (group: number) => (group === rootGroup ? commands : [])
  const commandsOf = (identity: Identity, kind: LogKind, { groups, sharded }: Usable): ReadonlyArray<Uint8Array> => {
    const { group = rootGroup } = identity
    const anew = (): ReadonlyArray<Uint8Array> => [...newHistory(kind, historyName(identity)), ...given(group)]
    if (sharded === null) return anew()
    if (group === mapGroup) return [...(groups.includes(rootGroup) ? [] : mapCommands(identity.id, sharded)), ...given(group)]
    // A group without keys has no history yet. Its first leader begins one, with its prefix.
    return groupIn(sharded.shards, group)?.keys === 'Held' ? anew() : []
  }
  /** `more` is done before the new directory counts. */
  const make = (old: OpenDisk, path: string, identity: Identity, usable: Usable, more: Observable<never>): Observable<Identity> => {
    const configuration = onlyMember(holdingsOf(old), changed)
    const copy = (disk: OpenDisk, kind: LogKind): Observable<never> =>
      copyInto(disk, old, configuration, commandsOf(identity, kind, usable), firstTerm(old.recovered.log, identity, usable))
    const kind$ = usable.sharded === null ? kindIn(old) : of<LogKind>('KeyValue')
    const state$ = copyFiles(stateDirectory(old.path), stateDirectory(path), fileSystem, old.fileSystem)
    const fill = (disk: OpenDisk): Observable<never> => concat(kind$.pipe(mergeMap((kind) => copy(disk, kind))), state$, more)
    return makeFilled(path, identity, configuration, fill, fileSystem)
  }
  const makeEmptyRoot = (former: Holdings, identity: Identity, shards: ShardMap, more: Observable<never>): Observable<Identity> => {
    const configuration = onlyMember(former, changed)
    const first = [...newHistory('KeyValue', historyName(identity)), ...given(rootGroup), ...knownToMap(shards, rootGroup)]
    const empty = emptyRoot(shards, configuration)
    const begins = termOfNewHistory(empty.recovered.log.lastTerm, historyName(identity))
    const fill = (disk: OpenDisk): Observable<never> => concat(copyInto(disk, empty, configuration, first, begins), more)
    return makeFilled(directory, identity, configuration, fill, fileSystem)
  }
  const makeOthers = (usable: Usable, identity: Identity): Observable<never> =>
    each(usable.groups.filter((group) => group !== rootGroup)).pipe(
      concatMap((group) =>
        groupOnDisk(from as HostStorage, group)
          .open()
          .pipe(
            mergeMap((old) =>
              make(old, replicaDirectory(directory, group, 1), { ...identity, group }, usable, EMPTY).pipe(lastly(() => old.close())),
            ),
          ),
      ),
      ignoreElements(),
    )
  const makeAll = (old: OpenDisk, former: Holdings, identity: Identity, usable: Usable): Observable<Identity> => {
    const { groups, sharded } = usable
    if (identity.clusterId === former.clusterId) return sameCluster(identity)
    const others = concat(makeOthers(usable, identity), foundAnew(old, directory, identity, fileSystem))
    if (sharded === null || groups.includes(rootGroup)) return make(old, directory, identity, usable, others)
    if (!withoutRoot) return noRoot(former, sharded.shards)
    return makeEmptyRoot({ ...former, configuration: sharded.members }, identity, sharded.shards, others)
  }
  return from.open().pipe(
    mergeMap((old) => {
      const former = holdingsOf(old)
      const identity = identityAfter(former, changed)
      return usableGroups(from).pipe(
        mergeMap((usable) => makeAll(old, former, identity, usable).pipe(map(() => ({ ...identity, former, groups: usable.groups })))),
        lastly(() => old.close()),
      )
    }),
  )
}

/**
 * A map of shards takes no report of a term before the last one that it knows, and this replica may have missed that.
 * A group that the map tells to bootstrap again keeps its term, or it would seem to have done so.
 */
const firstTerm = (log: Log, identity: Identity, { sharded }: Usable): number | undefined => {
  const inMap = sharded === null ? undefined : groupIn(sharded.shards, identity.group ?? rootGroup)
  if (inMap?.refounded !== undefined && inMap.replicas[identity.id] === 'Founder') return undefined
  return termOfNewHistory(term(Math.max(log.lastTerm, inMap?.toldAt.term ?? 0)), historyName(identity))
}

/**
 * The directory of an autopilot begins a founding of its own. It is the only founder, unless an operator made the old
 * cluster: that one heals only if it is asked to. The old founding is of no use, so it may be damaged.
 */
const foundAnew = (old: OpenDisk, directory: string, { id, clusterId, incarnation }: Identity, fileSystem: FileSystem): Observable<never> =>
  readClusterRecord(old.path, old.fileSystem).pipe(
    catchError(() => of(noCluster)),
    mergeMap((former) => {
      if (former === null) return EMPTY
      const founders = former.founding?.founders.length === 0 ? [] : [{ id, incarnation }]
      return writeClusterRecord(directory, { founding: { clusterId, founders }, expelled: [] }, fileSystem)
    }),
  )

const bytes: Check = (option, value) => {
  if (!(value instanceof Uint8Array)) throw new InvalidOption(option, 'must be a list of Uint8Array')
}

const address: Check = (option, value) => {
  if (!Address.is(value)) throw new InvalidOption(option, `must be an address: { host: '10.0.0.1', port: 7501 }`)
}

const checks = {
  from: having('open'),
  clusterId: optional(name),
  peerAddress: optional(address),
  clientAddress: optional(address),
  commands: optional((option, value) => {
    if (typeof value !== 'function') list(bytes)(option, value)
  }),
  withoutRoot: optional(flag),
  incarnation: optional(incarnationName),
}

type Changed = Omit<Recovery, 'from' | 'commands' | 'withoutRoot'>

const identityAfter = ({ id, clusterId: old }: Holdings, { clusterId = successorOf(old), incarnation }: Changed): Identity =>
  newIdentity({ id, clusterId, ...(incarnation !== undefined && { incarnation }) })

/** The digits are random. So two servers of one cluster, both recovered by mistake, belong to different clusters. */
const successorOf = (clusterId: string): string => {
  const first = clusterId.replace(/-[0-9a-f]{8}$/, '')
  return `${first.slice(0, 55)}-${randomHex(4)}`
}

/** The server, with the versions of the old cluster, and with the addresses that it had there unless it has moved. */
const onlyMember = ({ id, configuration }: Holdings, { peerAddress, clientAddress }: Changed): Configuration => {
  const former = memberOf(configuration, id)
  const [peers, clients] = [peerAddress ?? former?.peerAddress, clientAddress ?? former?.clientAddress]
  const member = { id, ...(peers && { peerAddress: peers }), ...(clients && { clientAddress: clients }) }
  const only = { ...votersOnly([member]), version: versionOfCopy(versionOf(configuration)) }
  const stateMachineVersion = stateMachineVersionOf(configuration)
  return stateMachineVersion === 1 ? only : { ...only, stateMachineVersion }
}

/** With the same name, servers of the old cluster that still run would take the new server for one of theirs. */
const sameCluster = ({ clusterId }: Identity): Observable<never> =>
  refuse(
    storageError(
      'WrongIdentity',
      `${clusterId} is the name of the old cluster. Give the new cluster another name, or servers of the old cluster would take this server for one of theirs.`,
    ),
  )
