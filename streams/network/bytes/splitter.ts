import { randomBytes } from 'node:crypto'
import type { NodeId } from '../../../src/raft/ids.js'
import { wallNowOf } from '../../base/time/clock.js'
import type { EndpointSettings } from './options.js'
import { headerLength, headerOf, linkBytes, nonceBytes, numbersPerSecond } from './fragment.js'
import { givenUpAfterMs, maxUnfinished, type Missing } from './reassembly.js'
import { Recent } from './recent.js'
import { Seal, tagBytes } from './seal.js'

/** A message as fragments. */
export interface Split {
  readonly count: number
  /** The number of its fragments that have left. */
  sent: number
  /** A fragment has the same bytes each time, so its IV seals nothing else. */
  readonly fragmentAt: (index: number) => Uint8Array
}

/** The long messages that are kept for all servers together. The newest one may be larger. */
export const maxKept = { messages: 2 * maxUnfinished, bytes: 32 << 20 }

interface Kept {
  readonly to: NodeId
  readonly split: Split
  readonly bytes: number
  /** For each fragment that was sent again: the first number that was given out afterwards. */
  readonly resent: Map<number, number>
  usedAt: number
}

/** Splits and seals the messages of one run. It keeps the last long ones, because a receiver may lack fragments. */
export class Splitter {
  private readonly nonce = randomBytes(nonceBytes)
  private readonly seals = new Recent<Seal>()
  /** By the numbers of their first fragments, the longest unused first. */
  private readonly long = new Map<number, Kept>()
  private keptBytes = 0
  private nextNumber = 0

  constructor(private readonly settings: EndpointSettings) {}

  /** The bytes of a message that one fragment carries. */
  roomFor(to: NodeId): number {
    return this.settings.maxBytes - headerLength(this.sealFor(to).link) - tagBytes
  }

  split(to: NodeId, message: Uint8Array): Split {
    const { scheduler } = this.settings
    const seal = this.sealFor(to)
    const room = this.roomFor(to)
    const count = Math.ceil(message.length / room)
    const first = this.takeNumbers(count)
    const fragmentAt = (index: number): Uint8Array => {
      kept.usedAt = scheduler.now()
      const number = first + index
      return seal.close(headerOf(seal.link, { number, index, count }), number, message.subarray(index * room, (index + 1) * room))
    }
    const kept: Kept = { to, split: { count, sent: 0, fragmentAt }, bytes: message.length, resent: new Map(), usedAt: scheduler.now() }
    if (count > 1) {
      this.long.set(first, kept)
      this.keptBytes += kept.bytes
    }
    this.forgetOld()
    return kept.split
  }

  /**
   * The missing fragments that are surely lost, because one that left later has arrived. Call it only to send them
   * again. It returns none if their message is not kept any more.
   */
  lostAmong(to: NodeId, { first, indexes, newest }: Missing): ReadonlyArray<() => Uint8Array> {
    const kept = this.long.get(first)
    if (kept?.to !== to) return []
    const { split, resent } = kept
    this.long.delete(first)
    this.long.set(first, kept)
    const lost = [...new Set(indexes)].filter((index) => index < split.sent && newest >= (resent.get(index) ?? first + index))
    for (const index of lost) resent.set(index, this.nextNumber)
    return lost.map((index) => () => split.fragmentAt(index))
  }

  private forgetOld(): void {
    for (const [first, { bytes, usedAt }] of this.long) {
      const isFull = this.long.size > maxKept.messages || (this.long.size > 1 && this.keptBytes > maxKept.bytes)
      if (!isFull && this.settings.scheduler.now() - usedAt < givenUpAfterMs) return
      this.long.delete(first)
      this.keptBytes -= bytes
    }
  }

  private sealFor(to: NodeId): Seal {
    const { id, cluster, secrets } = this.settings
    const seal = this.seals.get(to) ?? new Seal(secrets, linkBytes({ isSealed: secrets.length > 0, cluster, from: id, to }, this.nonce))
    this.seals.set(to, seal)
    return seal
  }

  /** The numbers keep up with the wall clock, so a machine that was reverted with its memory skips the used ones. */
  private takeNumbers(count: number): number {
    const first = Math.max(this.nextNumber, Math.floor(wallNowOf(this.settings.scheduler)() / 1_000) * numbersPerSecond)
    this.nextNumber = first + count
    return first
  }
}
