import * as t from 'io-ts'
import { joinIntoCopy } from '../../../src/bytes.js'
import type { FragmentPlace } from './piece.js'

/*
 * An entry of the log cannot be split, so Raft could only send all pieces of a long message again, and would lose one
 * of them again. So the receiver asks for the missing ones:
 *
 *   sender     --0-1-2-3-----------1------
 *   receiver   ---0---2-3--Missing--1-----
 *
 * A piece may only wait in the buffer of a slow link. So the receiver names the newest piece that it has, and the
 * sender repeats only what that one has overtaken (splitter.ts).
 */

/** The most pieces of one request. A burst that has overrun a buffer must not come again as a whole. */
const maxAsked = 64

export const Missing = t.type({
  /** The number of the parcel's first piece. */
  first: t.number,
  indexes: t.readonlyArray(t.refinement(t.number, (n) => Number.isInteger(n) && n >= 0)),
  /** The highest number that has come from that sender. */
  newest: t.number,
  /** True if no piece of the parcel has come for a long time. */
  isStuck: t.boolean,
})
export type Missing = t.TypeOf<typeof Missing>

/** What reassembly knows of the run that sends a parcel. */
interface Link {
  /** The highest number of its pieces. */
  readonly newest: number
}

/** A parcel of which pieces are missing. */
interface Unfinished<L> {
  readonly link: L
  readonly first: number
  readonly count: number
  readonly bodies: Map<number, Uint8Array>
  bytes: number
  /** When its last piece came. */
  grownAt: number
  /** The time from then until the next request. It doubles, because the round trip is unknown. */
  waitMs: number
  /** The last request, by its first index. */
  asked?: { readonly index: number; readonly at: number }
}

/** The most parcels that are unfinished at a time. */
export const maxUnfinished = 64
/** A parcel is given up if none of its pieces has come for this time. That is longer than a `send` may take. */
export const givenUpAfterMs = 12_000
/** A piece that is overtaken may still come within this time. */
export const firstWaitMs = 10
/** The least time between two requests that begin with the same piece. */
const repeatMs = 50
/** After this time without a piece, the receiver asks also for those that no later one has overtaken. */
const stuckMs = 300
/** The memory that a piece takes beside its bytes. */
const overheadBytes = 200

/** Joins pieces, which may come in any order. It holds at most `maxBytes`, and gives up the oldest parcel first. */
export class Reassembly<L extends Link> {
  private unfinished: Unfinished<L>[] = []
  private bytes = 0

  constructor(private readonly maxBytes: number) {}

  get heldBytes(): number {
    return this.bytes
  }

  /** True if an unfinished parcel waits for this piece. */
  lacks(link: L, place: FragmentPlace): boolean {
    return this.find(link, place)?.bodies.has(place.index) === false
  }

  /** True if a parcel that began before this number is unfinished, and has grown since that time. */
  growsBefore(link: L, number: number, since: number): boolean {
    return this.unfinished.some((one) => one.link === link && one.first < number && one.grownAt > since)
  }

  /** Returns the parcel that this piece completes, or null. */
  add(link: L, place: FragmentPlace, body: Uint8Array, now: number): Uint8Array | null {
    const { number, index, count } = place
    if (count === 1) return body
    let parcel = this.find(link, place)
    if (parcel === undefined)
      this.unfinished.push((parcel = { link, first: number - index, count, bodies: new Map(), bytes: 0, grownAt: now, waitMs: 0 }))
    const { bodies } = parcel
    if (bodies.has(index)) return null
    bodies.set(index, body)
    parcel.grownAt = now
    parcel.waitMs = firstWaitMs
    parcel.bytes += body.length + overheadBytes
    this.bytes += body.length + overheadBytes
    if (bodies.size === count) {
      this.drop(parcel)
      return joinIntoCopy(Array.from({ length: count }, (_, i) => bodies.get(i)!))
    }
    while (this.bytes > this.maxBytes || this.unfinished.length > maxUnfinished) this.drop(this.unfinished[0]!)
    return null
  }

  /** Gives up the parcels that have not grown, and returns the requests that are due. */
  review(now: number): ReadonlyArray<readonly [L, Missing]> {
    for (const parcel of this.unfinished) if (now - parcel.grownAt >= givenUpAfterMs) this.drop(parcel)
    return this.unfinished.flatMap((parcel) => {
      const quietMs = now - parcel.grownAt
      if (quietMs < parcel.waitMs) return []
      parcel.waitMs = 2 * quietMs
      const { link, first, asked } = parcel
      const isStuck = quietMs >= stuckMs
      const indexes = missingIn(parcel, isStuck ? Infinity : link.newest)
      const [index] = indexes
      if (index === undefined || (index === asked?.index && now - asked.at < repeatMs)) return []
      parcel.asked = { index, at: now }
      return [[link, { first, indexes, newest: link.newest, isStuck }] as const]
    })
  }

  private find(link: L, { number, index, count }: FragmentPlace): Unfinished<L> | undefined {
    return this.unfinished.find((one) => one.link === link && one.first === number - index && one.count === count)
  }

  private drop(parcel: Unfinished<L>): void {
    this.unfinished = this.unfinished.filter((other) => other !== parcel)
    this.bytes -= parcel.bytes
  }
}

/** The first missing pieces whose numbers are below `end`. */
const missingIn = ({ first, count, bodies }: Unfinished<unknown>, end: number): ReadonlyArray<number> => {
  const indexes: number[] = []
  for (let index = 0; index < Math.min(count, end - first) && indexes.length < maxAsked; index++)
    if (!bodies.has(index)) indexes.push(index)
  return indexes
}
