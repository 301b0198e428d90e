import { firstValueFrom, timer } from 'rxjs'
import { ArchiveError } from '../../../../src/products/store/archive/archiveError.js'
import {
  type ArchiveObject,
  type Base,
  basePrefix,
  isBase,
  parseListing,
  segmentPrefix,
} from '../../../../src/products/store/archive/names.js'
import { describeGap, describeLostStart, findIncompleteEnd, lastIndexOf } from '../../../../src/products/store/archive/ranges.js'
import { matchesReplicas, type Replayed } from '../../../../src/products/store/archive/replay.js'
import { digestOf, hashOfDigest } from '../../../../src/values/digest.js'
import { findFirstName, listObjects, MissingObject } from './access.js'
import { skipsChanges } from './changes.js'
import { migrationError, noBaseError } from './moments.js'
import { type ArchiveReader, isArchiveFault, linkOf } from './reader.js'

/** A result of `verify`. The archive is whole if no finding is a `Problem`. */
export type ArchiveFinding =
  /** An object is damaged or missing, or contradicts the others. */
  | { readonly _tag: 'Problem'; readonly message: string }
  /** The replayed state has the hash that a later base has, or that the replicas agreed on. */
  | { readonly _tag: 'Confirmed'; readonly index: number }

type Findings<Result = void> = AsyncGenerator<ReadonlyArray<ArchiveFinding>, Result>

const problem = (message: string): ReadonlyArray<ArchiveFinding> => [{ _tag: 'Problem', message }]

const problemOf = (error: unknown): ReadonlyArray<ArchiveFinding> => {
  if (isArchiveFault(error)) return problem(error.problem)
  throw error
}

const judge = (isSame: boolean, index: number, witness: string): ReadonlyArray<ArchiveFinding> =>
  isSame ? [{ _tag: 'Confirmed', index }] : problem(`At entry ${index}, the replayed state differs from that of ${witness}.`)

/** The index of the oldest base at present. Retention deletes bases first, and never the last one. */
const findPresentStart = async ({ access, inventory }: ArchiveReader): Promise<number> =>
  parseListing(await listObjects(access, basePrefix(inventory.history))).find(isBase)?.index ?? 0

/** A running retention deletes at least one object in this time. */
const deleteWithinMs = 2_000

/** Segments without a base are no loss while retention is deleting them. */
const isStartExpiring = async ({ access, inventory: { history, segments } }: ArchiveReader): Promise<boolean> => {
  const isGone = async ({ name }: ArchiveObject): Promise<boolean> =>
    (await findFirstName(access, segmentPrefix(history), name.slice(0, -1))) !== name
  if (await isGone(segments[0]!)) return true
  await firstValueFrom(timer(deleteWithinMs, access.scheduler))
  return isGone(segments[0]!)
}

/** Replays from each base to the next, and then reads the segments that no replay has needed. */
export async function* verifyHistory(reader: ArchiveReader): Findings {
  const { inventory } = reader
  const { bases, segments } = inventory
  if (bases.length === 0) yield problemOf(noBaseError(inventory))
  const lostStart = describeLostStart(inventory)
  if (lostStart !== null && !(await isStartExpiring(reader))) yield problem(lostStart)
  let start = 0
  /** A loss is no problem if retention has meanwhile passed the entry `index`. */
  const unlessExpired = async (index: number, error: unknown): Promise<ReadonlyArray<ArchiveFinding>> => {
    if (error instanceof MissingObject || (isArchiveFault(error) && error.reason === 'OutOfReach')) start = await findPresentStart(reader)
    return index < start ? [] : problemOf(error)
  }
  let hash: number | null = null
  for (const [at, base] of bases.entries()) {
    if (base.index < start) continue
    try {
      hash = yield* verifyChain(reader, base, hash, bases[at + 1])
    } catch (error) {
      hash = null
      yield await unlessExpired(base.index, error)
    }
  }
  for (const segment of segments.filter((one) => !reader.verified.has(one)))
    if (segment.index > start)
      yield await reader.readSegment(segment, { index: segment.after, checksum: null }).then(
        () => [],
        (error: unknown) => unlessExpired(segment.index - 1, error),
      )
  for (const name of findIncompleteEnd(inventory))
    yield problem(`The object ${name} is incomplete. If a replica is uploading it now, verify again.`)
}

/** Returns the hash that the next base must have, or null after a migration. Only one state is in memory at a time. */
async function* verifyChain(
  reader: ArchiveReader,
  base: Base,
  expected: number | null,
  nextBase: Base | undefined,
): Findings<number | null> {
  const hashOf = (one: Replayed): Promise<number> => reader.run(one, hashOfDigest(digestOf(one.replica.state)))
  const end = nextBase?.index ?? lastIndexOf(reader.inventory)
  let replayed = await reader.readBase(base)
  if (expected !== null) yield judge(expected === (await hashOf(replayed)), base.index, `the object ${base.name}`)
  for await (const entry of reader.followLog(linkOf(replayed), end)) {
    const next = await reader.replay(replayed, entry)
    if (next === null) {
      if (nextBase === undefined || (await skipsChanges(reader, entry, end))) throw migrationError(reader.inventory, entry)
      return null
    }
    const matches = await reader.run(entry, matchesReplicas(replayed.replica, next.replica))
    if (matches !== null) yield judge(matches, entry.index, 'the replicas')
    replayed = next
  }
  if (replayed.index < end) throw new ArchiveError('OutOfReach', describeGap(reader.inventory, replayed.index))
  return hashOf(replayed)
}
