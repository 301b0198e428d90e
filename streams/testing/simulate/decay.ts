import { either } from 'fp-ts'
import { take } from 'rxjs'
import { InvariantViolation } from '../../../src/raft/error.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { diskStorage } from '../../storage/disk/diskStorage.js'
import type { SimulatedDirectory } from '../../storage/simulated/simulatedDirectory.js'
import { type DiskCall, SimulatedFiles, simulatedPath } from '../../storage/simulated/simulatedFiles.js'
import type { StorageError } from '../../storage/storage.js'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'

/** Performs a call and answers it within the call. */
export const atOnce = ({ perform }: DiskCall): void => perform('done').answer()

/** What a server finds in `directory`, as text; null if it gets no answer. Left if it refuses to start. */
export const foundIn = (directory: SimulatedDirectory): either.Either<StorageError, string | null> => {
  const { fileSystem } = new SimulatedFiles(directory, false, atOnce)
  let found: string | null = null
  let refusal: unknown = null
  diskStorage(simulatedPath, { fileSystem, scheduler: new VirtualScheduler() })
    .open()
    .pipe(take(1))
    .subscribe({
      next: ({ recovered }) => (found = textOf(recovered)),
      error: (error: unknown) => (refusal = error),
    })
  // A storage refuses with a plain value. Anything else is a mistake.
  if (refusal instanceof Error) throw refusal
  return refusal === null ? either.right(found) : either.left(refusal as StorageError)
}

const textOf = ({ currentTerm, votedFor, commitIndex, snapshot, log }: Recovered): string =>
  JSON.stringify([
    currentTerm,
    votedFor,
    commitIndex,
    snapshot,
    log.base,
    Array.from(log, ({ term, kind, command }) => [term, kind, ...command]),
  ])

/**
 * A copy of `directory`, whose server was stopped in good order, with one bit flipped. Null if a server refuses to
 * start from it. A server that starts must find the same as before.
 */
export const decayed = (directory: SimulatedDirectory, random: () => number): SimulatedDirectory | null => {
  const before = either.toUnion(foundIn(directory.copy()))
  const aged = directory.aged(random, 'cluster.json') // It is text without a checksum.
  const after = foundIn(aged.copy())
  if (either.isLeft(after)) return null
  if (after.right !== before)
    throw new InvariantViolation(
      'a flipped bit is found, or makes no difference',
      'a server starts from that disk, and finds something else',
    )
  return aged
}
