import type { ObservableInput } from 'rxjs'
import { type LogIndex, logIndex } from '../../../src/raft/ids.js'
import { isBytes } from '../../../src/options/kind.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import type { OpenStorage, Storage, StorageError } from '../../storage/storage.js'
import type { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { firstDifference, holds, same, sameBytes } from './testIt.js'
import { bytesOf, done, type Opened, opened, perform } from './use.js'
import { describeBytes, snapshotBytes } from './values.js'
import type { WriteStep } from './writeHistory.js'

/**
 * A new storage for one test of `storageConformance`.
 *
 * @example
 * const trial = (): StorageTrial => {
 *   const scheduler = new VirtualScheduler()
 *   return { storage: memoryStorage(['n1'], { writeMs: 5, scheduler }), scheduler }
 * }
 */
export interface StorageTrial {
  /** It holds a first configuration, and a server has written nothing to it. */
  readonly storage: Storage
  /** The scheduler of the storage, if its time is virtual. The suite moves it. Default: real time. */
  readonly scheduler?: VirtualScheduler
  /** Removes what the test leaves behind. */
  readonly end?: () => ObservableInput<unknown>
}

/** Uses the storage of one test, and remembers what it opened. */
export class StorageUse<Trial extends StorageTrial = StorageTrial> {
  private latest: Opened<OpenStorage> | null = null

  constructor(readonly trial: Trial) {}

  async open(): Promise<OpenStorage> {
    this.latest = await opened(this.trial.storage)
    return this.latest.open
  }

  /** Ends the use of the storage as a crash of the server would. */
  abandon(): void {
    this.latest?.abandon()
  }

  async close(): Promise<void> {
    if (this.latest !== null) await done(this.latest.open.close())
    this.abandon()
  }

  async end(): Promise<void> {
    this.abandon()
    if (this.trial.end !== undefined) await done(this.trial.end())
  }

  /** The error of opening it; null if it opens. */
  refusal(): Promise<Partial<StorageError> | null> {
    return opened(this.trial.storage).then(({ abandon }) => {
      abandon()
      return null
    }, errorIn)
  }

  /** Opens the storage and expects this state, with the bytes of its snapshot. */
  async find(expected: Recovered, when: string): Promise<OpenStorage> {
    const open = await this.open()
    await expectState(open, expected, when)
    return open
  }

  /** Writes each batch in a run of its own, which `end` ends. Then the storage must hold it. */
  async writeEach(history: ReadonlyArray<WriteStep>, end: () => unknown, how: string): Promise<void> {
    for (const [i, { batch, after }] of history.entries()) {
      await perform(await this.open(), batch)
      await end()
      await this.find(after, `after batch ${i + 1}, ${how}`)
      await this.close()
    }
  }
}

/** An entry with a checksum in place of its bytes. */
export const summarizeEntry = ({ term, kind, size, command }: Entry): object => ({
  term,
  kind,
  size,
  command: isBytes(command) ? describeBytes(command) : 'something other than a Uint8Array',
})

const comparable = ({ currentTerm, votedFor, snapshot, log }: Recovered): object => ({
  currentTerm,
  votedFor,
  snapshot,
  base: log.base,
  log: Object.fromEntries([...log].map((entry, i) => [log.base.index + 1 + i, summarizeEntry(entry)])),
  configuration: log.configuration,
})

const errorIn = (error: unknown): Partial<StorageError> => error as Partial<StorageError>

/** The error of a call, or of the stream that it returns; null if there is none. */
export const errorOf = async (act: () => ObservableInput<unknown>): Promise<Partial<StorageError> | null> => {
  try {
    await done(act())
    return null
  } catch (error) {
    return errorIn(error)
  }
}

/** The commit index is a hint. It may be too low, and never too high. */
export const isState = (found: Recovered, expected: Recovered): boolean =>
  firstDifference(comparable(found), comparable(expected)) === null && found.commitIndex <= committed(expected)

const committed = ({ commitIndex, log }: Recovered): LogIndex => logIndex(Math.max(commitIndex, log.base.index))

const expectState = async (open: OpenStorage, expected: Recovered, when: string): Promise<void> => {
  const { recovered } = open
  same(comparable(recovered), comparable(expected), `what is found ${when}`)
  holds(recovered.commitIndex <= committed(expected), `the commit index ${when} is ${recovered.commitIndex}: that was never written`)
  if (expected.snapshot === null) return
  const { ref, size } = expected.snapshot
  sameBytes(await bytesOf(open, ref, size), snapshotBytes(ref, size), `the snapshot ${when}`)
}
