import { firstValueFrom, timer } from 'rxjs'
import { logIndex } from '../../../../src/raft/ids.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { ArchiveError } from '../../../../src/products/store/archive/archiveError.js'
import type { ArchiveObject, Base, Segment } from '../../../../src/products/store/archive/names.js'
import { countSegmentsUpTo, findContinuations, type Inventory } from '../../../../src/products/store/archive/ranges.js'
import {
  type ArchivedEntry,
  configWithoutCode,
  continueChain,
  forkError,
  type ChainLink,
  type Replayed,
  replayEntry,
} from '../../../../src/products/store/archive/replay.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { messageOf } from '../../../storage/disk/errors.js'
import { restoreReplica } from '../log/snapshots.js'
import { getObject, type SinkAccess, SinkFailure } from './access.js'
import { unpackBase, unpackSegment } from './objects.js'

const timeSliceMs = 8

/** A sink with a long round trip would slow a replay down. So this many small segments are requested ahead. */
const readAhead = 8
const maxReadAheadBytes = 1 << 20

/** True if the archive itself is at fault, and not its sink. */
export const isArchiveFault = (error: unknown): error is ArchiveError => error instanceof ArchiveError && !(error instanceof SinkFailure)

/** True for an object that is damaged, missing or withheld. */
export const isUnreadable = (error: unknown): error is ArchiveError => isArchiveFault(error) && error.reason === 'Unreadable'

/**
 * Uses the first readable one of some objects. Returns null without objects, and throws if all are unreadable. A sink
 * may fail for a single object, so only its second failure ends the search.
 */
export const readAny = async <Stored, T>(objects: Iterable<Stored>, read: (object: Stored) => Promise<T>): Promise<T | null> => {
  let failure: ArchiveError | undefined
  let sinkFailure: SinkFailure | undefined
  for (const object of objects) {
    try {
      return await read(object)
    } catch (error) {
      if (isUnreadable(error)) failure ??= error
      else if (error instanceof SinkFailure && sinkFailure === undefined) sinkFailure = error
      else throw error
    }
  }
  if (sinkFailure !== undefined) throw sinkFailure
  if (failure !== undefined) throw failure
  return null
}

/** Picks a few objects that show whether the sink works. They are of the same kind, if there are any. */
const findOthers = ({ bases, segments }: Inventory, object: ArchiveObject): ReadonlyArray<ArchiveObject> => {
  const others = [...new Set([segments.at(-1), segments[0], bases.at(-1), bases[0]])].flatMap((one) => (one === object ? [] : (one ?? [])))
  const alike = others.filter(({ _tag }) => _tag === object._tag)
  return alike.length > 0 ? alike : others
}

/** Reads and replays the objects of one history, for one question. */
export class ArchiveReader {
  /** The objects that it has read, and found intact. */
  readonly verified = new Set<ArchiveObject>()
  private readonly config = configWithoutCode()
  private requested = new Map<ArchiveObject, Promise<Uint8Array>>()
  private sliceBegunAt: number

  constructor(
    readonly inventory: Inventory,
    readonly access: SinkAccess,
    private readonly onProgress: (index: number) => void,
  ) {
    this.sliceBegunAt = wallNowOf(access.scheduler)()
  }

  async readBase(base: Base): Promise<Replayed> {
    const { data, ...header } = await this.read(base, unpackBase)
    const replica = await this.run(base, restoreReplica({ index: logIndex(base.index), data }, this.config)).catch((error: unknown) => {
      this.throwIfAborted()
      throw new ArchiveError('Unreadable', `The object ${base.name} cannot be read. ${messageOf(error)}`)
    })
    return { ...header, replica, timeMs: base.timeMs }
  }

  /** Reads the entries of a segment after a link. */
  async readSegment(segment: Segment, link: ChainLink): Promise<ReadonlyArray<ArchivedEntry>> {
    const { inventory } = this
    const twins = inventory.segments.slice(countSegmentsUpTo(inventory, segment.index - 1), countSegmentsUpTo(inventory, segment.index))
    if (twins.some(({ checksum }) => checksum !== segment.checksum)) throw forkError(segment, segment.index)
    return continueChain(link, segment, await this.read(segment, unpackSegment))
  }

  /** Reads the next entries after a link. There are none at a gap, and at the end. */
  async readAfter(link: ChainLink): Promise<ReadonlyArray<ArchivedEntry>> {
    return (await readAny(findContinuations(this.inventory, link.index), (segment) => this.readSegment(segment, link))) ?? []
  }

  /** Yields the entries after a link. It ends at a gap, or with the first entry that reaches `lastIndex`. */
  async *followLog(from: ChainLink, lastIndex: number): AsyncGenerator<ArchivedEntry, void> {
    for (let link = from; link.index < lastIndex;) {
      this.requestAhead(link.index, lastIndex)
      const entries = await this.readAfter(link)
      if (entries.length === 0) return
      for (const entry of entries) {
        if (link.index >= lastIndex) return
        yield entry
        link = entry
      }
    }
  }

  /** Resolves with null if the entry needs the application's code. */
  replay(before: Replayed, entry: ArchivedEntry): Promise<Replayed | null> {
    return this.run(entry, replayEntry(this.config, before, entry))
  }

  /** Does long work at an entry in time slices, because a replica may share this process. */
  async run<T>({ index }: Pick<ChainLink, 'index'>, work: TimeSliced<T>): Promise<T> {
    const now = wallNowOf(this.access.scheduler)
    for (;;) {
      if (Math.abs(now() - this.sliceBegunAt) > timeSliceMs) {
        this.onProgress(index)
        await firstValueFrom(timer(0, this.access.scheduler))
        this.sliceBegunAt = now()
      }
      this.throwIfAborted()
      const step = work.next()
      if (step.done === true) return step.value
    }
  }

  private throwIfAborted(): void {
    if (this.access.signal?.aborted === true) throw this.access.signal.reason
  }

  private async read<Stored extends ArchiveObject, T>(object: Stored, unpack: (object: Stored, data: Uint8Array) => T): Promise<T> {
    const data = await this.request(object)
    try {
      const contents = unpack(object, data)
      this.verified.add(object)
      return contents
    } catch (error) {
      throw new ArchiveError('Unreadable', messageOf(error))
    }
  }

  private request(object: ArchiveObject): Promise<Uint8Array> {
    return this.requested.get(object) ?? getObject(this.access, object.name, findOthers(this.inventory, object))
  }

  private requestAhead(index: number, lastIndex: number): void {
    this.onProgress(index)
    const first = countSegmentsUpTo(this.inventory, index)
    const next = this.inventory.segments
      .slice(first, first + readAhead)
      .filter(({ after, bytes }) => after < lastIndex && bytes <= maxReadAheadBytes)
    this.requested = new Map(next.map((segment) => [segment, this.request(segment)]))
    void Promise.allSettled(this.requested.values()) // A failure counts only when its segment is read.
  }
}

/** Keeps only the link of a replica, so that a reader of the log does not hold its state in memory. */
export const linkOf = ({ index, checksum }: ChainLink): ChainLink => ({ index, checksum })
