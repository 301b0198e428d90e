import { either } from 'fp-ts'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, realpath } from 'node:fs/promises'
import { resolve } from 'node:path'
import { concat, from, lastValueFrom, type Observable } from 'rxjs'
import { mapGroup } from '../../src/products/kv/shards/map.js'
import { checkStates, type StateBesideLog } from '../../streams/products/kv/disk/checkBeside.js'
import { type ClusterRecord, noCluster } from '../../src/raft/autopilot/clusterRecord.js'
import { ensureDirectory, readClusterRecord, writeClusterRecord } from '../../streams/storage/disk/clusterFile.js'
import { bootstrapToJoin } from '../../streams/storage/disk/bootstrapToJoin.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { groupOnDisk, type Holdings, readHoldings } from '../../streams/storage/disk/holdings.js'
import { type Identity, readIdentity } from '../../streams/storage/disk/identity.js'
import { clusterFile, dataDirectoryOf, groupsDirectory, stateDirectory } from '../../streams/storage/disk/layout.js'
import { ownerOf, repairIdentity } from '../../streams/storage/disk/repairIdentity.js'
import type { HostStorage } from '../../streams/storage/hostStorage.js'
import { messageOf } from '../client/backupFile.js'
import { changeMembers } from '../client/members.js'
import { checkingStore } from '../client/progress.js'
import type { Command, CommandCall } from '../command.js'
import { type CommandError, expected, firstSentence, refusedAtDirectory, refusedBy } from '../commandError.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'
import { setAsideReplica } from '../server/damagedReplica.js'
import { setAside } from '../server/setAside.js'
import { stateIn } from '../server/state.js'
import { groupName } from '../view/stepText.js'
import { votersIn } from '../view/directory.js'

/** `rxraft repair DIR`: brings back a server whose data directory is damaged. */
export const repair: Command = async (call) => {
  const named = dataDirectoryOf(resolve(call.args[0] ?? ''))
  // Where a link leads to another disk, the new directory belongs there too.
  const directory = await realpath(named).catch(() => named)
  const notices: string[] = []
  const storage = diskStorage(directory, { notify: ({ message }) => notices.push(message) })
  const owner = await attempt(readIdentity(directory))
  const damaged = either.isRight(owner) ? await damagedGroups(storage) : []
  if (either.isRight(owner) && damaged.length > 0) return replaceReplicas(call, directory, owner.right, damaged)
  const found = await attempt(readHoldings(storage))
  if (either.isRight(found)) {
    const record = await attempt(readClusterRecord(directory))
    if (either.isLeft(record)) return withoutFounding(call, directory, found.right, record.left)
    for (const state of await lastValueFrom(checkStates(storage, checkingStore(call.io)))) {
      if (either.isLeft(state.found)) return repairState(call, directory, found.right, state, state.found.left)
      // Its snapshot may have the wrong keys too. So it needs the others.
      if (state.isOutvoted) return repairState(call, directory, found.right, { ...state, isInLog: false }, outvotedIn(directory))
    }
  }
  if (either.isRight(found) && notices.length > 0)
    return done({ directory, damaged: true, lost: false }, `${notices.join('\n')}\nStart ${found.right.id} as before.\n`)
  if (either.isRight(found)) return done({ directory, damaged: false }, `${directory} is whole: there is nothing to repair.\n`)
  const damage = found.left
  if (damage._tag !== 'Corrupt' && damage._tag !== 'Unsupported') return refusedAtDirectory(damage)
  const identity = await attempt(repairIdentity(directory))
  if (either.isRight(identity)) return done({ directory, damaged: true, lost: false }, identityText(directory, identity.right))
  // A later version of rxraft may have written the directory. That is no damage.
  if (damage._tag === 'Unsupported') return refusedBy(damage)
  const former = await attempt(ownerOf(directory))
  return either.isLeft(former) ? refusedBy(damage) : replaceDirectory(call, directory, former.right, damage)
}

/** The log is whole, but nothing says which founding it belongs to. */
const withoutFounding = async (call: CommandCall, directory: string, holdings: Holdings, damage: CommandError): Promise<CliOutcome> => {
  if (damage._tag !== 'Corrupt') return refusedBy(damage)
  if (votersIn(holdings).some((id) => id !== holdings.id)) return replaceDirectory(call, directory, holdings, damage)
  const advice = `Nothing was changed. ${holdings.id} is the only voter, and its log is whole: \`rxraft recover ${directory} NEW-DIR\` keeps all data.`
  return refused(damage._tag, `${firstSentence(damage)} ${advice}`)
}

const outvotedIn = (directory: string): CommandError => ({
  _tag: 'Corrupt',
  message: `The keys in ${directory} differ from those of the majority. The server needs them from the others.`,
})

const attempt = <A>(source: Observable<A>): Promise<either.Either<CommandError, A>> =>
  lastValueFrom(source).then(
    (value) => either.right(value),
    (error: unknown) => either.left(expected(error)),
  )

interface DamagedGroup {
  readonly group: number
  readonly damage: CommandError
}

/** The groups of a sharded store that cannot be read. */
const damagedGroups = async (storage: HostStorage): Promise<ReadonlyArray<DamagedGroup>> => {
  const groups = either.getOrElse((): ReadonlyArray<number> => [])(await attempt(from(storage.groups())))
  const damaged: DamagedGroup[] = []
  for (const group of groups.length > 1 ? groups : []) {
    const read = await attempt(readHoldings(groupOnDisk(storage, group)))
    if (either.isLeft(read)) damaged.push({ group, damage: read.left })
  }
  return damaged
}

/** The machine comes back to each of these groups as a new member, as `replaceDirectory` says. The others stay. */
const replaceReplicas = async (
  call: CommandCall,
  directory: string,
  owner: Identity,
  damaged: ReadonlyArray<DamagedGroup>,
): Promise<CliOutcome> => {
  const other = damaged.find(({ damage }) => damage._tag !== 'Corrupt')
  if (other !== undefined) return refusedAtDirectory(other.damage)
  const { json, io, settings } = call
  const { id } = owner
  const made: Array<{ readonly group: number; readonly incarnation: string }> = []
  for (const { group, damage } of damaged) {
    const { kept, incarnation } = await setAsideReplica(directory, group, owner)
    made.push({ group, incarnation })
    await print(json ? io.stderr : io.stdout, `${firstSentence(damage)}\nThe replica of ${groupName(group)} is kept as ${kept}.\n`)
  }
  await print(json ? io.stderr : io.stdout, `Start ${id}: it gets the ${made.length === 1 ? 'group' : 'groups'} from the others.\n`)
  // The members of the map's group are those of the whole store.
  const outcomes = await Promise.all(
    made.map(({ group, incarnation }) =>
      changeMembers(
        { ...call, settings: group === mapGroup ? settings : { ...settings, group } },
        { remove: [id], add: [{ id, incarnation }] },
      ),
    ),
  )
  const failure = outcomes.find((outcome) => outcome._tag !== 'Done')
  return failure === undefined
    ? outcomes[0]!
    : { ...failure, message: `${failure.message} When a majority serves, start ${id}, and say \`rxraft member readmit ${id}\`.` }
}

/** The log and the votes are whole. If the log has the whole store too, the server needs no other one. */
const repairState = async (
  call: CommandCall,
  directory: string,
  identity: Identity,
  { group, directory: state, isInLog }: StateBesideLog,
  damage: CommandError,
): Promise<CliOutcome> => {
  if (damage._tag !== 'Corrupt') return refusedBy(damage)
  if (!isInLog)
    return existsSync(groupsDirectory(directory))
      ? replaceReplicas(call, directory, await lastValueFrom(readIdentity(directory)), [{ group, damage }])
      : replaceDirectory(call, directory, identity, damage)
  let kept: string
  try {
    kept = await setAside(directory, state, `damaged-state-${randomBytes(4).toString('hex')}`)
    await mkdir(state, { mode: 0o700 })
  } catch (error) {
    return refused('NotMoved', `${damage.message} ${state} cannot be moved (${messageOf(error)}). Move it, and make an empty one.`)
  }
  const text = `${firstSentence(damage)}\nIt is kept as ${kept}. Start ${identity.id} as before: it makes the store anew from its log. Nothing is lost.\n`
  return done({ directory, damaged: true, lost: false, kept }, text)
}

const identityText = (directory: string, { id }: Identity): string =>
  `Both files with the identity were damaged, and are written again from the log. ${id} has lost nothing. Start it as before, with the directory ${directory}\n`

/**
 * The damaged directory may lack entries that the server acknowledged, and votes. So the server comes back as a new
 * member under its name, and a majority that does not count it must agree (§6).
 */
const replaceDirectory = async (
  call: CommandCall,
  directory: string,
  { id, clusterId, incarnation: former }: Identity,
  damage: CommandError,
): Promise<CliOutcome> => {
  const record = await recordOf(directory)
  let kept: string
  try {
    kept = await setAside(directory, directory, `damaged-${former.slice(0, 8)}`)
  } catch (error) {
    const next = record === null ? byHand(id, clusterId) : `start ${id} as before.`
    return refused(
      'NotMoved',
      `${firstSentence(damage)} The files of ${directory} cannot be moved (${messageOf(error)}). Move them, then: ${next}`,
    )
  }
  // A server keeps its store on the disk if it finds this directory.
  const keepState = async (): Promise<void> => {
    if (stateIn(kept, undefined, () => undefined) !== undefined) await mkdir(stateDirectory(directory), { mode: 0o700 })
  }
  if (record !== null) {
    // A directory that knows its founding, and is none of the founders, never bootstraps another cluster.
    await lastValueFrom(concat(ensureDirectory(directory, { id, clusterId }), writeClusterRecord(directory, record)), {
      defaultValue: null,
    })
    await keepState()
    return done({ directory, damaged: true, kept }, `${firstSentence(damage)}\n${keptText(directory, kept, id)}${byItself(record)}`)
  }
  const made = await attempt(bootstrapToJoin(directory, { id, clusterId }))
  if (either.isLeft(made)) return refusedBy(made.left)
  await keepState()
  const { json, io } = call
  await print(json ? io.stderr : io.stdout, `${firstSentence(damage)}\n${keptText(directory, kept, id)}`)
  const outcome = await changeMembers(call, { remove: [id], add: [{ id, incarnation: made.right.incarnation }] })
  return outcome._tag === 'Done' ? outcome : { ...outcome, message: `${outcome.message} ${afterwards(id)}` }
}

/** Null for a directory without an autopilot. */
const recordOf = async (directory: string): Promise<ClusterRecord | null> => {
  if (!existsSync(clusterFile(directory))) return null
  const read = await attempt(readClusterRecord(directory))
  return either.isRight(read) ? read.right : noCluster
}

const byItself = ({ founding }: ClusterRecord): string =>
  `The leader admits it by itself${founding?.founders.length === 0 ? ', if the servers have the option `heal`' : ''}. That needs a majority without it. ` +
  'If there is none, recover from the whole directory of another server (`rxraft recover`), or restore a backup.\n'

const byHand = (id: string, clusterId: string): string =>
  `\`rxraft init --join --id ${id} --cluster ${clusterId} --data DIR\`, start the server, and \`rxraft member readmit ${id}\`.`

const keptText = (directory: string, kept: string, id: string): string =>
  `It is kept as ${kept}, and ${directory} is empty now. Start ${id}: it gets everything from the others.\n`

const afterwards = (id: string): string =>
  `The empty directory is ready. When a majority serves, start ${id}, and say \`rxraft member readmit ${id}\`, or \`promote\` if it is a learner already.`
