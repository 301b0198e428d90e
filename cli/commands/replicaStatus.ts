import { addressText } from '../../src/raft/state/address.js'
import { printable } from '../../streams/base/text/printable.js'
import type { Activity } from '../../streams/replica/admin/dashboard.js'
import type { Status } from '../../streams/replica/admin/protocol.js'
import type { Command } from '../command.js'
import { activitiesOf, emptyMinute, stepMinute } from '../dashboard/activity.js'
import { failuresSinceStart, hungRunsOf } from '../dashboard/failures.js'
import { type Surveyed, withMetrics } from '../dashboard/survey.js'
import { type Details, done, refused } from '../outcome.js'
import { print } from '../print.js'
import { adviceOn, whyNoLeader } from '../replicas/advice.js'
import { reasonOf } from '../replicas/ask.js'
import { withCluster } from '../replicas/cluster.js'
import { consequenceNotes } from '../replicas/conditionNotes.js'
import { type Asked, askMembers, newestFirst, notesOf, unlocatedNotes } from '../replicas/status.js'
import { columns } from '../view/columns.js'
import { copyNotes } from '../view/copies.js'
import { count, size } from '../view/format.js'

/** `rxraft status --replicas`. */
export const status: Command = (call) =>
  withCluster(call, async (cluster) => {
    const asked = await askMembers(cluster)
    const answers = newestFirst(asked)
    // Replicas that were cut off may name an old leader.
    const leader = answers.find((one) => one.leader !== null)?.leader ?? null
    const advice = adviceOn(answers)
    const members = await Promise.all(asked.map((one) => withMetrics(cluster, one)))
    const hanging = [...new Set(members.flatMap(hungRunsOf))]
    const failing = failuresSinceStart(activitiesAt(members))
    const details = { leader, servers: asked.map(detailsOf), advice, failing, hanging }
    const notes = new Set([
      ...copyNotes(answers),
      ...asked.flatMap(notesOf),
      ...unlocatedNotes(asked),
      ...answers.flatMap(consequenceNotes),
    ])
    const pointer = failing.length === 0 ? [] : [whereErrorsAre]
    const text =
      columns([titles, ...asked.map(cellsOf)]) +
      [...notes, ...hanging, ...failing, ...pointer, ...advice].map((note) => `${printable(note)}\n`).join('')
    if (leader !== null) return done(details, text)
    const failures = asked.filter((one) => one.status === null)
    if (failures.length === asked.length)
      return refused(reasonOf(failures), ['No replica gives its status.', ...asked.flatMap(notesOf)].join('\n'), details)
    if (!call.json) await print(call.io.stdout, text)
    return refused('NoLeader', printable(whyNoLeader(answers)), details)
  })

const whereErrorsAre =
  'Look for the errors in the logs of the replicas. `rxraft follow` and `rxraft dashboard` show each further error of a reducer.'

/** The application's code, as the first poll of a dashboard sees it. A replica with two addresses counts once. */
const activitiesAt = (members: ReadonlyArray<Surveyed>): ReadonlyArray<Activity> =>
  activitiesOf(stepMinute(emptyMinute, { at: 0, members: members.filter(({ samples }) => samples !== null) }))

const detailsOf = (one: Asked): Details => ({ endpoint: addressText(one.address), ...(one.status ?? { error: one.message }) })

const roleOf = ({ id, role, learners, options }: Status): string | null => {
  if (!learners.includes(id)) return role?.toLowerCase() ?? null
  return options?.mayVote === false ? 'non-voter' : 'learner'
}

const cells: Readonly<Record<string, (status: Status) => string | null>> = {
  ROLE: roleOf,
  TERM: ({ term }) => count(term),
  LEADER: ({ leader }) => leader,
  COMMIT: ({ commitIndex }) => count(commitIndex),
  APPLIED: ({ lastApplied }) => count(lastApplied),
  READY: ({ reason }) => (reason === null ? 'yes' : 'no'),
  VERSION: ({ version }) => version?.toString() ?? null,
  STATE: ({ store }) => store && size(store.bytes),
}
const titles = ['ADDRESS', 'REPLICA', ...Object.keys(cells)]

const cellsOf = (one: Asked): ReadonlyArray<string> =>
  [addressText(one.address), one.status?.id ?? one.id, ...Object.values(cells).map((cell) => one.status && cell(one.status))].map(
    (text) => text ?? '–',
  )
