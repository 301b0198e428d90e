import { BrandedError } from '../brandedError.js'
import type { LogIndex, NodeId } from './ids.js'

/**
 * Why a proposal was not appended, or a read not confirmed. Nothing was done: the client may ask again, here or
 * elsewhere.
 */
export type Refusal =
  /**
   * This server does not lead, or no leader has confirmed a read. Ask `leader`, wait for one with `leaderAmong`, or set
   * `forwardProposals`.
   */
  | { readonly _tag: 'NotLeader'; readonly leader: NodeId | null }
  /**
   * The bound that `limit` names is reached. Ask again when earlier calls have ended, unless the command itself exceeds
   * `maxCommandBytes`.
   */
  | { readonly _tag: 'Overloaded'; readonly limit: LimitName }
  | Transferring

/**
 * Why a read was not confirmed. The reasons are those of proposals, except `Transferring`: a leader that hands over
 * still confirms reads.
 */
export type ReadRefusal = Exclude<Refusal, Transferring>

/** Refused: this leader hands over to `to`, and takes nothing new meanwhile (thesis §3.10). */
export interface Transferring {
  readonly _tag: 'Transferring'
  readonly to: NodeId
}

/** Why a transfer was refused. Nothing was done. `Transferring` means that another transfer is in progress. */
export type TransferRefusal =
  /** This server does not lead. Ask `leader`, or wait for an election if that is null. */
  | { readonly _tag: 'NotLeader'; readonly leader: NodeId | null }
  | Transferring
  /** The server that you have named is the leader. */
  | { readonly _tag: 'LeadsAlready' }
  /** The server that you have named has no vote, so it cannot lead. Choose another one. */
  | { readonly _tag: 'NotVoter'; readonly to: NodeId }
  /** The voter `to` does not answer the leader. If `to` is null, no other voter answers, or there is none. */
  | { readonly _tag: 'NoAnswer'; readonly to: NodeId | null }

/**
 * Why a message is ignored.
 *
 *  - `AbsurdTerm`: its term is more than `maxTermLead` above the own term, and with an incarnation also above every
 *    term that a restore can take from a clock. A server without a leader raises its own term to that limit. So does a
 *    leader if the message answers its own request;
 *  - `OlderRelease`: its sender runs a release before the last one, and may misread what this one sends;
 *  - `OtherIncarnation`: the configuration names its sender with another data directory, which voted and acknowledged
 *    (§6);
 *  - `CopiedDirectory`: its sender runs from a copy of a data directory, and lacks votes or entries that the other one
 *    wrote since;
 *  - `LostAcknowledged`: it lacks entries that it acknowledged before (§5.3). Its disk is an older copy;
 *  - `UnreadableSnapshot`: the state machine cannot begin with the snapshot that it brought (§7);
 *  - `ReplacesCommitted`: it would replace entries that are known to be committed (§5.4). Its sender belongs to another
 *    history;
 *  - `ForgottenCommit`: its sender knows of a commit of this leader, and the leader does not. The leader's machine was
 *    reverted with its memory, so it steps down.
 */
export type Disbelief =
  | 'AbsurdTerm'
  | 'OlderRelease'
  | 'OtherIncarnation'
  | 'CopiedDirectory'
  | 'LostAcknowledged'
  | 'UnreadableSnapshot'
  | 'ReplacesCommitted'
  | 'ForgottenCommit'

/** The bounds that a proposal or a read can meet, by their names in the options. */
export type LimitName =
  | 'maxUncommittedEntries'
  | 'maxUncommittedBytes'
  | 'maxUnapplied'
  | 'maxLogBytes'
  | 'maxPendingWrites'
  | 'maxProposals'
  | 'maxCommandBytes'
  | 'maxReads'

/**
 * A property that the protocol guarantees does not hold: there is a bug, or a disk lied. The server that finds it
 * stops.
 */
export class InvariantViolation extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.InvariantViolation'
  override readonly name = 'InvariantViolation'
  constructor(
    /** The invariant, by its name in invariants.ts. */
    readonly invariant: string,
    /** The step that broke it, printed. */
    readonly step: string,
    readonly index: LogIndex | null = null,
    firstLine = invariant,
  ) {
    super(`${firstLine}\n${step}`)
  }
}

export const noLeaderSentence = 'Not the leader, and no leader is known: try again soon.'

/** False if waiting cannot help, because the request itself exceeds the limit. */
export const isTemporary = (limit: string): boolean => limit !== 'maxCommandBytes'

/** The sentence for `Overloaded`, with the remedy that fits its limit. */
export const overloadedSentence = (limit: string, nothing = 'Nothing was done'): string => {
  const refusal = `Overloaded: ${limit} is reached. ${nothing}`
  if (!isTemporary(limit)) return `${refusal}. This command is too long, so split it, or raise that option at all servers.`
  return `${refusal}; try again when ${limit === 'maxLogBytes' ? 'a snapshot has shortened the log' : 'some of what is in flight is done'}.`
}
