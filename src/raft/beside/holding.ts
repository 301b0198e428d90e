import { leaderOf } from '../state/server.js'
import type { BesideOf } from './messages.js'
import type { PureProtocol } from './protocol.js'

/* A follower holds its proposals while its leader plans to leave. leaving.ts has the leader's part. */

export interface Hold {
  /** The term whose leader leaves for good. */
  readonly closingTerm: number | null
  /** The last pause that a leader has asked for. */
  readonly pause: { readonly term: number; readonly untilMs: number } | null
}

export type HoldEvent = BesideOf<'LeaderClosing' | 'Pause'>

export const holdProtocol: PureProtocol<Hold, HoldEvent> = {
  owns: ['LeaderClosing', 'Pause'],
  initial: { closingTerm: null, pause: null },
  step: (hold, notice, { server, now }) => {
    const { from, term } = notice
    if (from !== leaderOf(server) || term !== server.currentTerm) return [hold, []]
    return [notice._tag === 'Pause' ? { ...hold, pause: { term, untilMs: now + notice.ms } } : { ...hold, closingTerm: term }, []]
  },
}

/** True while a follower must forward nothing to the leader of this term. */
export const holdsProposals = ({ closingTerm, pause }: Hold, term: number, now: number): boolean =>
  term === closingTerm || (term === pause?.term && now < pause.untilMs)
