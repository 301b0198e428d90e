import { absurd } from '../absurd.js'
import type { Server } from '../raft/state/server.js'
import { firstGraceMs, maxGraceMs } from '../grace.js'
import type { Transition } from '../transition.js'

/** A leader asks its followers to wait for it, until the time is over or an entry follows `lastIndex`. */
export interface GraceNotice {
  readonly _tag: 'Grace'
  readonly term: number
  readonly serial: number
  readonly ms: number
  readonly lastIndex: number
}

/** A reducer has blocked the sender for this time, and so has cost it the lead. */
export interface DeposedNotice {
  readonly _tag: 'Deposed'
  readonly ms: number
}

export type SlowNotice = GraceNotice | DeposedNotice

/** A server's knowledge of slow commands. It decides when the server asks for an election grace, or grants one. */
export interface SlowWork {
  readonly lastBlock: { readonly forMs: number; readonly at: number }
  /** True once a slow command has deposed any leader. */
  readonly hasCostALead: boolean
  /** How often this server still tells the others that it was deposed. */
  readonly repeatsLeft: number
  /** The newest grace that a leader has asked for. Its `lastIndex` is infinite once it has ended. */
  readonly granted: Omit<GraceNotice, '_tag' | 'ms'>
}

export type SlowEvent =
  | SlowNotice
  | { readonly _tag: 'Blocked'; readonly forMs: number }
  /** This server has lost the lead while its reducer blocked. */
  | { readonly _tag: 'LeadLost' }
  | { readonly _tag: 'HeartbeatDue' }
  | { readonly _tag: 'WorkDone' }

export type SlowEffect =
  | { readonly _tag: 'Tell'; readonly notice: DeposedNotice }
  /** Null ends the grace. */
  | { readonly _tag: 'Grant'; readonly grace: GraceNotice | null }

/** An announcement costs a round trip, and delays a failover. So leaders stop announcing after this time. */
const cautiousMs = 60_000

/** A server that has blocked may have lost its connections, so it repeats its notice with this many heartbeats. */
const repeats = 10

export const noSlowWork: SlowWork = {
  lastBlock: { forMs: 0, at: -Infinity },
  hasCostALead: false,
  repeatsLeft: 0,
  granted: { term: 0, serial: 0, lastIndex: Infinity },
}

export const stepSlowWork = (work: SlowWork, event: SlowEvent, now: number): Transition<SlowWork, SlowEffect> => {
  const { granted, lastBlock, repeatsLeft } = work
  switch (event._tag) {
    case 'Blocked':
      return [{ ...work, lastBlock: { forMs: event.forMs, at: now } }, []]
    case 'LeadLost':
      return stepSlowWork({ ...work, hasCostALead: true, repeatsLeft: repeats }, { _tag: 'HeartbeatDue' }, now)
    case 'HeartbeatDue':
      if (repeatsLeft === 0) return [work, []]
      return [{ ...work, repeatsLeft: repeatsLeft - 1 }, [{ _tag: 'Tell', notice: { _tag: 'Deposed', ms: lastBlock.forMs } }]]
    case 'Deposed':
      return [{ ...work, hasCostALead: true, lastBlock: { forMs: event.ms, at: now } }, []]
    case 'Grace': {
      const isNewer = event.term > granted.term || (event.term === granted.term && event.serial > granted.serial)
      return isNewer ? [{ ...work, granted: event }, [{ _tag: 'Grant', grace: event }]] : [work, []]
    }
    case 'WorkDone':
      return [{ ...work, granted: { ...granted, lastIndex: Infinity } }, [{ _tag: 'Grant', grace: null }]]
    default:
      return absurd(event)
  }
}

/** The leader's next entry shows that its work is done, even if the notice that ends the grace is lost. */
export const isWorkDone = ({ granted }: SlowWork, { log }: Server): boolean =>
  log.lastIndex > granted.lastIndex && log.lastTerm >= granted.term

/** The grace for work that may be slow. */
export const graceMsOf = ({ lastBlock }: SlowWork): number => Math.min(maxGraceMs, Math.max(firstGraceMs, 4 * lastBlock.forMs))

/** True if a batch needs a grace. A batch that cannot be resent has no second chance, so that caution never expires. */
export const expectsSlowWork = ({ lastBlock, hasCostALead }: SlowWork, canBeResent: boolean, now: number): boolean =>
  now < lastBlock.at + cautiousMs || (hasCostALead && !canBeResent)
