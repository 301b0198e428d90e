import { atOnce } from '../../../timeSlices.js'
import { type ArchiveObject, type Base, isBase, isSegment, type ListedObject, type Segment, splitListing } from './names.js'

/* What the names of the objects say about an archive: its histories, and the moments that each one reaches. */

/** The objects of one history, ordered by index. */
export interface Inventory {
  readonly history: string
  readonly bases: ReadonlyArray<Base>
  readonly segments: ReadonlyArray<Segment>
  /** Objects with another length than their name says. Most are uploads that broke off, and were repeated. */
  readonly incomplete: ReadonlyArray<ArchiveObject>
}

/** Consecutive moments that an archive reaches. A gap lies between two ranges. */
export interface ArchiveRange {
  /** The first entry whose state it has. */
  readonly first: { readonly index: number; readonly timeMs: number }
  /** The last such entry. */
  readonly last: { readonly index: number; readonly timeMs: number }
}

/** What an archive holds of one cluster, from its founding, restore or recovery on. */
export interface ArchiveHistory {
  /** The name of the history. */
  readonly history: string
  /** The moments that it reaches, the oldest first. */
  readonly ranges: ReadonlyArray<ArchiveRange>
  /** The last entry in any object. If the last range ends before it, an object is missing. */
  readonly lastIndex: number
  /** The application's version at that entry. */
  readonly version: number
  /** The stored size of its objects. */
  readonly bytes: number
  /** The names of objects after `lastIndex` that are cut short, or are still being uploaded. */
  readonly incomplete: ReadonlyArray<string>
}

export const takeInventories = (listing: ReadonlyArray<ListedObject>): ReadonlyArray<Inventory> => {
  const { complete, incomplete } = atOnce(splitListing(listing))
  return [...new Set([...complete, ...incomplete].map(({ history }) => history))].map((history) => {
    const isOwn = (object: ArchiveObject): boolean => object.history === history
    const own = complete.filter(isOwn)
    return { history, bases: own.filter(isBase), segments: own.filter(isSegment), incomplete: incomplete.filter(isOwn) }
  })
}

export const lastIndexOf = ({ bases, segments }: Inventory): number => Math.max(bases.at(-1)?.index ?? 0, segments.at(-1)?.index ?? 0)

export const findIncompleteEnd = (inventory: Inventory): ReadonlyArray<string> =>
  inventory.incomplete.filter(({ index }) => index > lastIndexOf(inventory)).map(({ name }) => name)

export const summarize = (inventory: Inventory): ArchiveHistory => {
  const { history, bases, segments } = inventory
  return {
    history,
    ranges: findRanges(inventory),
    lastIndex: lastIndexOf(inventory),
    version: Math.max(bases.at(-1)?.version ?? 0, segments.at(-1)?.version ?? 0),
    bytes: [...bases, ...segments].reduce((sum, { bytes }) => sum + bytes, 0),
    incomplete: findIncompleteEnd(inventory),
  }
}

/** The number of segments that end at or before an index. */
export const countSegmentsUpTo = ({ segments }: Inventory, index: number): number => {
  let low = 0
  for (let high = segments.length; low < high;) {
    const middle = (low + high) >>> 1
    if (segments[middle]!.index <= index) low = middle + 1
    else high = middle
  }
  return low
}

/** The segments that continue the log after an index. The one that ends first comes first. */
export function* findContinuations(inventory: Inventory, index: number): Generator<Segment, void> {
  for (let at = countSegmentsUpTo(inventory, index); at < inventory.segments.length; at++) {
    const segment = inventory.segments[at]!
    if (segment.after <= index) yield segment
  }
}

/** The segments from an index to the next gap. */
export function* followChain(inventory: Inventory, index: number): Generator<Segment, void> {
  for (let [next] = findContinuations(inventory, index); next !== undefined; [next] = findContinuations(inventory, next.index)) yield next
}

export const findRanges = (inventory: Inventory): ReadonlyArray<ArchiveRange> => {
  const ranges: ArchiveRange[] = []
  for (const base of inventory.bases) if (base.index > (ranges.at(-1)?.last.index ?? -1)) ranges.push(findRange(inventory, base))
  return ranges
}

/** A migration needs the application's code. So a range passes one only if a base has its result. */
const findRange = (inventory: Inventory, base: Base): ArchiveRange => {
  const first = { index: base.index, timeMs: base.timeMs }
  let last = first
  let basedVersion = base.version
  for (const { index, timeMs, version, commands } of followChain(inventory, base.index)) {
    if (version !== basedVersion && !inventory.bases.some((one) => one.version === version && one.index <= index)) break
    basedVersion = version
    // A segment without changes may have the time of its upload, which can lie beyond a gap.
    last = { index, timeMs: commands === 0 ? last.timeMs : Math.max(last.timeMs, timeMs) }
  }
  return { first, last }
}

/** Names a base that is cut short, among those that would have served. */
export const describeCutBase = ({ incomplete }: Inventory, wouldServe: (base: Base) => boolean): string | null => {
  const cut = incomplete.filter(isBase).find(wouldServe)
  return cut === undefined ? null : `The object ${cut.name} is incomplete.`
}

/** Describes changes before the oldest base. A run of retention that has ended without a refusal leaves none. */
export const describeLostStart = (inventory: Inventory): string | null => {
  const [oldest] = inventory.bases
  const first = inventory.segments.find(({ commands }) => commands > 0)
  if (oldest === undefined || first === undefined || first.index > oldest.index) return null
  return (
    `The archive has no base for the entries ${first.after + 1} to ${oldest.index}, which begin in ${first.name}. ` +
    (describeCutBase(inventory, ({ index }) => index < oldest.index) ??
      'Either its upload has failed, or it was deleted. Check that no rule of the bucket deletes old objects, and that no replica reports a refused delete.')
  )
}

/** Says what is missing after the last entry of a chain. */
export const describeGap = ({ bases, segments, incomplete }: Inventory, index: number): string => {
  const starts = [...bases.map((base) => base.index), ...segments.map(({ after }) => after)]
  const end = starts.reduce((min, start) => (start > index ? Math.min(min, start) : min), Infinity)
  const gap = end === Infinity ? `The archive ends at entry ${index}.` : `The archive lacks the entries ${index + 1} to ${end}.`
  const cut = incomplete.find((object) => isSegment(object) && object.after <= index && index < object.index)
  return cut === undefined ? gap : `${gap} The object ${cut.name} is incomplete.`
}
