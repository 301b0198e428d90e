import { either } from 'fp-ts'
import { freeze, type Patch } from 'immer'
import { lazy } from '../../../src/lazy.js'
import { type LogIndex, logIndex } from '../../../src/raft/ids.js'
import { copyOfVerdict, type Verdict } from '../../../src/scan/annotation.js'
import type { Code } from '../../../src/scan/code.js'
import type { Followed } from '../../../src/scan/follow.js'
import { patchesBetween } from '../../../src/scan/patches.js'
import { firstReplica, type Replica } from '../../../src/scan/replica.js'

/** The replica after an entry. A reader can replay the log from there. */
export interface Checkpoint {
  readonly index: LogIndex
  readonly replica: Replica
}

/** An applied entry, as all readers share it. */
export interface Application {
  readonly before: Replica
  readonly after: Replica
  readonly verdict: Pick<Verdict, 'answer' | 'declined' | 'threw'>
  /** Empty if the codec refuses either state. */
  readonly patches: () => ReadonlyArray<Patch>
  readonly tookMs: number
}

const entriesPerBlock = 64
const maxApplications = 1_024
/** Each state holds copies of what its command has changed. The time of that command is a measure of their size. */
const maxApplicationsMs = 250

const blockOf = (index: number): number => Math.floor(index / entriesPerBlock)

/**
 * The older states that the readers of `outcomes()` share. Checkpoints lie ever further apart towards the last
 * snapshot, one for each doubling of the distance. So a reader that resumes replays a few times as many entries as it
 * has missed.
 *
 *   snapshot               checkpoints                    present
 *   S-------------------------c-------------c------c---c-c-|
 */
export class History {
  /** The states of the last two snapshots. The newer one may not be stored yet. */
  #snapshots: ReadonlyArray<Checkpoint> = []
  /** The first state in each block that has one. */
  readonly #checkpoints = new Map<number, Checkpoint>()
  readonly #applications = new Map<number, Application>()
  #applicationsMs = 0
  #readers = 0
  /** The history has seen every entry after this index. */
  readonly since: LogIndex
  readonly seed: Checkpoint

  constructor(
    private readonly code: Code,
    private present: Checkpoint,
  ) {
    this.since = present.index
    this.seed = { index: logIndex(0), replica: firstReplica(code) }
    this.note(present)
  }

  /** The server has applied an entry. */
  applied(index: LogIndex, before: Replica, followed: Followed<unknown>, tookMs: number): void {
    this.present = { index, replica: followed.replica }
    this.note(this.present)
    // The proposer gets the same answer, and may change it.
    if (this.#readers > 0) this.share(index, before, { ...followed, verdict: copyOfVerdict(outcomeIn(followed.verdict)) }, tookMs)
  }

  /** The server has taken a snapshot, or a reader has read one. */
  noteSnapshot(snapshot: Checkpoint): void {
    if (snapshot.index <= (this.#snapshots.at(-1)?.index ?? 0)) return
    this.#snapshots = [...this.#snapshots.slice(-1), snapshot]
    if (snapshot.index > this.present.index) this.present = snapshot
    this.#thinOut()
  }

  /** Keeps a state that a reader or the server has passed, if it is due as a checkpoint. */
  note(checkpoint: Checkpoint): void {
    const block = blockOf(checkpoint.index)
    if (this.#checkpoints.has(block) || !this.#isDue(checkpoint)) return
    this.#checkpoints.set(block, checkpoint)
    this.#thinOut()
  }

  /** The latest state up to this index. The seed serves if there is no other. */
  checkpointAt(index: number): Checkpoint {
    let latest = this.seed
    for (const checkpoint of [...this.#snapshots, ...this.#checkpoints.values(), this.present])
      if (checkpoint.index <= index && checkpoint.index > latest.index) latest = checkpoint
    return latest
  }

  applicationAt(index: number): Application | undefined {
    return this.#applications.get(index)
  }

  /** Keeps an application for the other readers, if it is recent. */
  share(index: LogIndex, before: Replica, followed: Followed<unknown>, tookMs: number): Application {
    const application = applicationOf(this.code, before, followed, tookMs)
    if (index <= this.present.index - maxApplications || this.#applications.has(index)) return application
    this.#applications.set(index, application)
    this.#applicationsMs += tookMs
    for (const [oldest, kept] of this.#applications) {
      if (oldest === index || (this.#applications.size <= maxApplications && this.#applicationsMs <= maxApplicationsMs)) break
      this.#applications.delete(oldest)
      this.#applicationsMs -= kept.tookMs
    }
    return application
  }

  /** Returns the function with which the reader leaves. Without readers, only the checkpoints stay. */
  join(): () => void {
    this.#readers++
    return () => {
      if (--this.#readers > 0) return
      this.#applications.clear()
      this.#applicationsMs = 0
    }
  }

  /** A block whose number is an odd multiple of a power of two stays until it is twice that power behind. */
  #isDue({ index }: Checkpoint): boolean {
    const block = blockOf(index)
    const isInLog = this.#snapshots.length < 2 || index >= this.#snapshots[0]!.index
    return isInLog && blockOf(this.present.index) - block < 2 * (block & -block)
  }

  #thinOut(): void {
    for (const [block, checkpoint] of this.#checkpoints) if (!this.#isDue(checkpoint)) this.#checkpoints.delete(block)
  }
}

const outcomeIn = ({ answer, declined, threw }: Verdict): Application['verdict'] => ({
  ...(answer && { answer }),
  ...(declined && { declined }),
  ...(threw && { threw }),
})

const applicationOf = (code: Code, before: Replica, { replica: after, verdict }: Followed<unknown>, tookMs: number): Application => {
  const patches = (): ReadonlyArray<Patch> =>
    either.isRight(before.value) && either.isRight(after.value) ? patchesBetween(code, before.value.right, after.value.right) : []
  return {
    before,
    after,
    verdict: freeze(outcomeIn(verdict), true),
    patches: lazy(() => Object.freeze(patches().map((patch) => freeze({ ...patch, path: freeze(patch.path) })))),
    tookMs,
  }
}
