import { answers } from '../rules/checkQuorum.js'
import type { Member } from '../state/configuration.js'
import { startsUpTo } from '../state/log.js'
import { leads } from '../state/server.js'
import { hasElapsed } from '../waits.js'
import { contactsOf, hasTimedOut } from './contacts.js'
import { heardInCluster, unreachedVoters } from './discovery.js'
import { prospectOf, speaksFor } from './healing.js'
import { committedMembers } from './readiness.js'
import { type AutopilotState, heals, statusOf } from './state.js'
import type { Status } from './status.js'
import { keptMs, staysReadyMs } from './timing.js'
import { ownMeaning, toleranceAt, whyNoCommits } from './tolerance.js'

/*
 * The leader tells each learner whether it will get a vote, since only the leader hears them all. It counts on each
 * learner that may be ready. So of two learners that are promoted together, at least the later one waits.
 */

/** The status that this replica sends. */
export const statedBy = (state: AutopilotState): Status => {
  const self = statusOf(state)
  const { rank, stores } = ownMeaning(state)
  const why = whyNoCommits(state)
  const ofLeader = { failureTolerance: toleranceAt(state), prospects: prospectsAt(state, self), ...(why !== null && { whyNoCommits: why }) }
  const history = leads(state.server) && { starts: startsUpTo(state.server.log, state.server.commitIndex) }
  return { ...self, rank, stores, unreached: unreachedVoters(state), ...ofLeader, ...history }
}

const prospectsAt = (state: AutopilotState, self: Status): Status['prospects'] => {
  const { server, phase, settings, now } = state
  if (phase._tag !== 'Leading' || !leads(server) || server.log.termAt(server.commitIndex) !== server.currentTerm) return []
  const configuration = committedMembers(server)
  const contacts = contactsOf(phase.watched, server, now)
  const heard = heardInCluster(state, keptMs)
  const lately = heardInCluster(state, staysReadyMs)
  const isHeard = (learner: Member): boolean => lately.some((status) => speaksFor(status, learner))
  // A learner that this leader has not heard may still be ready, by the word of the last one.
  const hasWaited = hasTimedOut(phase.since, state) && hasElapsed(phase.since, staysReadyMs, now)
  const isInformed = hasWaited || configuration.learners.every(isHeard)
  if (!isInformed) return []
  // Raft's messages keep a learner ready, also while its statuses are lost.
  const mayBeReady = (learner: Member): boolean =>
    heard.some((status) => speaksFor(status, learner) && status.isPrompt) &&
    contacts.some(({ id, silentMs }) => id === learner.id && silentMs < staysReadyMs)
  const keepsUp = (learner: Member): boolean =>
    mayBeReady(learner) || contacts.some(({ id, isCaughtUp }) => id === learner.id && isCaughtUp)
  const behind = configuration.learners.filter((learner) => !keepsUp(learner)).map(({ id }) => id)
  const silent = [...behind, ...configuration.voters.map(({ id }) => id).filter((id) => !answers(server, id))]
  const known = { self, configuration, heard }
  // A word can make a learner ready, so it goes only to those that count as such.
  return configuration.learners
    .filter(mayBeReady)
    .map(({ id }) => ({ id, prospect: heals(state) ? prospectOf(id, known, silent, settings.healing) : 'None' }))
}
