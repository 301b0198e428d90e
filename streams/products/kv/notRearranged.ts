import type { Membership } from '../../server/contract/membershipRequest.js'

/**
 * Refused: the map of a sharded store decides which machines a group has, and which one leads. It would undo a change
 * that it does not know. `message` names the command that changes the map.
 */
export interface NotRearranged {
  readonly _tag: 'NotRearranged'
  readonly message: string
}

/** Why a group of a sharded store does not change its members so; null if the same machines stay. */
export const undoneByMap = ({ add = [], promote = [], demote = [], remove = [] }: Membership): NotRearranged | null => {
  const isBack = (server: (typeof add)[number]): boolean =>
    typeof server === 'string' ? remove.includes(server) : remove.includes(server.id) && server.learner !== true
  const isSame = promote.length + demote.length === 0 && add.length === remove.length && add.every(isBack)
  return isSame ? null : placedByMap
}

const placedByMap: NotRearranged = {
  _tag: 'NotRearranged',
  message:
    'The map of the sharded store says which machines a group has, and would undo this. Add a machine with `rxraft shards join`, ' +
    'remove one with `rxraft shards leave`, and move a single replica with `rxraft shards move`.',
}

export const ledByMap: NotRearranged = {
  _tag: 'NotRearranged',
  message:
    'The map of the sharded store says which machine leads a group, and would undo this. `rxraft shards drain` moves everything away from a machine.',
}
