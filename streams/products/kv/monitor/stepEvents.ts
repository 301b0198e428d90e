import type { NodeId } from '../../../../src/raft/ids.js'
import { anonymousVoters, isVoter } from '../../../../src/raft/state/configuration.js'
import type { Log } from '../../../../src/raft/state/log.js'
import type { Progress } from '../../../../src/raft/state/progress.js'
import type { Leader } from '../../../../src/raft/state/role.js'
import { leaderOf, type Server } from '../../../../src/raft/state/server.js'
import { count, counted } from './format.js'
import type { Severity } from '../dashboard/event.js'

/** The events of a step, for a reader at the screen. */
export interface StepEvent {
  readonly severity: Severity
  readonly text: string
}

/** The state of a follower, as its leader sees it. It is `behind` until it holds the entry `until`. */
type Pace = { readonly _tag: 'Level' } | { readonly _tag: 'Silent' } | { readonly _tag: 'Behind'; readonly until: number }

/** The state of the event log: the last state of the server, and the states of its followers. */
export interface EventLog {
  readonly server: Server | null
  readonly paces: ReadonlyMap<NodeId, Pace>
  /** The lines that the last step adds. */
  readonly events: ReadonlyArray<StepEvent>
}

export const emptyEventLog: EventLog = { server: null, paces: new Map(), events: [] }

/** The heartbeats without an answer after which a follower counts as silent: a third of a second with the defaults. */
const silentAfter = 3
/** The entries that a follower may lack without being called behind. They may be in flight. */
const behindBy = 10_000

const level: Pace = { _tag: 'Level' }
const silent: Pace = { _tag: 'Silent' }

/**
 * Finds the events of a step: elections, new leaders, followers that fall behind, and snapshots. Most steps add
 * nothing.
 */
export const afterStep = (eventLog: EventLog, server: Server): EventLog => {
  const before = eventLog.server
  if (before === null) return { server, paces: new Map(), events: [recovered(server)] }
  const compacted = before.log.base === server.log.base ? nothing : [compaction(before, server)]
  if (before.role === server.role && before.currentTerm === server.currentTerm) return { server, paces: eventLog.paces, events: compacted }
  if (before.role._tag !== 'Leader' || server.role._tag !== 'Leader')
    return { server, paces: new Map(), events: [...compacted, ...elections(before, server)] }
  const { paces, events } = followUp(eventLog.paces, server.role.followers, server.log.lastIndex)
  const sent = transfers(before.role, server.role)
  return { server, paces, events: compacted === nothing && sent === nothing ? events : [...compacted, ...events, ...sent] }
}

const nothing: ReadonlyArray<StepEvent> = []

const recovered = ({ currentTerm, log }: Server): StepEvent =>
  log.lastIndex === 0 && currentTerm === 0
    ? { severity: 'Plain', text: 'starts with an empty log' }
    : { severity: 'Plain', text: `starts in term ${currentTerm} with ${held(log)}` }

const compaction = (before: Server, { log, snapshots: { current } }: Server): StepEvent => ({
  severity: 'Plain',
  text: `${before.snapshots.taking?.ref === current?.ref ? 'took' : 'was sent'} a snapshot up to ${count(log.base.index)}`,
})

const transfers = (before: Leader, now: Leader): ReadonlyArray<StepEvent> => {
  if (before.sendings === now.sendings) return nothing
  const begun = now.sendings.filter(({ to, snapshot }) => before.sending(to)?.snapshot.ref !== snapshot.ref)
  return begun.map(({ to, base }) => ({ severity: 'Plain', text: `sends ${to} a snapshot up to ${count(base.index)}` }))
}

/** The first leader of a cluster needs the votes of all. */
const question = ({ configuration }: Server['log'], incarnation: Server['incarnation']): string => {
  const needed = incarnation === null ? [] : anonymousVoters(configuration)
  return needed.length === 0
    ? 'asks who would vote for it'
    : `asks for the votes of all members: the first leader needs ${needed.join(', ')}`
}

/** Why a leader has stepped down. */
const abdication = (before: Server, after: Server): StepEvent => {
  if (before.currentTerm !== after.currentTerm) return { severity: 'Bad', text: `leads no more: it saw term ${after.currentTerm}` }
  return isVoter(after.log.configuration, after)
    ? { severity: 'Bad', text: 'leads no more: no majority answers' }
    : { severity: 'Plain', text: 'leads no more: it is not a voter now' }
}

const elections = (before: Server, after: Server): ReadonlyArray<StepEvent> => {
  const { role, currentTerm, log, incarnation } = after
  switch (role._tag) {
    case 'PreCandidate':
      return before.role._tag === 'PreCandidate'
        ? nothing
        : [{ severity: 'Plain', text: `hears no leader, and ${question(log, incarnation)}` }]
    case 'Candidate':
      return before.currentTerm === currentTerm && before.role._tag === 'Candidate'
        ? nothing
        : [{ severity: 'Plain', text: `stands for election in term ${currentTerm}` }]
    case 'Leader':
      return [{ severity: 'Good', text: `won term ${currentTerm}, and leads with ${held(log)}` }]
    case 'Follower':
      if (before.role._tag === 'Leader') return [abdication(before, after)]
      // Its role changes also when it asks the leader about a read.
      return role.leader === null || (before.currentTerm === currentTerm && leaderOf(before) === role.leader)
        ? nothing
        : [{ severity: 'Plain', text: `follows ${role.leader} in term ${currentTerm}` }]
  }
}

const followUp = (paces: EventLog['paces'], followers: ReadonlyArray<Progress>, lastIndex: number): Omit<EventLog, 'server'> => {
  let next: Map<NodeId, Pace> | null = null
  const events: StepEvent[] = []
  for (const follower of followers) {
    const pace = paces.get(follower.id) ?? level
    const now = paceOf(pace, follower, lastIndex)
    if (now === pace) continue
    next ??= new Map(paces)
    next.set(follower.id, now)
    events.push(changed(pace, now, follower, lastIndex))
  }
  return { paces: next ?? paces, events: next === null ? nothing : events }
}

const paceOf = (pace: Pace, { silentHeartbeats, flow, matchIndex }: Progress, lastIndex: number): Pace => {
  if (silentHeartbeats >= silentAfter) return silent
  // The index where its log begins to differ from the leader's is not known yet.
  if (flow === 'Probe' || silentHeartbeats > 0) return pace
  if (pace._tag === 'Behind') return matchIndex >= pace.until ? level : pace
  const behind = pace._tag === 'Silent' ? matchIndex < lastIndex : lastIndex - matchIndex >= behindBy
  return behind ? { _tag: 'Behind', until: lastIndex } : level
}

const changed = (was: Pace, now: Pace, { id, matchIndex }: Progress, lastIndex: number): StepEvent => {
  switch (now._tag) {
    case 'Silent':
      return { severity: 'Bad', text: `${id} does not answer` }
    case 'Behind':
      return {
        severity: was._tag === 'Silent' ? 'Plain' : 'Bad',
        text: `${id} ${was._tag === 'Silent' ? 'answers again,' : 'fell behind:'} ${entries(lastIndex - matchIndex)} to go`,
      }
    case 'Level':
      return { severity: 'Good', text: was._tag === 'Silent' ? `${id} answers again and has all entries` : `${id} has caught up` }
  }
}

const entries = (n: number): string => counted(n, 'entry', 'entries')

const held = ({ base, lastIndex }: Log): string =>
  base.index === 0
    ? `${entries(lastIndex)} in its log`
    : `a snapshot up to ${count(base.index)} and ${entries(lastIndex - base.index)} in its log`
