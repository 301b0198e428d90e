import type { LogIndex, Term } from '../../src/raft/ids.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Proposal, ProposalProgress } from './proposal.js'

/** Ends a proposal with its last event. */
export type End<R> = (proposal: Proposal<R>, event: ProposalProgress<R>) => void

/** Appended proposals that have not ended, in the order of their indexes. At most `maxProposals`. */
export class ProposalQueue<R> {
  #waiting: Proposal<R>[] = []
  /** The position of the first proposal that waits. */
  #head = 0
  /** The position after the last proposal that is known to be committed. */
  #committed = 0

  constructor(private readonly end: End<R>) {}

  add(proposal: Proposal<R>): void {
    this.#waiting.push(proposal)
  }

  notifyCommitted(server: Server): void {
    while (this.#committed < this.#waiting.length && isCommitted(server, this.#waiting[this.#committed]!)) {
      this.#waiting[this.#committed++]!.tellCommitted()
    }
  }

  /** The state machine answered for the entry of `term` at `index`. */
  applied(index: LogIndex, term: Term, result: R): void {
    const next = this.#waiting[this.#head]
    if (next === undefined || next.index !== index || next.term !== term) return
    // A snapshot may have replaced the entry before the leader's answer came. Then only this result shows the commit.
    const isUnreported = this.#committed === this.#head++
    if (isUnreported) this.#committed++
    if (this.#head === this.#waiting.length || this.#head === keptSlots) {
      this.#waiting = this.#waiting.slice(this.#head)
      this.#committed -= this.#head
      this.#head = 0
    }
    if (isUnreported) next.tellCommitted()
    this.end(next, { _tag: 'Applied', index, result })
  }

  /** The state machine goes on after `index` with a snapshot. The results of the commands up to there are unknown. */
  restored(index: LogIndex): void {
    const first = this.#waiting.findIndex((proposal, i) => i >= this.#head && proposal.index > index)
    const lost = this.#waiting.splice(this.#head, (first === -1 ? this.#waiting.length : first) - this.#head)
    this.#committed = Math.max(this.#head, this.#committed - lost.length)
    this.#endUnknown(lost)
  }

  /**
   * The server no longer leads. Commands that are not known to be committed may still be committed by another leader.
   */
  abandonUncommitted(): void {
    this.#endUnknown(this.#waiting.splice(this.#committed))
  }

  abandonAll(): void {
    const lost = this.#waiting.slice(this.#head)
    this.#waiting = []
    this.#head = this.#committed = 0
    this.#endUnknown(lost)
  }

  #endUnknown(lost: ReadonlyArray<Proposal<R>>): void {
    for (const proposal of lost) this.end(proposal, { _tag: 'Indeterminate', index: proposal.index })
  }
}

/** The step that commits an index may have put another leader's entry there. */
const isCommitted = <R>(server: Server, { index, term }: Proposal<R>): boolean =>
  index <= server.commitIndex && server.log.termAt(index) === term

/** The number of slots that are removed at a time after their proposals have ended. */
const keptSlots = 8_192
