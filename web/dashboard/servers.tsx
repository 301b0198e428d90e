import type { Dashboard, Member } from '../../streams/products/kv/dashboard/state.js'
import { count, size } from '../../streams/products/kv/monitor/format.js'
import { Panel } from '../look/panel.js'
import { Role } from '../look/role.js'
import { behind, boundText, groupsIn, within } from './metrics.js'
import { groupOfPage, pageAt } from './links.js'
import { fullDisksIn } from './verdict.js'

const columns: ReadonlyArray<{
  readonly title: string
  /** Left out where the page is narrow. */
  readonly isMore: boolean
  readonly cell: (member: Member, dashboard: Dashboard) => string | null
}> = [
  { title: 'Behind', isMore: false, cell: ({ id }, dashboard) => counted(behind(dashboard, id)) },
  { title: 'Committed', isMore: false, cell: ({ figures }) => counted(figures?.commitIndex) },
  { title: 'Applied', isMore: true, cell: ({ figures }) => counted(figures?.lastApplied) },
  { title: 'Term', isMore: true, cell: ({ figures }) => counted(figures?.term) },
  { title: 'Snapshot', isMore: true, cell: ({ figures }) => counted(figures?.snapshotIndex || null) },
  {
    title: 'Sync, p99',
    isMore: true,
    cell: ({ figures }) => (figures === null || figures.write.count === 0 ? null : boundText(within(figures.write, 0.99))),
  },
  { title: 'Sessions', isMore: true, cell: ({ figures }) => counted(figures?.sessions) },
  { title: 'Watches', isMore: true, cell: ({ figures }) => counted(figures?.watches) },
  { title: 'Disk', isMore: true, cell: ({ figures }) => (figures === null ? null : size(figures.storageBytes)) },
]

const counted = (n: number | null | undefined): string | null => (n === null || n === undefined ? null : count(n))

/** The members. Each name leads to the dashboard of that server. An old role would pass for the present one. */
export const Servers = ({ dashboard, isOld }: { readonly dashboard: Dashboard; readonly isOld: boolean }) => (
  <Panel title={groupOfPage === null ? 'Servers' : `Servers of group ${groupOfPage}`} wide>
    <table class="servers">
      <thead>
        <tr>
          <th scope="col">Name</th>
          <th scope="col">Role</th>
          {columns.map(({ title, isMore }) => (
            <th scope="col" class={isMore ? 'number more' : 'number'}>
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {dashboard.members.map((member) => (
          <tr key={member.id}>
            <th scope="row">
              {member.url === null || member.id === dashboard.server ? member.id : <a href={pageAt(member.url)}>{member.id}</a>}
            </th>
            <td>
              {isOld ? <span class="role Down">unknown</span> : <Role of={member.figures?.role ?? 'Down'} />}
              {!member.votes && <span class="faint aside">no vote</span>}
              {fullDisksIn(groupsIn(dashboard)).includes(member.id) && <span class="state Degraded aside">disk nearly full</span>}
            </td>
            {columns.map(({ isMore, cell }) => (
              <td class={isMore ? 'number more' : 'number'}>{cell(member, dashboard) ?? '–'}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  </Panel>
)
