import { immerable } from 'immer'
import { type LogIndex, type MessageSeq, messageSeq, type NodeId, type WriteSeq } from '../ids.js'
import type { Member } from './configuration.js'
import type { Forwarded, LastPropose } from './forwarded.js'
import { Progress } from './progress.js'
import type { Question, Read } from './reads.js'
import type { Sending } from './snapshots.js'
import type { Transfer } from './transfer.js'
import type { ClusterVersion } from './version.js'

/** The three states of §5.1, and the one before an election (thesis §9.6). Each has its own variables. */
export type Role = Follower | PreCandidate | Candidate | Leader

/** A server that answers requests and sends none (§5.1). */
export class Follower {
  static readonly [immerable] = true
  readonly _tag = 'Follower'
  constructor(
    /** The leader of the current term, if it is known. */
    readonly leader: NodeId | null,
    /** Its newest question to the leader about reads, while that has no answer. */
    readonly question?: Question,
    /** The proposals of its clients that it sent to the leader, while it waits for the answer. */
    readonly forwarded?: Forwarded,
    /** While it campaigns to replace its leader, whose process has ended: the servers that would vote for it. */
    readonly votes?: ReadonlyArray<Member>,
  ) {}

  /** The same follower, with this question in flight; null: with none. */
  asking(question?: Question): Follower {
    return new Follower(this.leader, question, this.forwarded, this.votes)
  }

  /** The same follower, with these proposals in flight, or none. */
  forwarding(forwarded?: Forwarded): Follower {
    return new Follower(this.leader, this.question, forwarded, this.votes)
  }

  /** The same follower, with these servers that would vote for it; without an argument, it does not ask. */
  withVotes(votes?: ReadonlyArray<Member>): Follower {
    return new Follower(this.leader, this.question, this.forwarded, votes)
  }
}

/**
 * A server that asks whether it would be elected, and stands only if it would be (thesis §9.6).
 *
 * @example
 * new PreCandidate([{ id: nodeId('n1'), incarnation: null }]).hasVoteOf(nodeId('n1')) // true
 */
export class PreCandidate {
  static readonly [immerable] = true
  readonly _tag = 'PreCandidate'
  constructor(
    /** The servers that would vote for it, each with its data directory. */
    readonly votes: ReadonlyArray<Member> = [],
  ) {}

  /** True if that voter would grant its vote. */
  hasVoteOf(id: NodeId): boolean {
    return this.votes.some((vote) => vote.id === id)
  }

  /** The same, with these votes. */
  withVotes(votes: ReadonlyArray<Member>): PreCandidate {
    return new PreCandidate(votes)
  }
}

/** A server that has granted its vote. It has a `version` if it knows only an older cluster version than this build. */
export type Vote = Member & { readonly version?: ClusterVersion }

/**
 * A server that asks for votes in order to become the leader (§5.2).
 *
 * @example
 * new Candidate(writeSeq(1)).hasVoteOf(nodeId('n1')) // false: its write is not on the disk yet
 */
export class Candidate {
  static readonly [immerable] = true
  readonly _tag = 'Candidate'
  constructor(
    /** The write that holds the server's own vote. That vote joins `votes` once the write is on disk. */
    readonly ownVote: WriteSeq,
    /** The servers that granted their vote, each with its data directory. */
    readonly votes: ReadonlyArray<Vote> = [],
  ) {}

  /** True if that voter granted its vote. */
  hasVoteOf(id: NodeId): boolean {
    return this.votes.some((vote) => vote.id === id)
  }
}

/**
 * "Volatile state on leaders (reinitialized after election)".
 *
 * @example
 * const leader = new Leader().following(votersOnly([nodeId('n2'), nodeId('n3')]).voters, logIndex(5), 0)
 * leader.follower(nodeId('n2'))?.nextIndex // 5
 */
export class Leader {
  static readonly [immerable] = true
  readonly _tag = 'Leader'
  constructor(
    /** All other members, by name. They may come and go in the middle of a term (§6). */
    readonly followers: ReadonlyArray<Progress> = [],
    /** The snapshots in progress to the followers whose flow is `Snapshot`. */
    readonly sendings: ReadonlyArray<Sending> = [],
    /** The reads that are not confirmed yet, oldest first; at most `maxReadRounds` for each server. */
    readonly reads: ReadonlyArray<Read> = [],
    /** The transfer in progress (thesis §3.10). */
    readonly transfer: Transfer | null = null,
    /**
     * True if it has asked a server to stand in this term. From then on, another server may lead before an election
     * timeout has passed. So there is no lease for the rest of the term (thesis §6.4.1), even if the transfer was given
     * up.
     */
    readonly hasToldToStand: boolean = false,
    /** Only answers to later messages count for a lease (thesis §6.4.1). */
    readonly leaseAfter: MessageSeq = messageSeq(0),
    /**
     * The newest message with proposals of each follower, in this term. A removed follower stays in the list, because
     * it may come back, and so may a late copy of its message.
     */
    readonly lastProposes: ReadonlyArray<LastPropose> = [],
  ) {}

  /** The progress of a follower. */
  follower(id: NodeId): Progress | undefined {
    return this.followers.find((follower) => follower.id === id)
  }

  /**
   * The same leader with exactly `members` as followers. A known follower keeps its progress, and a new one begins at
   * `nextIndex`. To let a name begin again, forget it first.
   */
  following(members: ReadonlyArray<Member>, nextIndex: LogIndex, at: number): Leader {
    const followers = members.map((member) => this.follower(member.id) ?? Progress.of(member, nextIndex, at))
    return changed(this, {
      followers,
      sendings: this.sendings.filter(({ to }) => followers.some((follower) => follower.id === to && follower === this.follower(to))),
    })
  }

  /** Forgets what is known of these names, because each belongs to another server from now on. */
  forgetting(ids: ReadonlyArray<NodeId>): Leader {
    return changed(this, {
      followers: this.followers.filter(({ id }) => !ids.includes(id)),
      sendings: this.sendings.filter(({ to }) => !ids.includes(to)),
    })
  }

  /** Replaces the progress of a follower. Does nothing if the server is no longer a follower. */
  withProgress(progress: Progress): Leader {
    return changed(this, { followers: this.followers.map((known) => (known.id === progress.id ? progress : known)) })
  }

  /** Replaces the progress of all followers, in their order. */
  withFollowers(followers: ReadonlyArray<Progress>): Leader {
    return changed(this, { followers })
  }

  /** The snapshot on its way to a follower. */
  sending(to: NodeId): Sending | undefined {
    return this.sendings.find((sending) => sending.to === to)
  }

  /** Replaces the snapshot on its way to that follower. */
  withSending(sending: Sending): Leader {
    return changed(this, { sendings: [...this.withoutSending(sending.to).sendings, sending] })
  }

  /** Without the snapshot on its way to that follower. */
  withoutSending(to: NodeId): Leader {
    return changed(this, { sendings: this.sendings.filter((other) => other.to !== to) })
  }

  /** With these reads to confirm. */
  withReads(reads: ReadonlyArray<Read>): Leader {
    return changed(this, { reads })
  }

  /** With this transfer in progress; null: with none. */
  withTransfer(transfer: Transfer | null): Leader {
    return changed(this, { transfer, hasToldToStand: this.hasToldToStand || transfer?.told === true })
  }

  /** Without a lease by answers to messages up to this one. */
  withLeaseAfter(leaseAfter: MessageSeq): Leader {
    return changed(this, { leaseAfter })
  }

  /** With this as the newest message with proposals of its follower. */
  withLastPropose(last: LastPropose): Leader {
    return changed(this, { lastProposes: [...this.lastProposes.filter(({ from }) => from !== last.from), last] })
  }
}

type LeaderParts = Pick<Leader, 'followers' | 'sendings' | 'reads' | 'transfer' | 'hasToldToStand' | 'leaseAfter' | 'lastProposes'>

/** The same leader with these changes. */
const changed = (leader: Leader, parts: Partial<LeaderParts>): Leader =>
  new Leader(
    parts.followers ?? leader.followers,
    parts.sendings ?? leader.sendings,
    parts.reads ?? leader.reads,
    parts.transfer === undefined ? leader.transfer : parts.transfer,
    parts.hasToldToStand ?? leader.hasToldToStand,
    parts.leaseAfter ?? leader.leaseAfter,
    parts.lastProposes ?? leader.lastProposes,
  )

/**
 * True if both follow the same leader. One server may lead two terms, and its follower's role then stays the same
 * value.
 */
export const isSameFollower = (a: Role, b: Role): boolean =>
  a._tag === 'Follower' &&
  b._tag === 'Follower' &&
  a.leader === b.leader &&
  a.question === b.question &&
  a.forwarded === b.forwarded &&
  a.votes === b.votes
