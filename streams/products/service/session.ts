import type { Caller } from '../../../src/products/service/caller.js'
import { defaultMaxUnanswered } from '../../../src/products/service/limits.js'
import { type Serial, serial, type SessionId } from '../../../src/products/service/ids.js'

/** A slot in a session. The store applies a command with this serial once, however often it arrives. */
export interface Ticket {
  readonly session: Session
  readonly serial: Serial
}

/**
 * The client's side of a session (§8). It counts the serials, and knows the first one without an answer. Every request
 * sends the store that serial, so the store can forget the older ones.
 */
export class Session {
  private next = 0
  private firstUnanswered = 0
  private readonly unanswered = new Set<number>()

  constructor(readonly id: SessionId) {}

  /** The next serial. Null while a serial that is too far back has no answer: the store would refuse the next one. */
  take(): Ticket | null {
    if (this.next >= this.firstUnanswered + defaultMaxUnanswered) return null
    const taken = this.next++
    this.unanswered.add(taken)
    return { session: this, serial: serial(taken) }
  }

  /** This serial is not used again: its command was answered or given up. */
  release(released: Serial): void {
    this.unanswered.delete(released)
    while (this.firstUnanswered < this.next && !this.unanswered.has(this.firstUnanswered)) this.firstUnanswered++
  }

  caller(of: Serial): Caller {
    return { _tag: 'Session', session: this.id, serial: of, firstUnanswered: serial(this.firstUnanswered) }
  }
}
