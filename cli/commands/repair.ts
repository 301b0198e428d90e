import { either } from 'fp-ts'
import { randomBytes } from 'node:crypto'
import { mkdir, realpath, rename } from 'node:fs/promises'
import { resolve } from 'node:path'
import { from, lastValueFrom, type Observable } from 'rxjs'
import { checkStates, type StateBesideLog } from '../../streams/kv/disk/checkBeside.js'
import { bootstrapToJoin } from '../../streams/raft/storage/disk/bootstrapToJoin.js'
import { diskStorage } from '../../streams/raft/storage/disk/diskStorage.js'
import { groupOnDisk, readHoldings } from '../../streams/raft/storage/disk/holdings.js'
import type { Identity } from '../../streams/raft/storage/disk/identity.js'
import { dataDirectoryOf, stateDirectory } from '../../streams/raft/storage/disk/layout.js'
import { ownerOf, repairIdentity } from '../../streams/raft/storage/disk/repairIdentity.js'
import type { HostStorage } from '../../streams/raft/storage/hostStorage.js'
import { messageOf } from '../client/backupFile.js'
import { changeMembers } from '../client/members.js'
import { checkingStore } from '../client/progress.js'
import type { Command, CommandCall } from '../command.js'
import { type CommandError, expected, firstSentence, refusedBy } from '../commandError.js'
import { done, type Outcome, refused } from '../outcome.js'
import { print } from '../print.js'
import { setAside } from '../server/damagedReplica.js'
import { stateIn } from '../server/state.js'

/** `rxraft repair DIR`: brings back a server whose data directory is damaged. */
export const repair: Command = async (call) => {
  const named = dataDirectoryOf(resolve(call.args[0] ?? ''))
  // Where a link leads to another disk, the new directory belongs there too.
  const directory = await realpath(named).catch(() => named)
  const notices: string[] = []
  const storage = diskStorage(directory, { notify: ({ message }) => notices.push(message) })
  const found = await attempt(readHoldings(storage))
  if (either.isRight(found)) {
    const damaged = await damagedGroup(storage)
    if (damaged !== null) return replaceReplica(call, directory, found.right, damaged)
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
  if (damage._tag !== 'Corrupt' && damage._tag !== 'Unsupported') return refusedBy(damage)
  const identity = await attempt(repairIdentity(directory))
  if (either.isRight(identity)) return done({ directory, damaged: true, lost: false }, identityText(directory, identity.right))
  // A later version of rxraft may have written the directory. That is no damage.
  if (damage._tag === 'Unsupported') return refusedBy(damage)
  const owner = await attempt(ownerOf(directory))
  return either.isLeft(owner) ? refusedBy(damage) : replaceDirectory(call, directory, owner.right, damage)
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

/** The first group beside group 0 that cannot be read; null if all are whole. */
const damagedGroup = async (storage: HostStorage): Promise<DamagedGroup | null> => {
  for (const group of await lastValueFrom(from(storage.groups()))) {
    const read = group === 0 ? null : await attempt(readHoldings(groupOnDisk(storage, group)))
    if (read !== null && either.isLeft(read)) return { group, damage: read.left }
  }
  return null
}

/** A group of a sharded store: the server comes back to it as a new member, as `replaceDirectory` says. */
const replaceReplica = async (
  call: CommandCall,
  directory: string,
  { id, incarnation: former }: Identity,
  { group, damage }: DamagedGroup,
): Promise<Outcome> => {
  if (damage._tag !== 'Corrupt') return refusedBy(damage)
  const { kept, incarnation } = await setAside(directory, group, former)
  const { json, io, settings } = call
  const text = `${firstSentence(damage)}\nThe replica of group ${group} is kept as ${kept}. Start ${id}: it gets the group from the others.\n`
  await print(json ? io.stderr : io.stdout, text)
  return changeMembers({ ...call, settings: { ...settings, group } }, { remove: [id], add: [{ id, incarnation }] })
}

/** The log and the votes are whole. If the log has the whole store too, the server needs no other one. */
const repairState = async (
  call: CommandCall,
  directory: string,
  identity: Identity,
  { group, directory: state, isInLog }: StateBesideLog,
  damage: CommandError,
): Promise<Outcome> => {
  if (damage._tag !== 'Corrupt') return refusedBy(damage)
  if (!isInLog)
    return group === 0 ? replaceDirectory(call, directory, identity, damage) : replaceReplica(call, directory, identity, { group, damage })
  const kept = `${directory}.damaged-state-${randomBytes(4).toString('hex')}`
  try {
    await rename(state, kept)
    await mkdir(state, { mode: 0o700 })
  } catch (error) {
    return refused(
      'NotMoved',
      `${damage.message} ${state} cannot be moved to ${kept} (${messageOf(error)}). Move it, and make an empty one.`,
    )
  }
  const text = `${firstSentence(damage)}\nIt is kept as ${kept}. Start ${identity.id} as before: it makes the store anew from its log. Nothing is lost.\n`
  return done({ directory, damaged: true, lost: false, kept }, text)
}

const identityText = (directory: string, { id }: Identity): string =>
  `Both files with the identity were damaged, and are written again from the log. ${id} has lost nothing. Start it as before, with --data ${directory}\n`

/**
 * The damaged directory may lack entries that the server acknowledged, and votes. So the server comes back as a new
 * member under its name, and a majority that does not count it must agree (§6).
 */
const replaceDirectory = async (
  call: CommandCall,
  directory: string,
  { id, clusterId, incarnation: former }: Identity,
  damage: CommandError,
): Promise<Outcome> => {
  const kept = `${directory}.damaged-${former.slice(0, 8)}`
  try {
    await rename(directory, kept)
  } catch (error) {
    return refused(
      'NotMoved',
      `${damage.message} The directory cannot be moved to ${kept} (${messageOf(error)}). Move what it holds, then: ${byHand(id, clusterId)}`,
    )
  }
  const made = await attempt(bootstrapToJoin(directory, { id, clusterId }))
  if (either.isLeft(made)) return refusedBy(made.left)
  // A server keeps its store on the disk if it finds this directory.
  if (stateIn(kept, undefined, () => undefined) !== undefined) await mkdir(stateDirectory(directory), { mode: 0o700 })
  const { json, io } = call
  await print(json ? io.stderr : io.stdout, `${firstSentence(damage)}\n${keptText(directory, kept, id)}`)
  const outcome = await changeMembers(call, { remove: [id], add: [{ id, incarnation: made.right.incarnation }] })
  return outcome._tag === 'Done' ? outcome : { ...outcome, message: `${outcome.message} ${afterwards(id)}` }
}

const byHand = (id: string, clusterId: string): string =>
  `\`rxraft init --join --id ${id} --cluster ${clusterId} --data DIR\`, start the server, and \`rxraft member readmit ${id}\`.`

const keptText = (directory: string, kept: string, id: string): string =>
  `It is kept as ${kept}, and ${directory} is empty now. Start ${id}: it gets everything from the others.\n`

const afterwards = (id: string): string =>
  `The empty directory is ready. When a majority serves, start ${id}, and say \`rxraft member readmit ${id}\`, or \`promote\` if it is a learner already.`
