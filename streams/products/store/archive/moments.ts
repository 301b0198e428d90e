import { must, record, whole } from '../../../../src/options/checks.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { parseTime } from '../../../../src/options/time.js'
import { ArchiveError, type ArchiveMoment } from '../../../../src/products/store/archive/archiveError.js'
import { timeOfEntry } from '../../../../src/products/store/archive/contents.js'
import {
  type ArchiveRange,
  describeCutBase,
  describeGap,
  findContinuations,
  findRanges,
  followChain,
  type Inventory,
  lastIndexOf,
} from '../../../../src/products/store/archive/ranges.js'
import { type ArchivedEntry, type ChainLink, type Replayed, timeOfChange } from '../../../../src/products/store/archive/replay.js'
import type { ReplicaChange } from '../../../../src/products/store/log/replica.js'
import { type Position, positionIn, positionText } from '../../../server/changes/position.js'
import { mayBeSameTerm } from '../../../storage/recoveredTerm.js'
import { WithheldObject } from './access.js'
import { type ArchiveReader, isUnreadable, linkOf, readAny } from './reader.js'

/* Finds a moment in an archive, and replays up to it. */

export const positionOf = (entry: Omit<Position, 'part'>): string => positionText({ ...entry, part: Infinity })

/** Throws `InvalidOption`. */
export const parsePosition = (name: string, text: unknown): Position => {
  try {
    return positionIn(text)
  } catch {
    throw new InvalidOption(name, 'must be the position of a change, such as 0000000000000042@7.9f3a21bc')
  }
}

/** Throws if the archive has another entry in the place of a position. */
export const checkPosition = (position: Position, found: Omit<Position, 'part'>): void => {
  const checksum = position.checksum === null ? null : (found.checksum ?? position.checksum)
  const hasSameTerm = position.term === null || (found.term !== null && mayBeSameTerm(position.term, found.term))
  if (position.index === found.index && hasSameTerm && position.checksum === checksum) return
  throw new ArchiveError('OutOfReach', `The position ${positionText(position)} is mistyped, or belongs to another history.`)
}

export const gapError = (inventory: Inventory, index: number): ArchiveError =>
  new ArchiveError('OutOfReach', describeGap(inventory, index), [index === lastIndexOf(inventory) ? { latest: true } : { index }])

export const migrationError = (inventory: Inventory, entry: ArchivedEntry): ArchiveError => {
  const problem = `Entry ${entry.index} is a migration, and the base with its result is missing.`
  const cut = describeCutBase(inventory, ({ version }) => version === entry.segment.version)
  return new ArchiveError('OutOfReach', cut === null ? problem : `${problem} ${cut}`, [{ before: positionOf(entry) }])
}

export const noBaseError = (inventory: Inventory): ArchiveError => {
  const [first] = inventory.bases
  if (first !== undefined) return new ArchiveError('OutOfReach', `The archive begins at entry ${first.index}.`, [{ index: first.index }])
  const hint = describeCutBase(inventory, () => true) ?? 'Check that no rule of the bucket deletes old objects.'
  return new ArchiveError('OutOfReach', `This history has no base to begin a replay with. ${hint}`)
}

/** Reads the last readable base at or before an index. An earlier one stands in only if the log leads on from it. */
export const readBaseFor = async (reader: ArchiveReader, index: number, earliest = 0): Promise<Replayed> => {
  const { inventory } = reader
  const range = findRanges(inventory)
    .filter(({ first }) => first.index <= index)
    .at(-1)
  const from = Math.max(earliest, range?.first.index ?? Infinity)
  const bases = inventory.bases.filter((base) => from <= base.index && base.index <= index).reverse()
  const replayed = await readAny(
    bases.filter(({ version }) => version === bases[0]?.version),
    (base) => reader.readBase(base),
  )
  if (replayed === null) throw noBaseError(inventory)
  return replayed
}

export interface Reached extends Replayed {
  /** The position that the replay has stopped before, if the moment was a position or a time. */
  readonly next: string | null
  /** The commands that precede that position in its entry. */
  readonly neighbours: ReadonlyArray<ReplicaChange>
}

export const reachMoment = async (reader: ArchiveReader, moment: ArchiveMoment): Promise<Reached> => {
  record('moment', moment)
  if (!['before', 'at', 'index', 'latest'].includes(Object.keys(moment).join()))
    throw new InvalidOption('moment', 'must have exactly one of before, at, index and latest')
  if ('at' in moment) return reachMoment(reader, await resolveTime(reader, parseTime('at', moment.at)))
  if ('before' in moment) return stopBefore(reader, parsePosition('before', moment.before))
  if ('index' in moment) whole(0)('index', moment.index)
  else must('true', (value) => value === true)('latest', moment.latest)
  return { ...(await replayTo(reader, 'index' in moment ? moment.index : lastIndexOf(reader.inventory))), next: null, neighbours: [] }
}

const stopBefore = async (reader: ArchiveReader, position: Position): Promise<Reached> => {
  const replayed = await replayTo(reader, position.index - 1)
  const [entry] = await reader.readAfter(replayed)
  if (entry === undefined) throw gapError(reader.inventory, replayed.index)
  checkPosition(position, entry)
  const changes = (await reader.replay(replayed, entry))?.replica.changes ?? []
  return { ...replayed, next: positionText(position), neighbours: changes.filter(({ part }) => part < position.part) }
}

const replayTo = async (reader: ArchiveReader, index: number): Promise<Replayed> => {
  let replayed = await readBaseFor(reader, index)
  let lastRead = replayed.index
  try {
    for await (const entry of reader.followLog(linkOf(replayed), index)) {
      lastRead = entry.index
      if (entry.index > index) break
      const next = await reader.replay(replayed, entry)
      if (next === null) throw migrationError(reader.inventory, entry)
      replayed = next
    }
  } catch (error) {
    // The sink may deliver that object later, so no earlier moment is offered in its place.
    if (error instanceof WithheldObject) throw error
    throw isUnreadable(error) ? new ArchiveError('Unreadable', error.problem, [{ index: replayed.index }]) : error
  }
  if (lastRead < index) throw gapError(reader.inventory, lastRead)
  await refuseFork(reader, replayed)
  return replayed
}

/** The replay has followed one chain. Any other segment that holds its last entry must agree. */
const refuseFork = async (reader: ArchiveReader, link: ChainLink): Promise<void> => {
  for (const segment of findContinuations(reader.inventory, link.index - 1))
    await reader.readSegment(segment, link).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
    })
}

const maxCandidates = 8

const resolveTime = async (reader: ArchiveReader, timeMs: number): Promise<ArchiveMoment> => {
  const ranges = findRanges(reader.inventory)
  const candidates: ArchiveMoment[] = []
  for (const range of ranges.filter(({ first, last }) => first.timeMs <= timeMs && timeMs <= last.timeMs))
    for await (const moment of findCrossings(reader, range, timeMs)) if (candidates.push(moment) >= maxCandidates) break
  const [only] = candidates
  if (candidates.length > 1)
    throw new ArchiveError('AmbiguousTime', 'A clock went back, so the log passes that time more than once.', candidates)
  if (only !== undefined) return only
  const earlier = ranges.filter(({ first }) => first.timeMs <= timeMs).at(-1)
  throw earlier === undefined ? noBaseError(reader.inventory) : gapError(reader.inventory, earlier.last.index)
}

/** Yields each moment at which the log passes a time. It reads only the segments whose names allow a crossing. */
async function* findCrossings(reader: ArchiveReader, { first, last }: ArchiveRange, timeMs: number): AsyncGenerator<ArchiveMoment, void> {
  const isLater = (time: number): boolean => time > timeMs
  let { index, timeMs: previousMs } = first
  // The range may end with the time of an upload, which can lie beyond a gap. Only a later change rules that out.
  let isReached = timeMs === last.timeMs || last.index === lastIndexOf(reader.inventory)
  // An approximate time may be much too late, so the next exact one confirms or refutes its crossing.
  let crossing: ArchiveMoment | null = null
  for (const segment of followChain(reader.inventory, first.index)) {
    if (segment.index > last.index) break
    const mayCross: boolean = crossing !== null || [segment.fromMs, segment.timeMs].some((time) => isLater(time) !== isLater(previousMs))
    const entries: ReadonlyArray<ArchivedEntry> = mayCross ? await reader.readAfter({ index, checksum: null }) : []
    for (const entry of entries.filter((one) => one.index <= segment.index)) {
      const entryMs = timeOfChange(entry) ?? previousMs
      // This position begins its entry, so no neighbour precedes it.
      if (isLater(entryMs) && !isLater(previousMs)) crossing = { before: positionText({ ...entry, part: 0 }) }
      if (crossing !== null && timeOfEntry(entry) !== null) {
        if (isLater(entryMs)) yield crossing
        isReached ||= isLater(entryMs)
        crossing = null
      }
      previousMs = entryMs
    }
    index = segment.index
  }
  if (!isReached) return
  if (!isLater(previousMs)) yield { index: last.index }
  else if (crossing !== null) yield crossing
}
