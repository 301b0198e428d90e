import type { LogIndex } from '../../src/raft/ids.js'
import { bytesBeyond, type Replica } from '../../src/scan/replica.js'

/** The replica after an entry. A reader can replay the log from there. */
export interface Checkpoint {
  readonly index: LogIndex
  readonly replica: Replica
}

interface Kept extends Checkpoint {
  /** What this state holds beyond the checkpoint at the index `newer`. */
  weight?: { readonly newer: LogIndex; readonly bytes: number }
}

const entriesPerBlock = 64
/**
 * The room for all checkpoints but the newest and the heaviest. States that a reader has replayed share nothing with
 * those of the server, so one of them weighs as much as the whole state.
 */
const maxBytes = 32 << 20

const blockOf = (index: number): number => Math.floor(index / entriesPerBlock)

/**
 * The older states from which the readers of `outcomes()` resume. They lie ever further apart towards the last
 * snapshot, one for each doubling of the distance. So a reader replays a few times as many entries as it has missed.
 * The oldest go if they need more than `maxBytes`, and a reader then begins at the stored snapshot.
 *
 *   snapshot               checkpoints                    present
 *   S-------------------------c-------------c------c---c-c-|
 */
export class Checkpoints {
  /** The indexes of the last two snapshots. The newer one may not be stored yet. */
  #snapshots: ReadonlyArray<LogIndex> = []
  /** The states of those snapshots, and the first state in each block that is due. The newest comes first. */
  #kept: ReadonlyArray<Kept> = []
  /** The newest block that has found no room. A replay would otherwise weigh each of its states in vain. */
  #crowdedOut = -1

  constructor(
    readonly seed: Checkpoint,
    public present: Checkpoint,
  ) {
    this.note(present)
  }

  /** The server or a reader has passed this state. */
  note(checkpoint: Checkpoint): void {
    if (checkpoint.index > this.present.index) this.present = checkpoint
    const block = blockOf(checkpoint.index)
    if (block <= this.#crowdedOut || !this.#isDue(checkpoint)) return
    if (!this.#kept.some(({ index }) => blockOf(index) === block)) this.#keep(checkpoint)
  }

  /** The server has taken a snapshot, or a reader has read one. */
  noteSnapshot(snapshot: Checkpoint): void {
    if (snapshot.index <= (this.#snapshots.at(-1) ?? 0)) return
    this.#snapshots = [...this.#snapshots.slice(-1), snapshot.index]
    if (snapshot.index > this.present.index) this.present = snapshot
    this.#keep(snapshot)
  }

  /** The latest state up to this index. The seed serves if there is no other. */
  at(index: number): Checkpoint {
    return [this.present, ...this.#kept].find((checkpoint) => checkpoint.index <= index) ?? this.seed
  }

  /** A block whose number is an odd multiple of a power of two stays until it is twice that power behind. */
  #isDue({ index }: Checkpoint): boolean {
    const block = blockOf(index)
    const isInLog = this.#snapshots.length < 2 || index >= this.#snapshots[0]!
    return isInLog && blockOf(this.present.index) - block < 2 * (block & -block)
  }

  #keep({ index, replica }: Checkpoint): void {
    const wanted = [{ index, replica }, ...this.#kept.filter((kept) => kept.index !== index)]
      .filter((kept) => this.#snapshots.includes(kept.index) || this.#isDue(kept))
      .sort((a, b) => b.index - a.index)
    this.#kept = withinRoom(wanted)
    const dropped = wanted[this.#kept.length]
    if (dropped !== undefined) this.#crowdedOut = Math.max(this.#crowdedOut, blockOf(dropped.index))
  }
}

/** The newest checkpoints that fit. */
const withinRoom = (wanted: ReadonlyArray<Kept>): ReadonlyArray<Kept> => {
  let bytes = 0
  let heaviest = 0
  for (let i = 1; i < wanted.length; i++) {
    const weight = weigh(wanted[i]!, wanted[i - 1]!)
    bytes += weight
    heaviest = Math.max(heaviest, weight)
    if (bytes - heaviest > maxBytes) return wanted.slice(0, i)
  }
  return wanted
}

const weigh = (kept: Kept, newer: Checkpoint): number => {
  if (kept.weight?.newer !== newer.index) kept.weight = { newer: newer.index, bytes: bytesBeyond(kept.replica, newer.replica) }
  return kept.weight.bytes
}
