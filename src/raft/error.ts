import { BrandedError } from '../brandedError.js'
import type { LogIndex, NodeId } from './ids.js'

/**
 * Why a proposal was not appended, or a read not confirmed. Nothing was done: the client may ask again, here or
 * elsewhere.
 *
 *  - `NotLeader`: this server does not lead. `leader` names the leader, as far as this server knows;
 *  - `Overloaded`: a bound is reached, and `limit` names it. Ask again when some of the work in progress is done,
 *    unless the command itself exceeds `maxCommandBytes`;
 *  - `Transferring`: this leader hands over to `to` (thesis §3.10). Ask again soon.
 */
export type Refusal =
  { readonly _tag: 'NotLeader'; readonly leader: NodeId | null } | { readonly _tag: 'Overloaded'; readonly limit: LimitName } | Transferring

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

/**
 * Why a transfer was refused. Nothing was done.
 *
 *  - `NotLeader`: this server does not lead. `leader` names the leader, as far as this server knows;
 *  - `Transferring`: another transfer is in progress;
 *  - `LeadsAlready`: the server that was named leads;
 *  - `NotVoter`: the server that was named is not a voter, so it cannot lead;
 *  - `NoAnswer`: the voter `to` does not answer the leader; null: no other voter does, or there is none.
 */
export type TransferRefusal =
  | { readonly _tag: 'NotLeader'; readonly leader: NodeId | null }
  | Transferring
  | { readonly _tag: 'LeadsAlready' }
  | { readonly _tag: 'NotVoter'; readonly to: NodeId }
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
