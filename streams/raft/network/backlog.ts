import type { Message } from '../../../src/raft/messages.js'

/** Fewer bytes hold up no heartbeat for long: they take 66 ms at 1 Mbit/s. */
const minBytes = 8 << 10
/** The shortest time between two signs of life. */
export const signEveryMs = 50
/** A former leader that only answers `raft.ask` must not put off the next election for ever. */
const maxBacklogMs = 60_000

/**
 * Watches the bytes that arrive from one server ahead of its next heartbeat or answer. Each method returns true if a
 * sign of life is due (src/raft/rules/signOfLife.ts). Keep-alives never count, because they outlive a stopped server.
 */
export class Backlog {
  #requestBytes = 0
  #firstSignAt: number | null = null
  #lastSignAt = -Infinity

  constructor(private readonly clock: { now(): number }) {}

  /** A further part of a message has arrived. `length` is the length of the whole message. */
  partArrived(length: number): boolean {
    return length >= minBytes && this.#takeSign()
  }

  /** A burst of short requests fills a link too. Short answers do not count, because a former leader sends them too. */
  messageArrived({ _tag }: Message, length: number): boolean {
    if (_tag === 'Propose' || _tag === 'Ask') return (this.#requestBytes += length) >= minBytes && this.#takeSign()
    if (_tag === 'Answer') return false
    this.#requestBytes = 0
    this.#firstSignAt = null
    return false
  }

  #takeSign(): boolean {
    const now = this.clock.now()
    this.#firstSignAt ??= now
    if (now - this.#lastSignAt < signEveryMs || now - this.#firstSignAt > maxBacklogMs) return false
    this.#lastSignAt = now
    this.#requestBytes = 0
    return true
  }
}
