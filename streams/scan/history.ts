import { freeze, type Patch } from 'immer'
import { lazy } from '../../src/lazy.js'
import { type LogIndex, logIndex } from '../../src/raft/ids.js'
import { copyOfVerdict, type CommandVerdict } from '../../src/scan/annotation.js'
import type { Code } from '../../src/scan/code.js'
import type { Followed } from '../../src/scan/follow.js'
import { patchesBetween } from '../../src/scan/patches.js'
import { bytesBeyond, firstReplica, type Replica } from '../../src/scan/replica.js'
import { unsharedBytes } from '../../src/unshared.js'
import { type Checkpoint, Checkpoints } from './checkpoints.js'

/** An applied entry, as all readers share it. */
export interface Application {
  readonly before: Replica
  readonly after: Replica
  readonly verdict: Pick<CommandVerdict, 'answer' | 'declined' | 'threw'>
  /** Empty if the codec refuses either state. */
  readonly patches: () => ReadonlyArray<Patch>
}

/** The place of one reader in the history. */
export interface ReaderPlace {
  /** The reader has the state after the entry at `index`. */
  readonly moveTo: (index: number) => void
  readonly leave: () => void
}

interface Unread {
  readonly application: Application
  readonly bytes: number
  /** The number of readers that have not passed it. */
  readers: number
}

const maxApplications = 1_024
/** The room for all applications but one. */
const maxBytes = 32 << 20

/**
 * The older states that the readers of `outcomes()` share. An application stays until the last reader has passed it, or
 * until newer ones need its room. A reader that finds none applies the entry by itself.
 */
export class History {
  readonly #unread = new Map<number, Unread>()
  #bytes = 0
  readonly #places = new Set<{ index: number }>()
  /** The history has seen every entry after this index. */
  readonly since: LogIndex
  readonly checkpoints: Checkpoints

  constructor(
    private readonly code: Code,
    present: Checkpoint,
  ) {
    this.since = present.index
    this.checkpoints = new Checkpoints({ index: logIndex(0), replica: firstReplica(code) }, present)
  }

  /** The server has applied an entry. */
  applied(index: LogIndex, before: Replica, { replica, verdict }: Followed<unknown>): void {
    this.checkpoints.note({ index, replica })
    if (this.#places.size === 0) return
    // The proposer gets the same answer, and may change it.
    this.#keep(index, applicationOf(this.code, before, { replica, verdict: copyOfVerdict(outcomeIn(verdict)) }), this.#places.size)
  }

  /** A reader has applied an entry by itself. The other readers get a recent one from here. */
  replayed(index: LogIndex, before: Replica, followed: Followed<unknown>): Application {
    this.checkpoints.note({ index, replica: followed.replica })
    const application = applicationOf(this.code, before, followed)
    const isRecent = index > this.checkpoints.present.index - maxApplications
    const readers = isRecent ? [...this.#places].filter((place) => place.index < index).length : 0
    if (readers > 1) this.#keep(index, application, readers)
    return application
  }

  applicationAt(index: number): Application | undefined {
    return this.#unread.get(index)?.application
  }

  /** A new reader stands at the present. */
  join(): ReaderPlace {
    const place: { index: number } = { index: this.checkpoints.present.index }
    this.#places.add(place)
    const moveTo = (index: number): void => {
      if (!this.#places.has(place)) return
      const from = place.index
      place.index = index
      for (const at of index === from + 1 ? [index] : this.#unread.keys()) this.#count(at, Number(index < at) - Number(from < at))
    }
    const leave = (): void => {
      moveTo(Infinity)
      this.#places.delete(place)
    }
    return { moveTo, leave }
  }

  /** Readers that keep up leave one application at a time, so the first one is not weighed. */
  #keep(index: LogIndex, application: Application, readers: number): void {
    const { before, after, verdict } = application
    const bytes = this.#unread.size === 0 ? 0 : bytesBeyond(before, after) + unsharedBytes(verdict, undefined)
    this.#unread.set(index, { application, bytes, readers })
    this.#bytes += bytes
    for (const [oldest, unread] of this.#unread) {
      if (oldest === index || (this.#unread.size <= maxApplications && this.#bytes <= maxBytes)) break
      this.#count(oldest, -unread.readers)
    }
  }

  /** Changes the number of readers that wait for an application, and drops it with the last one. */
  #count(index: number, change: number): void {
    const unread = this.#unread.get(index)
    if (unread === undefined || (unread.readers += change) > 0) return
    this.#unread.delete(index)
    this.#bytes -= unread.bytes
  }
}

const outcomeIn = ({ answer, declined, threw }: CommandVerdict): Application['verdict'] => ({
  ...(answer && { answer }),
  ...(declined && { declined }),
  ...(threw && { threw }),
})

const applicationOf = (code: Code, before: Replica, { replica: after, verdict }: Followed<unknown>): Application => {
  const patches = (): ReadonlyArray<Patch> => patchesBetween(code, before, after) ?? []
  return {
    before,
    after,
    verdict: freeze(outcomeIn(verdict), true),
    patches: lazy(() => Object.freeze(patches().map((patch) => freeze({ ...patch, path: freeze(patch.path) })))),
  }
}
