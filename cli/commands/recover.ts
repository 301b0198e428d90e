import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { either } from 'fp-ts'
import { lastValueFrom } from 'rxjs'
import { rootGroup } from '../../src/products/kv/part.js'
import type { Address } from '../../src/raft/state/address.js'
import { membersOf } from '../../src/raft/state/configuration.js'
import { checkStates } from '../../streams/products/kv/disk/checkBeside.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { type Holdings, readHoldings } from '../../streams/storage/disk/holdings.js'
import { clusterFile } from '../../streams/storage/disk/layout.js'
import { kindOfLog, type LogKind } from '../../streams/products/recovery/logKind.js'
import { recoverCluster, type RecoveredCluster } from '../../streams/products/recovery/recoverCluster.js'
import { usableGroups } from '../../streams/products/recovery/usableGroups.js'
import { connecting } from '../client/connecting.js'
import { ask } from '../client/status.js'
import { checkingStore } from '../client/progress.js'
import { isSecure } from '../client/withClient.js'
import { urlAt } from '../../streams/base/http/connector.js'
import type { Command } from '../command.js'
import { type CommandError, firstSentence, refusedAtDirectory, refusedBy } from '../commandError.js'
import { addressesOf, inUrl, type Peer } from '../config/peer.js'
import type { Settings } from '../config/settings.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { clusterOf } from '../server/clusterOf.js'
import { count } from '../view/format.js'
import { directoryDetails, directoryText, listed, votersIn } from '../view/directory.js'

/** How long to wait for the answer of a machine that is probably gone. */
const answerMs = 2_000

/** `rxraft recover`: begins a new cluster with the data of one server, after the loss of a majority. */
export const recover: Command = async ({ args: [from = '', directory = ''], settings, options, io }) => {
  const { peers = [] } = settings
  const storage = diskStorage(from)
  try {
    const held = await lastValueFrom(readHoldings(storage))
    // A damaged cluster.json is one of the reasons to recover.
    const root = { ...held, clusterId: await clusterOf(from, held).catch(() => held.clusterId) }
    const { sharded } = await lastValueFrom(usableGroups(storage))
    if (sharded === null && root.lastIndex === 0 && membersOf(root.configuration).length === 0)
      return refused(
        'Empty',
        `${from} has no data: ${root.id} has not joined its cluster. Recover from another server, or restore a backup.`,
      )
    // Group 0 may know only some machines. The map's group has all.
    const former = sharded === null ? root : { ...root, configuration: sharded.members }
    const running = await answering(former, settings)
    if (running.length > 0) return refused('StillRunning', stopThem(former, running), { running })
    for (const { found, isInLog } of await lastValueFrom(checkStates(storage, checkingStore(io))))
      if (either.isLeft(found)) return damagedStore(from, found.left, isInLog)
    const moved = peers.find(({ id }) => id === former.id)
    const kind = sharded === null ? await lastValueFrom(kindOfLog(storage)) : 'KeyValue'
    const recovery = {
      from: storage,
      withoutRoot: options['withoutRoot'] === true,
      ...(moved && addressesOf(moved)),
    }
    const recovered = await lastValueFrom(recoverCluster(directory, recovery))
    const machines = sharded === null ? null : Object.keys(sharded.shards.machines).filter((machine) => machine !== former.id)
    const { id, clusterId, incarnation, groups } = recovered
    const details = { id, cluster: clusterId, incarnation, directory, from, groups, mayLackWritesOf: machines ?? others(former) }
    const named = { ...recovered, former: { ...recovered.former, clusterId: root.clusterId } }
    return done(
      { ...details, former: directoryDetails(root) },
      summaryOf(from, directory, named, { configuration: former.configuration, machines, moved, kind }),
    )
  } catch (error) {
    return refusedAtDirectory(error)
  }
}

/**
 * The members of the old cluster that answer servers or clients. Two clusters must not serve the same clients. A
 * refusal is an answer too, because this command may lack a user or a certificate.
 */
const answering = ({ configuration }: Holdings, settings: Settings): Promise<ReadonlyArray<string>> =>
  connecting(settings, async (connector) => {
    const isServing = async (address: Address): Promise<boolean> => {
      const { answer } = await ask(connector, urlAt({ ...address, isSecure: isSecure(settings) }), answerMs)
      return either.isRight(answer) || answer.left.tag !== 'Unavailable'
    }
    const asked = membersOf(configuration).map(async ({ id, clientAddress, peerAddress }) => {
      const answers = await Promise.all([peerAddress && isListening(peerAddress), clientAddress && isServing(clientAddress)])
      return answers.includes(true) ? [id] : []
    })
    return (await Promise.all(asked)).flat()
  })

const isListening = async (address: Address): Promise<boolean> => {
  const socket = connect(address)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(answerMs) })
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

const stopThem = ({ clusterId }: Holdings, running: ReadonlyArray<string>): string =>
  `${listed(running)} still ${running.length === 1 ? 'answers' : 'answer'}. If a majority of ${clusterId} can be started, start it, and nothing is lost. ` +
  'Otherwise stop every server first, or clients would write to two clusters. If you only want to read this directory, recover it on a ' +
  'machine that cannot reach the cluster (docs/repairs.md#two-histories). Nothing was done.'

/** A store on the disk that cannot be read, while the log beside it can. */
const damagedStore = (from: string, damage: CommandError, isInLog: boolean): CliOutcome => {
  if (damage._tag !== 'Corrupt') return refusedBy(damage)
  const next = isInLog
    ? `The log has all of it: run \`rxraft repair ${from}\`, and then this command again.`
    : 'The log has only the end of it. Recover from the directory of another server, or restore a backup.'
  return refused(damage._tag, `${firstSentence(damage)} Nothing was done. ${next}`)
}

const others = (former: Holdings): ReadonlyArray<string> => votersIn(former).filter((id) => id !== former.id)

interface Circumstances extends Pick<Holdings, 'configuration'> {
  /** The other machines in the map; null if the store has no shards. */
  readonly machines: ReadonlyArray<string> | null
  readonly moved: Peer | undefined
  readonly kind: LogKind
}

/** What is kept, what may be gone, and the next steps. */
const summaryOf = (from: string, directory: string, recovered: RecoveredCluster, circumstances: Circumstances): string => {
  const { id, clusterId, former, groups } = recovered
  const { lastIndex, commitIndex } = former
  const gone = others(former)
  const ofRoot = [
    `${directoryText(from, former)} It has not changed.`,
    gone.length === 0
      ? `No acknowledged write is lost: ${id} was the only voter.`
      : `WRITES MAY BE LOST: those after entry ${count(lastIndex)} that ${listed(gone)} acknowledged without ${id}. ${id} cannot know how many.`,
    ...(lastIndex === commitIndex
      ? []
      : [`${id} knew entries up to ${count(commitIndex)} to be committed. The new cluster keeps the later ones too.`]),
  ]
  return [
    ...(groups.includes(rootGroup)
      ? ofRoot
      : [`THE KEYS OF GROUP 0 ARE LOST: ${id} has no replica of it. It begins with the users and no keys.`]),
    '',
    `${directory} is ${id} of the new cluster ${clusterId}, and its only member. Next:`,
    ...nextSteps(directory, recovered, circumstances),
    `Never start a server from a directory of ${existsSync(clusterFile(from)) ? 'the old cluster' : former.clusterId} again: a majority of them would serve your clients too.`,
    '',
  ].join('\n')
}

/** They depend on what runs the directory: an autopilot, a program of its own, or `rxraft serve`. */
const nextSteps = (
  directory: string,
  { id, clusterId, groups }: RecoveredCluster,
  { configuration, machines, moved, kind }: Circumstances,
): ReadonlyArray<string> => {
  if (existsSync(clusterFile(directory)))
    return [
      `  Start ${id} as before, with ${directory} as its data directory.`,
      '  Start the others as before, each with an empty directory. They join by themselves.',
    ]
  if (kind === 'Other' || kind === 'Store')
    return [
      `  Start ${id} with ${directory} as its data directory, and with the clusterId ${clusterId}.`,
      '  Make a new directory for each other server with `bootstrapToJoin`, start it, and add it with `changeMembership`.',
    ]
  const self = moved === undefined ? membersOf(configuration).find((member) => member.id === id) : addressesOf(moved)
  const [peers, clients] = [self?.peerAddress, self?.clientAddress]
  const address = peers && clients ? `${inUrl(peers.host)}:${peers.port}/${clients.port}` : 'HOST:PEER-PORT/HTTP-PORT'
  return [
    `  rxraft serve --id ${id} --cluster ${clusterId} --peers ${id}=${address} --data ${directory}`,
    ...(machines === null ? [] : shardsText(groups, machines)),
    'Then add other servers, each with a new directory:',
    `  rxraft init --join --id NAME --cluster ${clusterId} --data DIR`,
    `  rxraft serve …, and rxraft ${machines === null ? 'member add' : 'shards join'} …`,
  ]
}

/** A sharded store: its map still has the lost machines. It waits for a machine until the last one has left. */
const shardsText = (groups: ReadonlyArray<number>, gone: ReadonlyArray<string>): ReadonlyArray<string> => [
  `It has the groups ${listed(groups.map(String))} of the sharded store. Keys of other groups are lost, and the last writes to these may be.`,
  'Each other group begins again without keys after `rxraft shards recover GROUP --force`.',
  ...(gone.length === 0
    ? []
    : [
        'Remove the lost machines from the map, all at once. It takes about a minute:',
        `  ${gone.map((id) => `rxraft shards leave ${id} --force`).join(' & ')}`,
      ]),
]
