import { either } from 'fp-ts'
import { type Part, rootGroup } from '../../src/products/kv/part.js'
import { snapshotPieces } from '../../src/products/kv/snapshot.js'
import { emptyStore, type KvStore } from '../../src/products/kv/store.js'
import { backupIn } from '../../streams/products/kv/etcd/snapshotFile.js'
import { prefixFrom } from '../../streams/products/kv/prefix.js'
import { textOfKey } from '../../streams/products/kv/text.js'
import type { LargeBytes } from '../../streams/storage/disk/largeBytes.js'
import { asking } from '../client/asking.js'
import { backupFrom, messageOf, piecesOf, type Source } from '../client/backupFile.js'
import { backupDetails, backupText } from '../client/backupText.js'
import { groupsAt, type ShardGroup } from '../client/eachGroup.js'
import { type Scratch, withScratch } from '../client/scratch.js'
import { backupCommand, backupMs, type WithBackup } from '../client/savingBackup.js'
import type { Settings } from '../config/settings.js'
import { done, exitCodeOf, type CliOutcome, refused, unansweredCode } from '../outcome.js'

const noBackupSent = refused('NoSnapshot', 'What the server sent is not a backup: check that --endpoints names HTTP ports of rxraft.')

/** Gets all groups and checks them, before `use` sees any. */
const withBackup: WithBackup = ({ settings, options, io }, name, use, folder) => {
  const fetch = async (scratch: Scratch): Promise<CliOutcome> => {
    const ofGroup = (group: number): ReturnType<typeof groupFrom> =>
      groupFrom(group === rootGroup ? settings : { ...settings, group }, scratch)
    const read: Source['read'] = async (part) => {
      const bytes = await ofGroup(part.group)
      if (either.isRight(bytes)) return either.right({ bytes: bytes.right })
      const failure = bytes.left
      const groups = failure._tag === 'Refused' && isUnanswered(failure) ? ((await groupsAt(settings)) ?? []) : []
      if (failure._tag !== 'Refused' || groups.length < 2) return bytes
      if (options['partial'] === true) return standIn(part, groups, ofGroup, scratch, failure)
      const keys = textOfKey(part.prefix) || 'all others'
      return either.left({
        ...failure,
        message: `Group ${part.group} (${keys}) gives no backup, and --partial would go on without it. ${failure.message}`,
      })
    }
    const found = await backupFrom({ name, isWhole: settings.group === undefined, read }, scratch, 'outline')
    if (either.isRight(found))
      return use({ pieces: piecesOf(found.right.groups), details: backupDetails(found.right), text: backupText(name, found.right) })
    return found.left._tag === 'Refused' && found.left.reason === 'NoSnapshot' ? noBackupSent : found.left
  }
  return withScratch(io, fetch, folder)
}

const isUnanswered = (failure: CliOutcome & { readonly reason: string }): boolean =>
  exitCodeOf(failure) === unansweredCode || failure.reason === 'NotLeader'

/**
 * The snapshot that stands for a group which does not answer. It has no keys, and leads to the groups within it. A
 * restore takes the users from group 0, so its stand-in has those of another group.
 */
const standIn = async (
  { group, prefix }: Part,
  groups: ReadonlyArray<ShardGroup>,
  ofGroup: (group: number) => ReturnType<typeof groupFrom>,
  scratch: Scratch,
  failure: CliOutcome,
): ReturnType<Source['read']> => {
  const parts = groups.map((one) => ({ group: one.group, prefix: prefixFrom(one.prefix) }))
  const inner = parts.filter((one) => one.group !== group && one.prefix.startsWith(prefix))
  const given = inner.filter((one) => !inner.some((outer) => outer !== one && one.prefix.startsWith(outer.prefix)))
  let common: Pick<KvStore, 'auth' | 'limits' | 'areLimitsSet'> | null = group === rootGroup ? null : emptyStore()
  for (const other of inner) {
    const bytes = common === null ? await ofGroup(other.group) : null
    const store = bytes !== null && either.isRight(bytes) ? await scratch.storeIn(backupIn(bytes.right), 'outline') : null
    if (store !== null && either.isRight(store)) common = store.right
  }
  if (common === null) return either.left(failure)
  const { auth, limits, areLimitsSet } = common
  const empty = { ...emptyStore(), auth, limits, areLimitsSet, shard: { prefix, given } }
  return either.right({ bytes: await scratch.keep(snapshotPieces(empty), 'Writing an empty group'), isMissing: true })
}

/** Asks the servers for the backup of one group. */
const groupFrom = async (settings: Settings, scratch: Scratch): Promise<either.Either<CliOutcome, LargeBytes>> => {
  const question = { method: 'GET', path: '/v1/backup', headers: {}, body: new Uint8Array(0), shownBy: null } as const
  let bytes: LargeBytes | null = null
  const outcome = await asking(settings, question, settings.timeoutMs ?? backupMs, async (body) => {
    try {
      bytes = await scratch.keep(body, 'Receiving the backup')
      return done()
    } catch (error) {
      return refused(
        'NotWritten',
        `There is no new backup: the server did not send all of it, or ${scratch.folder} is full (${messageOf(error)}). Try again.`,
      )
    }
  })
  return bytes === null ? either.left(outcome) : either.right(bytes)
}

/** `rxraft backup FILE`: the store of a cluster that serves, as a file. */
export const backup = backupCommand(withBackup)
