import type { NodeId } from '../../../src/raft/ids.js'
import { members } from '../../../src/raft/state/configuration.js'
import { isOverdue } from '../../../src/raft/waits.js'
import type { Protocol } from '../../loop/router.js'
import type { Received } from '../../network/inbound.js'
import type { ServerContext } from '../contract/wiring.js'

/**
 * A longer timeout lets others stand first only if all timers begin together, as after a heartbeat. The servers of a
 * new cluster start at any time. So one with the priority 0 counts the vote of another server only when that one has
 * answered for longer than any timeout of a higher priority lasts.
 */
export const yieldingFirstElection = ({ state$, tuning, scheduler }: ServerContext): Protocol | undefined => {
  if (tuning.electionPriority > 0) return undefined
  const answersSince = new Map<NodeId, number>()
  const screen = (event: Received): Received | null => {
    const [server, now, { from }] = [state$.value!, scheduler.now(), event.message]
    if (server.log.lastIndex > 0 || !members(server.log.configuration).includes(from)) return event
    const since = answersSince.get(from) ?? now
    answersSince.set(from, since)
    return isOverdue(since, 2 * tuning.electionTimeoutMs.max, { server, now }) ? event : null
  }
  return { screens: tuning.preVote ? { PreVoteReply: screen } : { RequestVoteReply: screen } }
}
