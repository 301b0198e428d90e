import { either } from 'fp-ts'
import { lastValueFrom } from 'rxjs'
import type { Persist } from '../../../src/raft/effect.js'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { SimulatedDirectory } from '../../../streams/storage/simulated/simulatedDirectory.js'
import { SimulatedFiles, simulatedPath } from '../../../streams/storage/simulated/simulatedFiles.js'
import { atOnce, foundIn } from '../../../streams/testing/simulate/decay.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { done, opened, perform } from '../use.js'
import { command, configuration, hardState, incarnation, persist, pointer } from '../values.js'

/* Flips every bit of a data directory, one at a time. It does not use jest. */

/** The data directory of a server that made these writes and was closed. So all of them are marked as durable. */
export const directoryAfter = async (batches: ReadonlyArray<ReadonlyArray<Persist>>, segmentBytes: number): Promise<SimulatedDirectory> => {
  const directory = new SimulatedDirectory()
  const { fileSystem } = new SimulatedFiles(directory, false, atOnce)
  await lastValueFrom(bootstrap(simulatedPath, { id: 'n1', clusterId: 'test', configuration, incarnation }, fileSystem))
  const { open } = await opened(diskStorage(simulatedPath, { fileSystem, scheduler: new VirtualScheduler(), segmentBytes, growBytes: 1 }))
  for (const batch of batches) await perform(open, batch)
  await done(open.close())
  return directory
}

/** A vote, a snapshot of `snapshotBytes`, and after it a log of about `logBytes`. */
export const writesOf = (logBytes: number, snapshotBytes: number): ReadonlyArray<ReadonlyArray<Persist>> => {
  const entryBytes = 200
  const entries = Array.from({ length: 4 }, (_, i) => command(1, `${i} `.padEnd(entryBytes, 'x')))
  return [
    [persist({ hardState: hardState(1, 'n1'), entries: entries.slice(0, 2), commitIndex: 2 })],
    [persist({ snapshot: pointer(1, snapshotBytes, 2), firstIndex: 3, commitIndex: 2 })],
    ...Array.from({ length: Math.ceil(logBytes / (entries.length * entryBytes)) }, (_, i) => {
      const firstIndex = 3 + i * entries.length
      return [persist({ firstIndex, entries, commitIndex: firstIndex - 1 })]
    }),
  ]
}

/** How many flipped bits of a file ended how: `the same`, `ANOTHER STATE`, or the tag of a refusal. */
export interface FlippedBits {
  readonly file: string
  readonly outcomes: Readonly<Record<string, number>>
}

/** Flips every bit of every file, or every `stepOf(file)`-th, and lets a server start after each. */
export function* flipEveryBit(directory: SimulatedDirectory, stepOf: (file: string) => number = () => 1): Generator<FlippedBits> {
  const truth = either.toUnion(foundIn(directory.copy()))
  for (const file of directory.list()) {
    const outcomes: Record<string, number> = {}
    const bits = directory.open(file, 'r').size * 8
    for (let bit = 0; bit < bits; bit += stepOf(file)) {
      const found = foundIn(directory.withFlippedBit(file, bit))
      const outcome = either.isLeft(found) ? found.left._tag : found.right === truth ? 'the same' : 'ANOTHER STATE'
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
    }
    yield { file, outcomes }
  }
}
