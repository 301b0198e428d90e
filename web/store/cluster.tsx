import { count, duration } from '../../streams/products/kv/monitor/format.js'
import type { Member, Overview } from '../../streams/replica/admin/dashboard.js'
import { Rate } from '../dashboard/charts.js'
import { Panel } from '../look/panel.js'
import { Role } from '../look/role.js'
import { Activities } from './activities.js'
import { Outcomes, scanIn } from './outcomes.js'
import { Prose } from './texts.js'

/** The first view: the replicas, and what the application does on them. */
export const Cluster = ({ overview }: { readonly overview: Overview }) => {
  const { members, intervals, store, due, notes } = overview
  const scan = scanIn(overview)
  return (
    <>
      <Members members={members} />
      <Rate title="Commits" moments={intervals.map((one) => ({ ...one, rate: (1_000 * one.commits) / one.ms }))} />
      {store !== null && <Activities {...overview} />}
      {scan !== undefined && <Outcomes activity={scan} {...overview} />}
      {due.length > 0 && <DueWork due={due} />}
      {notes.length > 0 && (
        <Panel title="Notes" kind="major" wide={due.length === 0}>
          {notes.map((note) => (
            <p key={note}>
              <Prose text={note} />
            </p>
          ))}
        </Panel>
      )}
    </>
  )
}

const roles = ['Leader', 'Follower', 'Candidate', 'PreCandidate'] as const

/** A replica may be ready and still unwell, as with a full disk. */
const Readiness = ({ isReady, conditions }: Pick<NonNullable<Member['figures']>, 'isReady' | 'conditions'>) => {
  const health = isReady ? (conditions.length === 0 ? 'Healthy' : 'Degraded') : 'Unavailable'
  return (
    <>
      <span class={`state ${health}`}>{isReady ? 'yes' : 'no'}</span>
      {conditions.length > 0 && <span class="aside">{conditions.join(', ')}</span>}
    </>
  )
}

const MemberRow = ({ id, address, votes, figures }: Member) => (
  <tr>
    <th scope="row" title={address}>
      {id}
    </th>
    <td>
      <Role of={roles.find((role) => role === figures?.role) ?? 'Down'} />
      {!votes && <span class="faint aside">no vote</span>}
    </td>
    <td>
      <Readiness isReady={figures?.isReady ?? false} conditions={figures?.conditions ?? []} />
    </td>
    <td class="number">{figures === null ? '–' : count(figures.behind)}</td>
    <td class="number more">{figures === null ? '–' : count(figures.applied)}</td>
    <td class="number">{figures?.version ?? '–'}</td>
  </tr>
)

const Members = ({ members }: Pick<Overview, 'members'>) => (
  <Panel title="Replicas" kind="major">
    <table class="servers">
      <thead>
        <tr>
          <th scope="col">Name</th>
          <th scope="col">Role</th>
          <th scope="col">Ready</th>
          <th scope="col" class="number" title="Committed entries that the replica has not applied">
            Behind
          </th>
          <th scope="col" class="number more" title="The last log index that the replica has applied">
            Applied
          </th>
          <th scope="col" class="number" title="The active version of the application">
            Version
          </th>
        </tr>
      </thead>
      <tbody>
        {members.map((member) => (
          <MemberRow key={member.id} {...member} />
        ))}
      </tbody>
    </table>
  </Panel>
)

const DueWork = ({ due }: Pick<Overview, 'due'>) => (
  <Panel title="Due work">
    <table class="fixed">
      <thead>
        <tr>
          <th scope="col">Name</th>
          <th scope="col" class="number">
            Rows due
          </th>
          <th scope="col" class="number">
            Late by
          </th>
        </tr>
      </thead>
      <tbody>
        {due.map(({ name, rows, lagMs }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td class="number">{count(rows)}</td>
            <td class="number">{duration(lagMs)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  </Panel>
)
