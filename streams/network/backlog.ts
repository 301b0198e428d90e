import type { Message } from '../../src/raft/messages.js'

/** Fewer bytes hold up no heartbeat for long: they take 66 ms at 1 Mbit/s. */
const minBytes = 8 << 10
/** The shortest time between two signs of life. */
export const signEveryMs = 50
/** A former leader that fills the link with answers to `raft.ask` must not put off the next election for ever. */
const maxBacklogMs = 60_000

/**
 * Watches the bytes that arrive from one server ahead of its next heartbeat or answer. Each method returns true if a
 * sign of life is due (src/raft/rules/signOfLife.ts). Keep-alives never count, because they outlive a stopped server.
 */
export class Backlog {
  /** The last request or answer of replication. It tells whether the sender leads or follows. */
  #replication: Message['_tag'] | null = null
  #requestBytes = 0
  /** The time that long messages have spent on the link since the last sign. The first sign waits for none. */
  #busyMs = Infinity
  /** The arrival of the latest part of an unfinished message. */
  #partAt: number | null = null
  #firstSignAt: number | null = null
  #lastSignAt = -Infinity

  constructor(private readonly clock: { now(): number }) {}

  /**
   * A further part of a message has arrived. `length` is the length of the whole message. Messages that pass quickly
   * hold up no heartbeat, so they must not hide that their sender has stepped down.
   */
  partArrived(length: number): boolean {
    if (length < minBytes) return false
    this.#countBusyTime()
    this.#partAt = this.clock.now()
    return this.#busyMs >= signEveryMs && this.#takeSign()
  }

  /** A follower's short requests can fill a link too. A leader's do not count, because it may have stepped down. */
  messageArrived({ _tag }: Message, length: number): boolean {
    this.#countBusyTime()
    this.#partAt = null
    if (_tag === 'Propose' || _tag === 'Ask')
      return !isOfLeader(this.#replication) && (this.#requestBytes += length) >= minBytes && this.#takeSign()
    if (!isOfLeader(_tag) && _tag !== 'AppendEntriesReply' && _tag !== 'InstallSnapshotReply') return false
    this.#replication = _tag
    this.#requestBytes = 0
    this.#busyMs = Infinity
    this.#firstSignAt = null
    return false
  }

  #countBusyTime(): void {
    if (this.#partAt !== null) this.#busyMs += this.clock.now() - this.#partAt
  }

  #takeSign(): boolean {
    const now = this.clock.now()
    this.#firstSignAt ??= now
    if (now - this.#lastSignAt < signEveryMs || now - this.#firstSignAt > maxBacklogMs) return false
    this.#lastSignAt = now
    this.#requestBytes = 0
    this.#busyMs = 0
    return true
  }
}

const isOfLeader = (tag: Message['_tag'] | null): boolean => tag === 'AppendEntries' || tag === 'InstallSnapshot'
