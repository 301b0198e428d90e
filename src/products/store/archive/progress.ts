import { logIndex } from '../../../raft/ids.js'
import type { Log } from '../../../raft/state/log.js'
import { supports } from '../../../values/formats.js'
import * as shape from '../format/shape.js'
import { decodeEntry } from '../log/entry.js'
import type { ReplicaState } from '../log/replica.js'
import type { Predecessor, TailEntry } from './tail.js'

/* Follows a replica for the writer. It takes the entries from the log as they are applied, before a snapshot can. */

/** A value of the replica, from which a base can be made. */
export interface Checkpoint {
  readonly replica: ReplicaState
  readonly last: Predecessor
  /** The time of its last change, if that is known. */
  readonly timeMs: number | null
}

export interface ArchiveProgress {
  readonly checkpoint: Checkpoint
  /** The entries since the previous checkpoint. Null if they are gone, or if only reducers could replay them. */
  readonly entries: ReadonlyArray<TailEntry> | null
  /** The entries that a start has not replayed, and that the archive may lack. */
  readonly skipped?: ReadonlyArray<TailEntry>
}

/** A tail as a restart snapshot keeps it: for each entry the previous index, its own index, and its commands. */
export const Unarchived = shape.readonlyArray(shape.tuple([shape.number, shape.number, shape.number]))
export type Unarchived = shape.TypeOf<typeof Unarchived>

/** Takes those entries from the log again. It has no migration, or the restart snapshot would not have been taken. */
export const recallUnarchived = (
  unarchived: Unarchived,
  { version }: ReplicaState,
  log: Log,
  appliedAt: number,
): ReadonlyArray<TailEntry> =>
  unarchived.flatMap(([previous, index, commands]) => {
    const { term, command } = entryAt(log, index)
    return command === null ? [] : { index, term, command, previous: entryAt(log, previous), version, commands, appliedAt }
  })

const entryAt = (log: Log, index: number): Predecessor => {
  const entry = log.at(logIndex(index))
  return { index, term: (entry ?? log.base).term, command: entry?.kind === 'command' ? entry.command : null }
}

export const trackProgress = (before: Checkpoint | null, replica: ReplicaState, log: Log, now: number): ArchiveProgress => {
  const { appliedIndex: index, changes } = replica
  const isContinued = before !== null && supports(before.replica, 'changes') && changes[0]?.term !== null
  const last = entryAt(log, index)
  const timeMs = changes.length === 0 ? before?.timeMs : changes.at(-1)?.now
  return { checkpoint: { replica, last, timeMs: timeMs ?? null }, entries: isContinued ? readEntries(before, replica, log, now) : null }
}

const readEntries = (before: Checkpoint, replica: ReplicaState, log: Log, appliedAt: number): ArchiveProgress['entries'] => {
  const entries: TailEntry[] = []
  let previous = before.last
  let { version } = before.replica
  let counted = 0
  for (let index = Math.max(previous.index, log.base.index) + 1; index <= replica.appliedIndex; index++) {
    const entry = log.at(logIndex(index))
    if (entry?.kind !== 'command') continue
    const { term, command } = entry
    let commands = 0
    for (; replica.changes[counted]?.index === index; counted++) commands++
    if (commands > 0 && version < replica.version) version = versionRaisedBy(command) ?? version
    entries.push({ index, term, command, previous, version, commands, appliedAt })
    previous = { index, term, command }
  }
  // A snapshot from the leader replaces all entries that were being applied.
  return previous.index === replica.appliedIndex ? entries : null
}

const versionRaisedBy = (command: Uint8Array): number | null => {
  const entry = decodeEntry(command)
  return entry?._tag === 'Raise' ? entry.version : null
}
