import type { Inspection } from '../../loop/run.js'

/**
 * The parts of a server that a step changed, as bits. A check sees only the steps that changed its parts.
 *
 * @example
 * // A check with these bits is shown elections and starts, and no other steps.
 * const elections: Pick<Check, 'moved'> = { moved: Moved.role | Moved.started }
 */
export const Moved = {
  started: 1,
  log: 2,
  commitIndex: 4,
  /** The kind of role, or its term. */
  role: 8,
  hardState: 16,
  durable: 32,
  /** `applyingIndex` or `lastApplied`. */
  applied: 64,
  /** A message was received. */
  received: 128,
  /** Any part of the role, or the snapshots. */
  roleOrSnapshots: 256,
  /** Timers may begin again: one fired, this process paused, another one ended, or a long message is arriving. */
  timers: 512,
} as const

const movedByEvent = (event: Inspection['event']): number => {
  switch (event._tag) {
    case 'Received':
      return Moved.received
    case 'Started':
      return Moved.started
    case 'ElectionTimedOut':
    case 'Ended':
    case 'Paused':
    case 'LagChanged':
    case 'HoldChanged':
      return Moved.timers
    case 'RunHeard':
      return event.isArriving === true ? Moved.timers : 0
    default:
      return 0
  }
}

/** The changes of a step, as bits of `Moved`. */
export const movedBy = ({ event, before, after }: Inspection): number =>
  movedByEvent(event) |
  (before === after
    ? 0
    : (before.log === after.log ? 0 : Moved.log) |
      (before.commitIndex === after.commitIndex ? 0 : Moved.commitIndex) |
      (before.role._tag === after.role._tag && before.currentTerm === after.currentTerm ? 0 : Moved.role) |
      (before.currentTerm === after.currentTerm && before.votedFor === after.votedFor ? 0 : Moved.hardState) |
      (before.role === after.role && before.snapshots === after.snapshots ? 0 : Moved.roleOrSnapshots) |
      (before.writeProgress === after.writeProgress ? 0 : Moved.durable) |
      (before.applyingIndex === after.applyingIndex && before.lastApplied === after.lastApplied ? 0 : Moved.applied))
