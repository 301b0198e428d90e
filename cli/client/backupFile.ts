import { either } from 'fp-ts'
import { type Part, root } from '../../src/products/kv/part.js'
import { type SnapshotError, snapshotErrorMessage } from '../../src/products/kv/snapshot.js'
import type { KvStore } from '../../src/products/kv/store.js'
import { backupIn } from '../../streams/products/kv/etcd/snapshotFile.js'
import { inPieces, type LargeBytes, rangeOf } from '../../streams/storage/disk/largeBytes.js'
import { unreadable } from '../../streams/base/text/file.js'
import { type CliOutcome, refused } from '../outcome.js'
import type { Needed, Scratch } from './scratch.js'

/*
 * The backup of a store is its snapshot. A sharded store has one for each group:
 *
 *   'R' 'X' 'K' 'S'  version: 1, or 2 if it lacks groups
 *   for each group: the length of its snapshot, 8 bytes | the snapshot
 *
 * Group 0 comes first. Each snapshot names the groups to which its group gave keys, and these follow in this order. So
 * the snapshots alone say which groups there are, and where their keys begin. A group that was not saved has a
 * snapshot without keys, and the first byte of its length is 1.
 */

const header = Buffer.from('RXKS\x01', 'latin1')
const partialHeader = Buffer.from('RXKS\x02', 'latin1')
const lengthBytes = 8

/** A group that was read and checked. */
export interface SavedGroup extends Part, GroupBytes {
  readonly store: KvStore
}

/** The snapshot of a group. */
export interface GroupBytes {
  readonly bytes: LargeBytes
  /** The group did not answer, and the snapshot only stands for it. */
  readonly isMissing?: boolean
}

/** Where the groups of a backup come from. */
export interface Source {
  /** The file, for messages. */
  readonly name: string
  /** False: the backup is of one group, even if that gave keys to others. */
  readonly isWhole: boolean
  readonly read: (part: Part) => Promise<either.Either<CliOutcome, GroupBytes>>
}

/** A backup that was read and checked. It is valid as long as its scratch. */
export interface Backup {
  readonly bytes: number
  readonly groups: ReadonlyArray<SavedGroup>
}

/** Reads and checks group 0, and all groups that got keys from it. */
export const backupFrom = async (
  { name, isWhole, read }: Source,
  scratch: Scratch,
  needed: Needed,
): Promise<either.Either<CliOutcome, Backup>> => {
  const parts = [root]
  const groups: SavedGroup[] = []
  try {
    for (const part of parts) {
      const found = await read(part)
      if (either.isLeft(found)) return found
      const store = await scratch.storeIn(backupIn(found.right.bytes), needed)
      if (either.isLeft(store)) return either.left(sentence(name, store.left))
      groups.push({ ...part, ...found.right, store: store.right })
      if (isWhole) parts.push(...store.right.shard.given)
    }
  } catch (error) {
    return either.left(withoutSpace(name, scratch, error))
  }
  const framing = groups.length === 1 ? 0 : header.length + groups.length * lengthBytes
  return either.right({ groups, bytes: groups.reduce((sum, { bytes }) => sum + bytes.size, framing) })
}

/** The bytes of the file with these groups. */
export function* piecesOf(groups: ReadonlyArray<GroupBytes>): Generator<Buffer, void> {
  const isSharded = groups.length > 1
  if (isSharded) yield groups.some(({ isMissing }) => isMissing) ? partialHeader : header
  for (const { bytes, isMissing } of groups) {
    const length = Buffer.alloc(lengthBytes)
    length.writeBigUInt64BE(BigInt(bytes.size))
    if (isMissing === true) length[0] = 1
    if (isSharded) yield length
    yield* inPieces(bytes)
  }
}

/** Opens a file or a pipe with a backup. */
export const openBackup = (name: string, scratch: Scratch): Promise<either.Either<CliOutcome, LargeBytes>> =>
  reading(name, async () => either.right(await scratch.open(name)))

/** Checks the backup of a key/value store. */
export const checkBackup = (name: string, file: LargeBytes, scratch: Scratch, needed: Needed): Promise<either.Either<CliOutcome, Backup>> =>
  reading(name, () => backupFrom(sourceIn(name, file), scratch, needed))

const reading = async <A>(name: string, read: () => Promise<either.Either<CliOutcome, A>>): Promise<either.Either<CliOutcome, A>> => {
  try {
    return await read()
  } catch (error) {
    return either.left(refused('Unreadable', unreadable(name, error)))
  }
}

const sourceIn = (name: string, file: LargeBytes): Source => {
  const isWhole = file.size > header.length && [header, partialHeader].some((one) => file.read(0, one.length).equals(one))
  let at = header.length
  const next = (): either.Either<CliOutcome, GroupBytes> => {
    const start = at + lengthBytes
    const length = start < file.size ? file.read(at, start).readBigUInt64BE() : null
    const isMissing = length !== null && length >> 56n === 1n && file.read(0, header.length).equals(partialHeader)
    at = length === null ? Infinity : start + Number(isMissing ? BigInt.asUintN(56, length) : length)
    return at <= file.size ? either.right({ bytes: rangeOf(file, start, at), isMissing }) : either.left(damaged(name, 'it ends too early'))
  }
  return { name, isWhole, read: () => Promise.resolve(isWhole ? next() : either.right({ bytes: file })) }
}

export const withoutSpace = (name: string, { folder }: Scratch, error: unknown): CliOutcome =>
  refused(
    'Unreadable',
    `${name} could not be read to its end (${messageOf(error)}). A large backup needs room in ${folder}: check that disk.`,
  )

const sentence = (file: string, error: SnapshotError): CliOutcome => {
  switch (error._tag) {
    case 'NoSnapshot':
      return refused(error._tag, `${file} is not a backup: name a file that \`rxraft backup\` made.`)
    case 'DamagedSnapshot':
      return damaged(file, error.reason)
    case 'UnknownSnapshotVersion':
      return refused(error._tag, `${file}: ${snapshotErrorMessage(error)}`)
  }
}

export const damaged = (file: string, reason: string): CliOutcome =>
  refused('DamagedSnapshot', `${file} is damaged: ${reason}. Take another backup.`)

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
