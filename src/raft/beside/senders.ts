import type { NodeId } from '../ids.js'
import { incarnationOf } from '../state/configuration.js'
import { leaderOf, type Server } from '../state/server.js'
import type { BesideMessage } from './messages.js'

/** True if the sender is a member, and runs on its own data directory. A new server knows no member but its leader. */
export const isMember = (server: Server, id: NodeId, incarnation: string | null): boolean => {
  const named = incarnationOf(server.log.configuration, id)
  return named === undefined ? leaderOf(server) === id : named === null || named === incarnation
}

/** True if the sender may send this message beside Raft. Only members may, as with proposals, except for these. */
export const isAuthorized = (server: Server, { _tag, from }: BesideMessage, incarnation: string | null): boolean => {
  switch (_tag) {
    case 'Removed': // A removed server does not know the members that have joined since.
    case 'Hung': // It counts only between a leader and a server of its term.
    case 'Answer': // It counts only from the server that was asked.
      return true
    default:
      return isMember(server, from, incarnation)
  }
}
