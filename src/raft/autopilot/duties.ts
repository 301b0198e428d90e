import type { ConditionTag } from '../conditions.js'
import { tooEarly } from '../rules/membership.js'
import { type Simple, voterSets } from '../state/configuration.js'
import { leaderOf, leads } from '../state/server.js'
import { hasElapsed } from '../waits.js'
import { bootstrapText } from './bootstrap.js'
import { contactsOf, watch } from './contacts.js'
import { bootstrapDecisionOf, conditionsOf, silentVotersText, voteAfter, whyEmpty } from './diagnosis.js'
import { heardInCluster, probe, probeDueAt, route } from './discovery.js'
import { type AutopilotEffect, type Decision, inOrder, report, type Rule, warn } from './events.js'
import { marked } from './evidence.js'
import { nextRemedy } from './healing.js'
import { warnOfMissingSlices, warnOfVote } from './secondService.js'
import { type AutopilotState, heals, statusOf } from './state.js'
import type { Founding } from './status.js'
import { graceMs, maxSleepMs, recentMs, retryMs, warnAfterMs } from './timing.js'

/** All that a replica does by itself. Then it sleeps until its next deadline. */
export const doDuties: Rule = (state) => inOrder(state, bootstrapOrJoin, whileOpen)

/** A replica whose network is closed waits only for its disk. */
const whileOpen: Rule = (state) =>
  state.phase._tag === 'Switching'
    ? [state, []]
    : inOrder(
        state,
        route,
        probe,
        tryRead,
        awaitVote,
        markLog,
        watchFollowers,
        warnOfConditions,
        warnOfVote,
        warnOfMissingSlices,
        heal,
        sleep,
      )

/** Lets the timer fire at that time, unless it fires earlier anyway. */
export const wakeBy = (state: AutopilotState, wakeAt: number): Decision =>
  state.wakeAt <= wakeAt ? [state, []] : [{ ...state, wakeAt }, [{ _tag: 'ArmTimer', afterMs: Math.max(0, wakeAt - state.now) }]]

const bootstrapOrJoin: Rule = (state) => {
  if (state.phase._tag !== 'Empty') return [state, []]
  const decision = bootstrapDecisionOf(state)
  switch (decision._tag) {
    case 'Stay':
      return [state, []]
    case 'Wait':
      return [state, [warn('Waiting', whyEmpty(state, decision), warnAfterMs.empty)]]
    case 'Bootstrap':
      if (!hasElapsed(state.startedAt, graceMs, state.now)) return [state, []]
      return switchTo(state, decision.founding, report('Founding', 'warn', bootstrapText(decision.founding)))
    case 'Join': {
      const message = `${state.server.id} is empty, and joins ${decision.founding.clusterId}, whose data ${decision.through} has.`
      return switchTo(state, decision.founding, report('Joining', 'info', message))
    }
  }
}

const switchTo = (state: AutopilotState, founding: Founding, why: AutopilotEffect): Decision => {
  const record = { ...state.record, founding }
  return [{ ...state, phase: { _tag: 'Switching' }, record }, [{ _tag: 'Persist', record }, why]]
}

const tryRead: Rule = (state) => {
  const { read, server, now } = state
  const isDue = read._tag === 'Idle' && read.until <= now && leaderOf(server) !== null
  return isDue ? [{ ...state, read: { _tag: 'InFlight', askedAt: now } }, [{ _tag: 'Read' }]] : [state, []]
}

/** A commit is not an event, so a learner that waits for its vote looks again soon. */
export const awaitVote: Rule = (before) => {
  if (before.phase._tag !== 'Following') return [before, []]
  const vote = voteAfter(before.phase.vote, before)
  const state = { ...before, phase: { ...before.phase, vote } }
  return vote._tag === 'Awaited' ? wakeBy(state, state.now + retryMs) : [state, []]
}

/** A follower marks its log too, because it may be the next leader. */
const markLog: Rule = (state) => [{ ...state, marks: marked(state.marks, state.server, state.now) }, []]

const watchFollowers: Rule = (state) => {
  const { phase, server, now } = state
  return [phase._tag === 'Leading' ? { ...state, phase: { ...phase, watched: watch(phase.watched, server, now) } } : state, []]
}

/** The conditions that the autopilot finds. Each other part of the replica logs its own. */
const ofReadiness: ReadonlyArray<ConditionTag> = ['Joining', 'Leaderless', 'Lagging']
const ofProgress: ReadonlyArray<ConditionTag> = [
  'DiskStalled',
  'NoCommits',
  'FollowerStalled',
  'LinkCut',
  'OtherHistory',
  'OtherHistoryHeard',
]

const warnOfConditions: Rule = (state) => {
  const warnings = (state.phase._tag === 'Empty' ? [] : conditionsOf(state)).flatMap(({ _tag, message }) => {
    // A follower that hears its leader seldom probes the others, so it cannot tell which of them are silent.
    if (ofReadiness.includes(_tag))
      return warn('Waiting', message + (_tag === 'Lagging' ? '' : silentVotersText(state)), warnAfterMs.notReady)
    return ofProgress.includes(_tag) ? warn('Waiting', message, warnAfterMs.unwell) : []
  })
  return [state, warnings]
}

/** The leader asks the policy, and makes one repair at a time. One that fails is decided anew. */
const heal: Rule = (state) => {
  const { phase, server, settings, now } = state
  if (phase._tag !== 'Leading' || !leads(server) || !heals(state)) return [state, []]
  if (phase.repair._tag === 'InFlight' || now < phase.repair.until || tooEarly(server) !== null) return [state, []]

  const situation = {
    self: statusOf(state),
    configuration: server.log.configuration as Simple,
    contacts: contactsOf(phase.watched, server, now),
    heard: heardInCluster(state, recentMs),
  }
  const remedy = nextRemedy(situation, settings.healing)
  if (remedy === null) return [state, []]
  if (remedy._tag === 'Waiting') return [state, [warn('Waiting', remedy.message, warnAfterMs.healing)]]
  return [{ ...state, phase: { ...phase, repair: { _tag: 'InFlight', of: remedy } } }, [{ _tag: 'Repair', repair: remedy }]]
}

const sleep: Rule = (state) => {
  const { phase, probes, read, startedAt, now } = state
  const deadlines = [
    ...probes.map(probeDueAt(state)),
    ...(read._tag === 'Idle' ? [read.until] : []),
    ...(phase._tag === 'Empty' ? [startedAt + graceMs] : []),
    ...healingDeadlines(state),
  ]
  return wakeBy(state, Math.min(now + maxSleepMs, ...deadlines.filter((at) => at > now)))
}

/** The progress of a learner changes with each commit, and is no event. The leader samples it until it is stable. */
const healingDeadlines = (state: AutopilotState): ReadonlyArray<number> => {
  const { phase, server, settings, now } = state
  if (phase._tag !== 'Leading' || !heals(state)) return []
  const { promoteAfterMs, readmitAfterMs, demoteAfterMs, removeAfterMs } = settings.healing
  const voters = voterSets(server.log.configuration).flat()
  const ofMembers = contactsOf(phase.watched, server, now).flatMap(({ id, silentMs, answeringMs, isCaughtUp }) => {
    if (silentMs >= maxSleepMs) return [readmitAfterMs, demoteAfterMs, removeAfterMs].map((limitMs) => now - silentMs + limitMs)
    const isStable = isCaughtUp && (answeringMs ?? 0) >= promoteAfterMs
    return isStable || voters.includes(id) ? [] : [now + retryMs]
  })
  return phase.repair._tag === 'Idle' ? [phase.repair.until, ...ofMembers] : ofMembers
}
