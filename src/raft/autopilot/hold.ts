import type { NodeId } from '../ids.js'
import { leads } from '../state/server.js'
import { heardWithin, probeOf } from './discovery.js'
import { countedPeers, isOnlyVoter, otherHistoryAt } from './otherHistories.js'
import { type AutopilotState, hasData, lacksFounding } from './state.js'
import { namesText } from './status.js'
import { recentMs } from './timing.js'

/*
 * Not in the paper. No other vote checks an only voter, and its directory may be a restored one, or a copy from the
 * time when it was alone. So its `peers` check it. A time limit instead would lose writes whenever the copy starts
 * first.
 */

/** True while the server must not stand. */
export const holdsElection = (state: AutopilotState): boolean => {
  if (!isOnlyVoter(state.server) || leads(state.server)) return false
  return hasData(state) ? otherHistoryAt(state) !== null || awaitedPeers(state).length > 0 : lacksFounding(state)
}

/** Why this only voter waits for its `peers`; null if it does not. */
export const whyAwaitingPeers = (state: AutopilotState): string | null => {
  const awaited = holdsElection(state) ? awaitedPeers(state) : []
  if (awaited.length === 0) return null
  return (
    `${state.server.id} is the only voter in its directory, and waits until half of its \`peers\` run, because they may have newer data. ` +
    `It has no answer of ${namesText(awaited)}. Start them, also with empty directories, or take them out of \`peers\`.`
  )
}

/** The peers without an answer. None once it has asked all, and half of the names run, including its own. */
const awaitedPeers = (state: AutopilotState): ReadonlyArray<NodeId> => {
  const peers = countedPeers(state)
  const heard = heardWithin(state, recentMs)
  const silent = peers.filter((id) => !heard.some((status) => status.id === id))
  const wasAsked = (id: NodeId): boolean => {
    const last = probeOf(state, state.settings.peers.get(id)!)
    return last !== undefined && (!last.isInFlight || last.failures > 0)
  }
  return silent.every(wasAsked) && 2 * silent.length <= peers.length + 1 ? [] : silent
}
