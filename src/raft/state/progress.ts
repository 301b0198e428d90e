import { immerable } from 'immer'
import { after, type Incarnation, logIndex, type LogIndex, maxIndex, type MessageSeq, messageSeq, type NodeId } from '../ids.js'
import type { Member } from './configuration.js'

/**
 * A leader's knowledge about one follower, that is, about one data directory under that name. Another one holds other
 * entries.
 */
export class Progress {
  static readonly [immerable] = true
  private constructor(
    readonly id: NodeId,
    /** The data directory that the configuration names or that has answered; null while neither is known. */
    readonly incarnation: Incarnation | null,
    /** "index of the next log entry to send to that server". */
    readonly nextIndex: LogIndex,
    /** "index of highest log entry known to be replicated on server". */
    readonly matchIndex: LogIndex,
    /** The last commitIndex that the follower was sent. */
    readonly sentCommit: LogIndex,
    /**
     * How the leader sends to it:
     *  - `Probe`: the leader does not know where the two logs begin to differ. It sends one request at a time, and the
     *    heartbeat repeats it;
     *  - `Replicate`: the logs are known to match. Requests follow each other without waiting, within a window;
     *  - `Snapshot`: the leader's log no longer holds the next entry (§7). It sends heartbeats and a snapshot
     *    (`Sending`).
     */
    readonly flow: 'Probe' | 'Replicate' | 'Snapshot',
    /** Requests without an answer, oldest first. */
    readonly inflight: ReadonlyArray<Inflight>,
    /** The number of heartbeats since its last answer. */
    readonly silentHeartbeats: number,
    /**
     * The time of its last answer in this term. Before the first answer: the time at which the leader began to lead it.
     */
    readonly heardAt: number,
    /** The newest request of this term that it has certainly received, because it answered. */
    readonly answered: Pick<Inflight, 'seq' | 'sentAt'>,
    /** The last request that had been sent when `matchIndex` was learned. A later request must find the entry there. */
    readonly matchedAt: MessageSeq,
    /** True if its answers show that it lost entries that it had acknowledged. It gets heartbeats, and no entries. */
    readonly hasLost: boolean,
  ) {}

  /**
   * A follower about which nothing is known: "nextIndex … initialized to leader last log index + 1, matchIndex …
   * initialized to 0".
   */
  static of({ id, incarnation }: Pick<Member, 'id' | 'incarnation'>, nextIndex: LogIndex, at: number): Progress {
    const zero = logIndex(0)
    return new Progress(id, incarnation, nextIndex, zero, zero, 'Probe', [], 0, at, neverAnswered, messageSeq(0), false)
  }

  /** The same follower, asked anew at `nextIndex`. Requests in flight no longer count, except those in `inflight`. */
  probing(nextIndex: LogIndex, inflight: ReadonlyArray<Inflight> = []): Progress {
    return this.with({ flow: 'Probe', nextIndex, inflight })
  }

  /**
   * "If successful: update nextIndex and matchIndex for follower (§5.3)." The answer frees the slot of `request` in
   * the window, and those of all earlier requests: their answers were lost or come late. `last` is the last request
   * that has left.
   */
  acknowledged(request: Inflight, matched: LogIndex, last: MessageSeq): Progress {
    const next = this.flow === 'Replicate' ? this.nextIndex : after(request.lastIndex)
    // Each field by name, without a spread: see docs/inside/speed.md.
    const { matchIndex, matchedAt, silentHeartbeats } = matching(this, matched, last)
    return this.with({
      flow: 'Replicate',
      nextIndex: maxIndex(next, after(matchIndex)),
      hasLost: false,
      inflight: this.inflight.filter(({ seq }) => seq > request.seq),
      answered: newest(this.answered, request),
      matchIndex,
      matchedAt,
      silentHeartbeats,
    })
  }

  /**
   * The answer to a request whose slot was given to another one. It is still true: those entries need not be sent
   * again.
   */
  acknowledgedLate(matched: LogIndex, last: MessageSeq): Progress {
    const known = matching(this, matched, last)
    return orSame(this, this.with({ nextIndex: maxIndex(this.nextIndex, after(known.matchIndex)), ...known }))
  }

  /** The follower is full: it took fewer entries than `request` offered. The next heartbeat asks again. */
  full(request: Inflight, matched: LogIndex, last: MessageSeq): Progress {
    const known = matching(this, matched, last)
    return orSame(this, this.probing(after(known.matchIndex), [request]).with({ answered: newest(this.answered, request), ...known }))
  }

  /** "If AppendEntries fails because of log inconsistency: decrement nextIndex and retry (§5.3)." */
  conflicted(request: Inflight, nextIndex: LogIndex): Progress {
    const answered = newest(this.answered, request)
    if (this.flow === 'Snapshot') return this.with({ silentHeartbeats: 0, answered })
    return this.probing(maxIndex(nextIndex, after(this.matchIndex))).with({ silentHeartbeats: 0, answered })
  }

  /** The follower lacks entries that it had acknowledged. The same report again changes nothing. */
  lost(request: Inflight): Progress {
    const answered = newest(this.answered, request)
    if (this.hasLost && this.answered === answered) return this
    return this.probing(this.nextIndex, [request]).with({ silentHeartbeats: 0, hasLost: true, answered })
  }

  /** The same follower with these changes. */
  with(change: Partial<Omit<Progress, 'id' | 'with'>>): Progress {
    return new Progress(
      this.id,
      change.incarnation ?? this.incarnation,
      change.nextIndex ?? this.nextIndex,
      change.matchIndex ?? this.matchIndex,
      change.sentCommit ?? this.sentCommit,
      change.flow ?? this.flow,
      change.inflight ?? this.inflight,
      change.silentHeartbeats ?? this.silentHeartbeats,
      change.heardAt ?? this.heardAt,
      change.answered ?? this.answered,
      change.matchedAt ?? this.matchedAt,
      change.hasLost ?? this.hasLost,
    )
  }
}

/** Answers may overtake each other. */
const newest = (a: Progress['answered'], b: Inflight): Progress['answered'] => (a.seq > b.seq ? a : b)

const matching = (
  progress: Progress,
  matched: LogIndex,
  last: MessageSeq,
): Pick<Progress, 'matchIndex' | 'matchedAt' | 'silentHeartbeats'> => {
  const isNew = matched > progress.matchIndex
  return { matchIndex: isNew ? matched : progress.matchIndex, matchedAt: isNew ? last : progress.matchedAt, silentHeartbeats: 0 }
}

/** `progress` itself if `next` says the same, as after a repeated answer. */
const orSame = (progress: Progress, next: Progress): Progress =>
  progress.nextIndex === next.nextIndex &&
  progress.matchIndex === next.matchIndex &&
  progress.flow === next.flow &&
  progress.silentHeartbeats === next.silentHeartbeats &&
  progress.answered === next.answered &&
  progress.inflight.length === next.inflight.length
    ? progress
    : next

const neverAnswered = { seq: messageSeq(0), sentAt: -Infinity }

/**
 * An AppendEntries in flight: the entries after `prevLogIndex` up to `lastIndex`. A heartbeat has none: its two indexes
 * are equal.
 */
export interface Inflight {
  readonly seq: MessageSeq
  /** When it was sent, in milliseconds of this server's clock. */
  readonly sentAt: number
  readonly prevLogIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly bytes: number
}
