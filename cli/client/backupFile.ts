import { either } from 'fp-ts'
import { type Part, root } from '../../src/kv/part.js'
import { type SnapshotError, snapshotErrorMessage } from '../../src/kv/snapshot.js'
import type { Store } from '../../src/kv/store.js'
import { backupIn } from '../../streams/api/etcd/snapshotFile.js'
import { inPieces, type LargeBytes, rangeOf } from '../../streams/raft/storage/disk/largeBytes.js'
import { unreadable } from '../../streams/base/text/file.js'
import { type Outcome, refused } from '../outcome.js'
import type { Needed, Scratch } from './scratch.js'

/*
 * The backup of a store is its snapshot. A sharded store has one for each group:
 *
 *   'R' 'X' 'K' 'S'  version: 1
 *   for each group: the length of its snapshot, 8 bytes | the snapshot
 *
 * Group 0 comes first. Each snapshot names the groups to which its group gave keys, and these follow in this order. So
 * the snapshots alone say which groups there are, and where their keys begin.
 */

const header = Buffer.from('RXKS\x01', 'latin1')
const lengthBytes = 8

/** A group that was read and checked. */
export interface SavedGroup extends Part {
  readonly store: Store
  readonly bytes: LargeBytes
}

/** Where the groups of a backup come from. */
export interface Source {
  /** The file, for messages. */
  readonly name: string
  /** False: the backup is of one group, even if that gave keys to others. */
  readonly isWhole: boolean
  readonly read: (group: number) => Promise<either.Either<Outcome, LargeBytes>>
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
): Promise<either.Either<Outcome, Backup>> => {
  const parts = [root]
  const groups: SavedGroup[] = []
  try {
    for (const part of parts) {
      const bytes = await read(part.group)
      if (either.isLeft(bytes)) return bytes
      const store = await scratch.storeIn(backupIn(bytes.right), needed)
      if (either.isLeft(store)) return either.left(sentence(name, store.left))
      groups.push({ ...part, store: store.right, bytes: bytes.right })
      if (isWhole) parts.push(...store.right.shard.given)
    }
  } catch (error) {
    return either.left(withoutSpace(name, scratch, error))
  }
  const framing = groups.length === 1 ? 0 : header.length + groups.length * lengthBytes
  return either.right({ groups, bytes: groups.reduce((sum, { bytes }) => sum + bytes.size, framing) })
}

/** The bytes of the file with these groups. */
export function* piecesOf(groups: ReadonlyArray<Pick<SavedGroup, 'bytes'>>): Generator<Buffer, void> {
  const isSharded = groups.length > 1
  if (isSharded) yield header
  for (const { bytes } of groups) {
    const length = Buffer.alloc(lengthBytes)
    length.writeBigUInt64BE(BigInt(bytes.size))
    if (isSharded) yield length
    yield* inPieces(bytes)
  }
}

/** Opens a file or a pipe with a backup. */
export const openBackup = (name: string, scratch: Scratch): Promise<either.Either<Outcome, LargeBytes>> =>
  reading(name, async () => either.right(await scratch.open(name)))

/** Checks the backup of a key/value store. */
export const checkBackup = (name: string, file: LargeBytes, scratch: Scratch, needed: Needed): Promise<either.Either<Outcome, Backup>> =>
  reading(name, () => backupFrom(sourceIn(name, file), scratch, needed))

const reading = async <A>(name: string, read: () => Promise<either.Either<Outcome, A>>): Promise<either.Either<Outcome, A>> => {
  try {
    return await read()
  } catch (error) {
    return either.left(refused('Unreadable', unreadable(name, error)))
  }
}

const sourceIn = (name: string, file: LargeBytes): Source => {
  const isWhole = file.size > header.length && file.read(0, header.length).equals(header)
  let at = header.length
  const next = (): either.Either<Outcome, LargeBytes> => {
    const start = at + lengthBytes
    at = start < file.size ? start + Number(file.read(at, start).readBigUInt64BE()) : Infinity
    return at <= file.size ? either.right(rangeOf(file, start, at)) : either.left(damaged(name, 'it ends too early'))
  }
  return { name, isWhole, read: () => Promise.resolve(isWhole ? next() : either.right(file)) }
}

export const withoutSpace = (name: string, { folder }: Scratch, error: unknown): Outcome =>
  refused(
    'Unreadable',
    `${name} could not be read to its end (${messageOf(error)}). A large backup needs room in ${folder}: check that disk.`,
  )

const sentence = (file: string, error: SnapshotError): Outcome => {
  switch (error._tag) {
    case 'NoSnapshot':
      return refused(error._tag, `${file} is no backup: name a file that \`rxraft backup\` made.`)
    case 'DamagedSnapshot':
      return damaged(file, error.reason)
    case 'UnknownSnapshotVersion':
      return refused(error._tag, `${file}: ${snapshotErrorMessage(error)}`)
  }
}

export const damaged = (file: string, reason: string): Outcome =>
  refused('DamagedSnapshot', `${file} is damaged: ${reason}. Take another backup.`)

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
