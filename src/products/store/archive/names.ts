import { atOnce, type TimeSliced } from '../../../timeSlices.js'

/*
 * The names of an archive's objects (docs/inside/formats.md). There is no manifest: a listing says all that writers and
 * readers need to plan. No name is written twice, and the names of each kind sort by their index.
 *
 *   HISTORY/base/INDEX-vVERSION-TIME-BYTES-CRC-SUFFIX.gz
 *   HISTORY/log/INDEX-vVERSION-TIME-AFTER-FROM-COMMANDS-CHECKSUM-BYTES-CRC-SUFFIX.gz
 */

/** An object in the listing of a sink. */
export interface ListedObject {
  /** The whole name, including the prefix that was listed. */
  readonly name: string
  /** The length that `get` returns. A sink that encrypts subtracts the bytes that it has added. */
  readonly bytes: number
}

/** The place in a history at which an object ends. */
interface ObjectEnd {
  /** The id that a cluster gets at each founding, restore and recovery. */
  readonly history: string
  /** The last entry that the object includes. */
  readonly index: number
  /** The application's version after that entry. */
  readonly version: number
  /** No change in the object is later than this. */
  readonly timeMs: number
}

/** A snapshot of a replica, with its sessions. */
export interface BaseSummary extends ObjectEnd {
  readonly _tag: 'Base'
}

/** All entries of the store in the range (`after`, `index`]. Segments may overlap. */
export interface SegmentSummary extends ObjectEnd {
  readonly _tag: 'Segment'
  readonly after: number
  /** No change with a time of its own is earlier than this. */
  readonly fromMs: number
  readonly commands: number
  /** The CRC-32 of the entry at `index`. */
  readonly checksum: number
}

interface Stored extends ListedObject {
  /** The CRC-32 of the stored bytes. */
  readonly crc: number
}

export type Base = BaseSummary & Stored
export type Segment = SegmentSummary & Stored
export type ArchiveObject = Base | Segment

export const basePrefix = (history: string): string => `${history}/base/`
export const segmentPrefix = (history: string): string => `${history}/log/`

const padIndex = (index: number): string => String(index).padStart(16, '0')

/** A listing after this name has exactly the bases from `index` on. */
export const basesFrom = (history: string, index: number): string => basePrefix(history) + padIndex(index)

/** A listing after this name has exactly the segments that end after `index`. */
export const segmentsAfter = (history: string, index: number): string => segmentPrefix(history) + padIndex(index + 1)

const wholeMs = (timeMs: number): number => Math.max(0, Math.floor(timeMs))

/** `suffix` is random, and consists of hexadecimal digits. */
export const formatName = (object: BaseSummary | SegmentSummary, { bytes, crc }: Omit<Stored, 'name'>, suffix: string): string => {
  const start = `${padIndex(object.index)}-v${object.version}-${wholeMs(object.timeMs)}`
  const end = `${bytes}-${crc}-${suffix}.gz`
  if (object._tag === 'Base') return `${basePrefix(object.history)}${start}-${end}`
  return segmentPrefix(object.history) + [start, object.after, wholeMs(object.fromMs), object.commands, object.checksum, end].join('-')
}

const namePattern = /^([^/]+)\/(base|log)\/(\d{16})-v(\d+)-(\d+)(?:-(\d+)-(\d+)-(\d+)-(\d+))?-(\d+)-(\d+)-[\da-f]+\.gz$/

/** Returns null for a name that no archive has written. */
export const parseName = (name: string): ArchiveObject | null => {
  const [, history, folder, ...fields] = namePattern.exec(name) ?? []
  if (history === undefined) return null
  const [index = 0, version = 0, timeMs = 0, after = 0, fromMs = 0, commands = 0, checksum = 0, bytes = 0, crc = 0] = fields.map(Number)
  if (folder === 'base') return Number.isNaN(after) ? { _tag: 'Base', name, history, index, version, timeMs, bytes, crc } : null
  return after < index ? { _tag: 'Segment', name, history, index, version, timeMs, bytes, crc, after, fromMs, commands, checksum } : null
}

export interface ParsedListing {
  /** They are ordered by index. */
  readonly complete: ReadonlyArray<ArchiveObject>
  /** An upload that broke off has another length than its name says. */
  readonly incomplete: ReadonlyArray<ArchiveObject>
}

export function* splitListing(listing: ReadonlyArray<ListedObject>): TimeSliced<ParsedListing> {
  const complete: ArchiveObject[] = []
  const incomplete: ArchiveObject[] = []
  for (const { name, bytes } of listing) {
    const object = parseName(name)
    if (object?.bytes === bytes) complete.push(object)
    else if (object !== null) incomplete.push(object)
    yield
  }
  return { complete: complete.sort((a, b) => a.index - b.index || (a.name < b.name ? -1 : 1)), incomplete }
}

/** The complete objects of a listing, ordered by index. */
export const parseListing = (listing: ReadonlyArray<ListedObject>): ReadonlyArray<ArchiveObject> => atOnce(splitListing(listing)).complete

export const isBase = (object: ArchiveObject): object is Base => object._tag === 'Base'
export const isSegment = (object: ArchiveObject): object is Segment => object._tag === 'Segment'
