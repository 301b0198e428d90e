import { absurd } from '../../absurd.js'
import type { Transition } from '../../transition.js'
import { leaderOf, leads } from '../state/server.js'
import type { Moment } from '../waits.js'
import type { BesideOf } from './messages.js'
import { type PureProtocol, type Tell, tell } from './protocol.js'

/*
 * Not in the paper: a follower asks for the leader's snapshot. Raft sends a snapshot only to a follower whose log ends
 * before it (§7). So the follower takes no more entries, as if its log were full, and reports its last index. The
 * leader takes a snapshot beyond that index, and Raft does the rest.
 */

export type SnapshotRequests =
  | { readonly _tag: 'Idle' }
  /** This server needs the leader's snapshot, and takes no entries. */
  | { readonly _tag: 'Waiting' }
  /** This server takes a snapshot for a follower. */
  | { readonly _tag: 'Taking' }

export type SnapshotRequestEvent =
  | BesideOf<'SnapshotWanted'>
  /** The state machine of this server stands still until a snapshot comes, or it goes on. */
  | { readonly _tag: 'MachineStuck' | 'MachineRestored' }
  | { readonly _tag: 'RequestDue' }
  /** The effect `TakeSnapshot` has ended, with any outcome. */
  | { readonly _tag: 'TakingEnded' }

/** The snapshot must reach beyond the present log. */
export interface TakeSnapshot {
  readonly _tag: 'TakeSnapshot'
}

const idle: SnapshotRequests = { _tag: 'Idle' }

const stepSnapshotRequests = (
  state: SnapshotRequests,
  event: SnapshotRequestEvent,
  { server }: Moment,
): Transition<SnapshotRequests, Tell | TakeSnapshot> => {
  switch (event._tag) {
    case 'MachineStuck':
      return [{ _tag: 'Waiting' }, []]
    case 'MachineRestored':
      return [state._tag === 'Waiting' ? idle : state, []]
    case 'RequestDue': {
      const leader = leaderOf(server)
      if (state._tag !== 'Waiting' || leader === null || leads(server)) return [state, []]
      return [state, [tell(leader, { _tag: 'SnapshotWanted', lastIndex: server.log.lastIndex })]]
    }
    case 'SnapshotWanted': {
      const needsNewer = leads(server) && server.log.base.index <= event.lastIndex
      return state._tag === 'Idle' && needsNewer ? [{ _tag: 'Taking' }, [{ _tag: 'TakeSnapshot' }]] : [state, []]
    }
    case 'TakingEnded':
      return [state._tag === 'Taking' ? idle : state, []]
    default:
      return absurd(event)
  }
}

export const snapshotRequestProtocol: PureProtocol<SnapshotRequests, SnapshotRequestEvent, TakeSnapshot> = {
  owns: ['SnapshotWanted'],
  initial: idle,
  step: stepSnapshotRequests,
}
