import * as t from 'io-ts'
import { joinIntoCopy } from '../../../src/bytes.js'
import type { FragmentPlace } from './fragment.js'

/*
 * An entry of the log cannot be split, so Raft could only send all fragments of a long message again, and would lose
 * one of them again. So the receiver asks for the missing ones:
 *
 *   sender     --0-1-2-3-----------1------
 *   receiver   ---0---2-3--Missing--1-----
 *
 * A fragment may only wait in the buffer of a slow link. So the receiver names the newest fragment that it has, and the
 * sender repeats only what that one has overtaken (splitter.ts).
 */

/** The most fragments of one request. A burst that has overrun a buffer must not come again as a whole. */
const maxAsked = 64

export const Missing = t.type({
  /** The number of the message's first fragment. */
  first: t.number,
  indexes: t.readonlyArray(t.refinement(t.number, (n) => Number.isInteger(n) && n >= 0)),
  /** The highest number that has come from that sender. */
  newest: t.number,
  /** True if no fragment of the message has come for a long time. */
  isStuck: t.boolean,
})
export type Missing = t.TypeOf<typeof Missing>

/** What reassembly knows of the run that sends a message. */
interface Link {
  /** The highest number of its fragments. */
  readonly newest: number
}

/** A message of which fragments are missing. */
interface Unfinished<L> {
  readonly link: L
  readonly first: number
  readonly count: number
  readonly bodies: Map<number, Uint8Array>
  bytes: number
  /** When its last fragment came. */
  grownAt: number
  /** The time from then until the next request. It doubles, because the round trip is unknown. */
  waitMs: number
  /** The last request, by its first index. */
  asked?: { readonly index: number; readonly at: number }
}

/** The most messages that are unfinished at a time. */
export const maxUnfinished = 64
/** A message is given up if none of its fragments has come for this time. That is longer than a `send` may take. */
export const givenUpAfterMs = 12_000
/** A fragment that is overtaken may still come within this time. */
export const firstWaitMs = 10
/** The least time between two requests that begin with the same fragment. */
const repeatMs = 50
/** After this time without a fragment, the receiver asks also for those that no later one has overtaken. */
const stuckMs = 300
/** The memory that a fragment takes beside its bytes. */
const overheadBytes = 200

/** Joins fragments, which may come in any order. It holds at most `maxBytes`, and gives up the oldest message first. */
export class Reassembly<L extends Link> {
  private unfinished: Unfinished<L>[] = []
  private bytes = 0

  constructor(private readonly maxBytes: number) {}

  get heldBytes(): number {
    return this.bytes
  }

  /** True if an unfinished message waits for this fragment. */
  lacks(link: L, place: FragmentPlace): boolean {
    return this.find(link, place)?.bodies.has(place.index) === false
  }

  /** True if a message that began before this number is unfinished, and has grown since that time. */
  growsBefore(link: L, number: number, since: number): boolean {
    return this.unfinished.some((one) => one.link === link && one.first < number && one.grownAt > since)
  }

  /** Returns the message that this fragment completes, or null. */
  add(link: L, place: FragmentPlace, body: Uint8Array, now: number): Uint8Array | null {
    const { number, index, count } = place
    if (count === 1) return body
    let message = this.find(link, place)
    if (message === undefined)
      this.unfinished.push((message = { link, first: number - index, count, bodies: new Map(), bytes: 0, grownAt: now, waitMs: 0 }))
    const { bodies } = message
    if (bodies.has(index)) return null
    bodies.set(index, body)
    message.grownAt = now
    message.waitMs = firstWaitMs
    message.bytes += body.length + overheadBytes
    this.bytes += body.length + overheadBytes
    if (bodies.size === count) {
      this.drop(message)
      return joinIntoCopy(Array.from({ length: count }, (_, i) => bodies.get(i)!))
    }
    while (this.bytes > this.maxBytes || this.unfinished.length > maxUnfinished) this.drop(this.unfinished[0]!)
    return null
  }

  /** Gives up the messages that have not grown, and returns the requests that are due. */
  review(now: number): ReadonlyArray<readonly [L, Missing]> {
    for (const message of this.unfinished) if (now - message.grownAt >= givenUpAfterMs) this.drop(message)
    return this.unfinished.flatMap((message) => {
      const quietMs = now - message.grownAt
      if (quietMs < message.waitMs) return []
      message.waitMs = 2 * quietMs
      const { link, first, asked } = message
      const isStuck = quietMs >= stuckMs
      const indexes = missingIn(message, isStuck ? Infinity : link.newest)
      const [index] = indexes
      if (index === undefined || (index === asked?.index && now - asked.at < repeatMs)) return []
      message.asked = { index, at: now }
      return [[link, { first, indexes, newest: link.newest, isStuck }] as const]
    })
  }

  private find(link: L, { number, index, count }: FragmentPlace): Unfinished<L> | undefined {
    return this.unfinished.find((one) => one.link === link && one.first === number - index && one.count === count)
  }

  private drop(message: Unfinished<L>): void {
    this.unfinished = this.unfinished.filter((other) => other !== message)
    this.bytes -= message.bytes
  }
}

/** The first missing fragments whose numbers are below `end`. */
const missingIn = ({ first, count, bodies }: Unfinished<unknown>, end: number): ReadonlyArray<number> => {
  const indexes: number[] = []
  for (let index = 0; index < Math.min(count, end - first) && indexes.length < maxAsked; index++)
    if (!bodies.has(index)) indexes.push(index)
  return indexes
}
