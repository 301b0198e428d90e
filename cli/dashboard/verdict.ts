import { meaningOf, ranks } from '../../src/raft/conditions.js'
import type { Figures, HealthVerdict } from '../../streams/replica/admin/dashboard.js'
import type { Status } from '../../streams/replica/admin/protocol.js'
import { twoClusters, whyNoLeader } from '../replicas/advice.js'
import { causeNotes, consequenceNotes } from '../replicas/conditionNotes.js'
import { newestFirst, unlocatedNotes } from '../replicas/status.js'
import { copyNotes } from '../view/copies.js'
import { counted, duration, size } from '../view/format.js'
import { hungRunsOf, recentFailures } from './failures.js'
import type { Surveyed } from './survey.js'

const nearlyFull = 0.8
const overdueMs = 60_000

/** Judges the application together with its cluster, because a cluster can be well while every command fails. */
export const verdictOf = (members: ReadonlyArray<Surveyed>, figures: Figures): HealthVerdict => {
  const answers = newestFirst(members)
  const ofMembers = [...twoClusters(answers), ...copyNotes(answers), ...new Set(members.flatMap(troublesOf)), ...unlocatedNotes(members)]
  if (answers.length === 0) return { health: 'Unknown', summary: 'No replica answers the dashboard.', findings: ofMembers }
  const consequences = new Set(members.flatMap(({ status }) => (status === null ? [] : consequenceNotes(status))))
  const findings = [
    ...ofMembers,
    ...consequences,
    ...members.flatMap(hungRunsOf),
    ...recentFailures(figures.activities),
    ...backlogsOf(figures),
  ]
  const witness = answers.find(({ role }) => role === 'Leader') ?? answers.find(({ leader, reason }) => leader !== null && reason === null)
  if (witness === undefined) return unavailable([...ofMembers, whyNoLeader(answers), ...findings])
  const noCommits = witness.conditions.find(({ _tag }) => _tag === 'NoCommits')
  if (noCommits !== undefined) return unavailable([...ofMembers, noCommits.message, ...findings])
  if (witness.conditions.some(({ _tag }) => _tag === 'FormerFormat')) return unavailable(findings)
  const voters = figures.members.flatMap(({ id, votes }) => (votes ? id : []))
  return { health: findings.length === 0 ? 'Healthy' : 'Degraded', summary: summaryOf(witness, answers, voters), findings }
}

/** It counts the disks itself too, because the witness may not have heard of a failure yet. */
const summaryOf = (witness: Status, answers: ReadonlyArray<Status>, voters: ReadonlyArray<string>): string => {
  const { id, role, reason, activation, conditions } = witness
  const majority = Math.floor(voters.length / 2) + 1
  const answering = answers.filter((one) => voters.includes(one.id))
  const notStoring = answering.filter((one) => !meaningOf(one.conditions).stores)
  if (activation?._tag === 'Migrating') return 'Commands wait until the migration has ended.'
  if (role === 'Leader' && (reason !== null || meaningOf(conditions).rank > ranks.wanted))
    return `The leader ${id} is unwell, so commands may wait or fail.`
  const spare = answering.length - notStoring.length - majority
  if (spare < 0 && notStoring.length > 0) return 'Too few voters can store the log, so commands may wait or fail.'
  const tolerance = Math.min(spare, witness.failureTolerance)
  return `The cluster takes commands. ${tolerance > 0 ? counted(tolerance, 'replica') : 'No replica'} may fail.`
}

const unavailable = (findings: ReadonlyArray<string>): HealthVerdict => ({
  health: 'Unavailable',
  summary: 'The cluster takes no commands.',
  findings: [...new Set(findings)],
})

const troublesOf = (member: Surveyed): ReadonlyArray<string> => {
  const { name, samples } = member
  if (member.status === null) return [`${name} does not answer. ${member.message}`]
  const { store, archive } = member.status
  const noMetrics = samples === null ? `${name} has not sent its metrics, so failures may be missing here.` : null
  return [store?.hashAlarm, ...causeNotes(member.status), archive?.problem, noMetrics].flatMap((trouble) => trouble ?? [])
}

const backlogsOf = ({ store, due }: Figures): ReadonlyArray<string> => {
  const { bytes = 0, maxBytes = null } = store ?? {}
  const isFull = maxBytes !== null && bytes >= nearlyFull * maxBytes
  return [
    ...(isFull ? [`The state has ${size(bytes)} of ${size(maxBytes)}: delete rows, or raise maxStateBytes.`] : []),
    ...due.filter(({ lagMs }) => lagMs > overdueMs).map(({ name, lagMs }) => `The due work ${name} is ${duration(lagMs)} late.`),
  ]
}
