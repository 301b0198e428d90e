import { crc32 } from '../../../crc32.js'
import { enqueue, itemsOf, type Queue, queueOf } from '../dispatch/queue.js'
import { decodeEntry } from '../log/entry.js'
import type { CommittedEntry } from '../log/replica.js'
import type { Segment } from './names.js'

/* The applied entries that a replica has not found in the archive yet. They outlive the compaction of its log. */

/** An entry that another one follows. Its command is null if the replica knows it only through a snapshot. */
export type Predecessor = Omit<CommittedEntry, 'command'> & { readonly command: Uint8Array | null }

export const checksumOf = ({ command }: Predecessor): number | null => command && crc32(command)

export interface TailEntry extends CommittedEntry {
  readonly previous: Predecessor
  /** The application's version after this entry. */
  readonly version: number
  readonly commands: number
  readonly appliedAt: number
}

/** The entries are in order, and may have gaps. */
export interface Tail {
  readonly entries: Queue<TailEntry>
  readonly bytes: number
}

export const maxTailBytes = 64 << 20
export const maxSegmentBytes = 4 << 20

/** An estimate of the memory that an entry takes. */
const addBytes = (sum: number, { command }: TailEntry): number => sum + 384 + command.length

export const tailOf = (entries: ReadonlyArray<TailEntry>): Tail => ({ entries: queueOf(entries), bytes: entries.reduce(addBytes, 0) })

export const oldestOf = ({ entries }: Tail): TailEntry | undefined => entries.chunks[0]?.[0]

export const appendEntries = (tail: Tail, added: ReadonlyArray<TailEntry>): Tail => ({
  entries: added.reduce(enqueue, tail.entries),
  bytes: added.reduce(addBytes, tail.bytes),
})

/** Drops the entries that lie in one of the ranges. */
export const dropArchived = (tail: Tail, ranges: ReadonlyArray<Pick<Segment, 'after' | 'index'>>): Tail => {
  const pending = [...ranges].sort((a, b) => b.after - a.after)
  let end = 0
  return tailOf(
    itemsOf(tail.entries).filter(({ index }) => {
      while ((pending.at(-1)?.after ?? Infinity) < index) end = Math.max(end, pending.pop()!.index)
      return index > end
    }),
  )
}

/**
 * The oldest entries, up to a gap or the size of a segment. A migration gets a segment of its own, so that the names
 * show whether a base has its result, or came later.
 */
export const nextSegment = (tail: Tail): ReadonlyArray<TailEntry> => {
  const oldest = oldestOf(tail)
  if (oldest !== undefined && decodeEntry(oldest.command)?._tag === 'Raise') return [oldest]
  const taken: TailEntry[] = []
  let bytes = 0
  for (const entry of itemsOf(tail.entries)) {
    if (bytes >= maxSegmentBytes || entry.version !== oldest?.version || entry.previous.index > (taken.at(-1)?.index ?? Infinity)) break
    taken.push(entry)
    bytes = addBytes(bytes, entry)
  }
  return taken
}

/** The segments that end within the tail, but not with one of its entries. `segments` are ordered by index. */
export const findForks = (tail: Tail, segments: ReadonlyArray<Segment>): ReadonlyArray<Segment> => {
  const entries = itemsOf(tail.entries)
  let at = 0
  return segments.filter(({ index, checksum }) => {
    while ((entries[at]?.index ?? Infinity) < index) at++
    const own = entries[at]
    return own !== undefined && own.previous.index < index && (own.index !== index || checksumOf(own) !== checksum)
  })
}

/** A segment that ends at the same index as the one before it, but with another entry. */
export const findRival = (segments: ReadonlyArray<Segment>): Segment | undefined =>
  segments.find(({ index, checksum }, at) => index === segments[at - 1]?.index && checksum !== segments[at - 1]?.checksum)

/** The last entry of `inner` lies within `outer`. Only the contents of `outer` show whether the two agree. */
export interface Overlap {
  readonly inner: Segment
  readonly outer: Segment
}

/** The overlaps at the entries up to `lastIndex`. `segments` are ordered by index. */
export const findOverlaps = (segments: ReadonlyArray<Segment>, lastIndex: number): ReadonlyArray<Overlap> =>
  segments.flatMap((inner, at) => {
    const outer = segments[at + 1]
    return outer !== undefined && inner.index <= lastIndex && outer.after < inner.index && inner.index < outer.index ? { inner, outer } : []
  })
