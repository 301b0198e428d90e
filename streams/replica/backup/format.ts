import * as t from 'io-ts'
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { BrandedError } from '../../../src/brandedError.js'
import { LogIndex, Term, term } from '../../../src/raft/ids.js'
import { commandEntry, type Entry, noopEntry } from '../../../src/raft/state/entry.js'
import { KnownVersion } from '../../../src/raft/state/version.js'
import type { Signal, WaitOptions } from '../../base/abort.js'
import { inMemory, inPieces, type LargeBytes, rangeOf } from '../../storage/disk/largeBytes.js'

/*
 * The backup of a replica is a snapshot and the committed entries after it. So it fits any state machine.
 *
 *   "rxraft replica backup 1\n" | the header, as one line of JSON | the snapshot
 *   for each entry: its term, 8 bytes | the length of its command, 4 bytes, or -1 without one | the command
 *   the SHA-256 of all that
 */

const kind = 'rxraft replica backup '
const magic = Buffer.from(`${kind}1\n`)
const [frameBytes, hashBytes, maxHeaderBytes] = [12, 32, 1_024]

/** A backup is read into the memory. */
export const maxBackupBytes = 2 ** 32 - 1

/** Where a backup comes from. Those of releases before 0.5.0 do not say. */
interface Origin {
  /** The name of the cluster's history, which each founding, restore and recovery renews. */
  readonly history?: string | undefined
  /** The time of its state, in milliseconds since 1970. */
  readonly now?: number | undefined
}

export interface Contents extends Origin {
  /** The last entry that the snapshot includes. Index 0: there is no snapshot. */
  readonly base: { readonly index: LogIndex; readonly term: Term }
  readonly snapshot: Uint8Array
  readonly entries: ReadonlyArray<Entry>
  readonly stateMachineVersion: number
  /** Release 0.8.0 and those before it do not say. */
  readonly clusterVersion?: number | undefined
}

const Header = t.intersection([
  t.type({ cluster: t.string, index: LogIndex, term: Term, snapshotBytes: t.number, stateMachineVersion: t.number }),
  t.partial({ history: t.string, now: t.number, clusterVersion: KnownVersion }),
])

/** The contents of a backup, with the option `cluster` of its replica. */
export interface Backup extends Contents {
  readonly cluster: string
}

/** A snapshot that is serialized while it is written, so its bytes are never all in memory. Pieces may be empty. */
export interface LazySnapshot {
  readonly length: number
  readonly pieces: Iterable<Uint8Array>
}

export interface BackupSource extends Omit<Backup, 'snapshot'> {
  readonly snapshot: Uint8Array | LazySnapshot
}

/** The facts about a backup. */
export interface BackupSummary extends Origin {
  /** The option `cluster` of the replica that made it. */
  readonly cluster: string
  /** It has the log up to this index. */
  readonly index: number
}

export const summaryOf = ({ cluster, base, entries, history, now }: Omit<Backup, 'snapshot'>): BackupSummary => ({
  cluster,
  index: base.index + entries.length,
  ...(history !== undefined && { history }),
  ...(now !== undefined && { now }),
})

/**
 * Why a backup cannot be made or restored.
 *
 * @example
 * await restoreReplica('monday.backup', { id: 'n1', data: '/data' }).catch((error) => error instanceof BackupError && alarm(error.message))
 */
export class BackupError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.BackupError'
  override readonly name = 'BackupError'
}

export const tooLarge = (): BackupError => new BackupError('A backup has less than 4 GiB. Copy the directory of a stopped replica instead.')

/** The contents are asked for when the stream is first read. */
export const backupStream = (contents: (options: WaitOptions) => Promise<BackupSource>, signal: Signal | undefined): Readable => {
  async function* pieces(): AsyncGenerator<Uint8Array, void> {
    const hash = createHash('sha256')
    let size = hashBytes
    for (const piece of piecesOf(await contents({ signal }))) {
      if (signal?.aborted === true) throw new BackupError('Aborted: the backup is not complete.', { cause: signal.reason })
      if ((size += piece.length) > maxBackupBytes) throw tooLarge()
      hash.update(piece)
      if (piece.length > 0) yield piece
      // A reader that never waits would else hash all of the state in one turn.
      await new Promise((resolve) => setImmediate(resolve)) // A simulation replaces the global one.
    }
    yield hash.digest()
  }
  return Readable.from(pieces(), { objectMode: false })
}

const entriesPerPiece = 256

function* piecesOf(source: BackupSource): Generator<Uint8Array, void> {
  const { cluster, base, snapshot, entries, stateMachineVersion, clusterVersion, history, now } = source
  const header = {
    cluster,
    index: base.index,
    term: base.term,
    snapshotBytes: snapshot.length,
    stateMachineVersion,
    clusterVersion,
    history,
    now,
  }
  yield Buffer.concat([magic, Buffer.from(`${JSON.stringify(header)}\n`)])
  yield* 'pieces' in snapshot ? snapshot.pieces : inPieces(inMemory(snapshot))
  for (let i = 0; i < entries.length; i += entriesPerPiece) yield Buffer.concat(entries.slice(i, i + entriesPerPiece).flatMap(framed))
}

const framed = (entry: Entry): ReadonlyArray<Uint8Array> => {
  const frame = Buffer.alloc(frameBytes)
  frame.writeDoubleBE(entry.term)
  frame.writeInt32BE(entry.kind === 'command' ? entry.command.length : -1, 8)
  return entry.kind === 'command' ? [frame, entry.command] : [frame]
}

/** True if these bytes begin as the backup of a replica does, in any format. */
export const isReplicaBackup = (file: LargeBytes): boolean => file.size >= kind.length && file.read(0, kind.length).toString() === kind

/** Checks and reads a backup. Throws `BackupError`. */
export const contentsIn = (file: LargeBytes): Backup => {
  const { snapshot, ...rest } = parseBackup(file)
  return { ...rest, snapshot: snapshot.read(0, snapshot.size) }
}

/** Checks a backup, and leaves its snapshot in the file. Throws `BackupError`. */
export const summaryIn = (file: LargeBytes): BackupSummary => summaryOf(parseBackup(file))

const parseBackup = (file: LargeBytes): Omit<Backup, 'snapshot'> & { readonly snapshot: LargeBytes } => {
  if (!isReplicaBackup(file)) throw new BackupError('This is not a backup of a replica: give the bytes of `backup()`.')
  const end = file.size - hashBytes
  if (end < magic.length || !hashOf(rangeOf(file, 0, end)).equals(file.read(end, file.size))) throw damaged()
  if (!file.read(0, magic.length).equals(magic))
    throw new BackupError('A later release of rxraft made this backup: restore it with that one.')
  const line = file.read(magic.length, Math.min(end, maxHeaderBytes))
  const header: unknown = JSON.parse(line.subarray(0, line.indexOf('\n')).toString())
  if (!Header.is(header)) throw damaged()
  const { cluster, snapshotBytes, stateMachineVersion, clusterVersion, history, now } = header
  let at = magic.length + line.indexOf('\n') + 1
  const takeRange = (bytes: number): LargeBytes => {
    if (at + bytes > end) throw damaged()
    return rangeOf(file, at, (at += bytes))
  }
  const take = (bytes: number): Buffer => takeRange(bytes).read(0, bytes)
  const snapshot = takeRange(snapshotBytes)
  const entries: Entry[] = []
  while (at < end) {
    const frame = take(frameBytes)
    const [itsTerm, length] = [term(frame.readDoubleBE()), frame.readInt32BE(8)]
    entries.push(length < 0 ? noopEntry(itsTerm) : commandEntry(itsTerm, take(length)))
  }
  return { cluster, base: { index: header.index, term: header.term }, snapshot, entries, stateMachineVersion, clusterVersion, history, now }
}

const hashOf = (bytes: LargeBytes): Buffer => {
  const hash = createHash('sha256')
  for (const piece of inPieces(bytes)) hash.update(piece)
  return hash.digest()
}

const damaged = (): BackupError => new BackupError('The backup is damaged or not complete: its checksum does not fit. Take another one.')
