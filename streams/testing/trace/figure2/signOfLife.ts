import type { TraceLine } from '../line.js'
import { diskNameOf } from './log.js'
import { type Done, done, type ModelServer } from './model.js'
import { must } from './must.js'

/**
 * Not in the paper: bytes of a long message arrive. They move the time at which their sender was heard, and nothing
 * else. A server that does not lead may send a receipt, which must answer no request and acknowledge no entry.
 */
export const signOfLife = (server: ModelServer, from: string, disk: string, { at, send }: TraceLine): Done => {
  if (!server.settings.tolerateSlowness || ![null, disk].includes(diskNameOf(server.log, from))) return done()
  if (server.role === 'Leader' && server.heardAt.has(from)) server.heardAt = new Map([...server.heardAt, [from, at]])
  if (server.role === 'Leader' || send.length === 0) return done()
  must(server.role === 'PreCandidate' || server.heardLeader === from, 'it sends a receipt to another server than its leader')
  if (server.role === 'Follower') server.heardLeaderAt = at
  const { id, currentTerm: term } = server
  return done([], null, { _tag: 'AppendEntriesReply', from: id, to: from, re: 0, term, success: true, matchIndex: 0, conflict: null })
}
