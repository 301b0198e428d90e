import { addressText } from '../../src/raft/state/address.js'
import type { Figures, LastThrow, Overview } from '../../streams/replica/admin/dashboard.js'
import { adviceOn } from '../replicas/advice.js'
import { ownConditions } from '../replicas/conditionNotes.js'
import { newestFirst, unlocatedAmong } from '../replicas/status.js'
import { activitiesOf, emptyMinute, type Minute, refusalsIn, stepMinute } from './activity.js'
import { type Sample, totalOf } from './samples.js'
import { type Survey, type Surveyed } from './survey.js'
import { verdictOf } from './verdict.js'

/** What the dashboard knows after a poll. */
export interface Knowledge {
  readonly latest: Survey
  /** The last survey that a replica has answered. Its figures stay on the page while none answers. */
  readonly answered: Survey | null
  readonly minute: Minute
}

export const learn = (before: Knowledge | null, latest: Survey): Knowledge => {
  const { answered = null, minute = emptyMinute } = before ?? {}
  return latest.members.some(({ status }) => status !== null)
    ? { latest, answered: latest, minute: stepMinute(minute, latest) }
    : { latest, answered, minute }
}

/** A replica forgets an error after a day, but it finds older ones again when it replays its log. */
const throwsMs = 24 * 3_600_000

export const overviewOf = (
  { latest, answered, minute }: Knowledge,
  hasArchive: boolean,
  throws: ReadonlyArray<LastThrow> = [],
): Overview => {
  const { members } = answered ?? latest
  const figures = figuresOf(members, minute)
  const lastThrows = throws.filter(({ at }) => at === null || latest.at - at < throwsMs)
  return {
    ...figures,
    lastThrows,
    cluster: members.flatMap(({ clusterName }) => clusterName ?? [])[0] ?? null,
    at: answered?.at ?? null,
    verdict: verdictOf(latest.members, figures),
    refusals: refusalsIn(minute),
    notes: notesOn(members),
    hasArchive,
  }
}

const figuresOf = (members: ReadonlyArray<Surveyed>, minute: Minute): Figures => {
  const answers = newestFirst(members)
  const newest = answers.find(({ role }) => role === 'Leader') ?? answers[0]
  const pages = members.flatMap(({ samples }) => samples ?? []).filter(({ name }) => name === 'pages')
  const rows = [
    ...members.map(({ name, address, status }) => ({ name, address: addressText(address), status })),
    ...unlocatedAmong(members).map((name) => ({ name, address: 'no known address', status: null })),
  ]
  return {
    members: rows.map(({ name, address, status }) => ({
      id: name,
      address,
      votes: newest?.voters.some((id) => id === name) ?? true,
      figures: status && {
        role: status.role,
        isReady: status.reason === null,
        conditions: ownConditions(status),
        behind: Math.max(0, minute.commitIndex - status.lastApplied),
        applied: status.lastApplied,
        version: status.version,
      },
    })),
    store: newest?.store ?? null,
    archiveLagMs: newest?.archive?.lagMs ?? null,
    pages: pages.length === 0 ? null : totalOf(pages),
    due: dueIn(members.find(({ status }) => status === newest)?.samples ?? []),
    intervals: minute.intervals.map(({ at, ms, commits }) => ({ at, ms, commits })),
    activities: activitiesOf(minute),
  }
}

const dueIn = (samples: ReadonlyArray<Sample>): Figures['due'] =>
  samples
    .filter(({ name }) => name === 'due_rows')
    .map(({ labels: { name = '' }, value: rows }) => ({
      name,
      rows,
      lagMs: 1_000 * totalOf(samples.filter((one) => one.name === 'due_lag_seconds' && one.labels['name'] === name)),
    }))

const notesOn = (members: ReadonlyArray<Surveyed>): ReadonlyArray<string> => {
  // An order by commit index would shuffle the names in a note with each poll.
  const answers = members.flatMap(({ status }) => status ?? []).sort((a, b) => b.term - a.term)
  return [
    ...new Set(answers.flatMap(({ activation, formerCode }) => [activation, formerCode].flatMap((note) => note?.message ?? []))),
    ...adviceOn(answers),
  ]
}
