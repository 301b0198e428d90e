import { useEffect } from 'preact/hooks'
import { count, size } from '../../streams/products/kv/monitor/format.js'
import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'
import { groupOfPage, pageOfStore } from './links.js'
import { groupsIn, keysIn, leaderIn, sum } from './metrics.js'
import { Summary, type Totals } from './summary.js'
import { healthOf, verdictOf } from './verdict.js'

interface HeadlineProps {
  readonly dashboard: Dashboard
  /** Why the page hears nothing now. */
  readonly lost: string | null
}

/** The name of the cluster, the verdict on all of it, and its totals. */
export const Headline = ({ dashboard, lost }: HeadlineProps) => {
  const { cluster, server, at } = dashboard
  const time = new Date(at).toLocaleTimeString('en-GB')
  const verdict =
    lost === null ? verdictOf(dashboard) : { health: 'Unknown', summary: lost, findings: [`This is what ${server} saw at ${time}.`] }
  const name = cluster ?? 'rxraft'
  useEffect(() => void (document.title = `${verdict.health} · ${name}`), [verdict.health, name])
  return (
    <header>
      <div class="bar">
        <h1>
          {groupOfPage === null ? (
            name
          ) : (
            <>
              <a href={pageOfStore}>{name}</a> / group {groupOfPage}
            </>
          )}
        </h1>
        <p class="faint">
          seen from {server} at {time}
        </p>
      </div>
      <Summary verdict={verdict} totals={totalsOf(dashboard)} />
    </header>
  )
}

const totalsOf = (dashboard: Dashboard): Totals => {
  const { shards, machines, members } = dashboard
  const groups = groupsIn(dashboard)
  const some = <A,>(all: ReadonlyArray<A>, is: (one: A) => boolean): string => `${all.filter(is).length} of ${all.length}`
  const isKnown = groups.every((one) => one.members.length === 0 || one.members.some(({ figures }) => figures !== null))
  const stored = [
    ['Keys', isKnown ? count(keysIn(dashboard)) : '–'],
    ['On disk', size(sum(groups.flatMap((one) => one.members.map(({ figures }) => figures?.storageBytes ?? 0))))],
  ] as const
  return shards === null
    ? [['Servers up', some(members, ({ figures }) => figures !== null)], ['Leader', leaderIn(dashboard)?.id ?? 'none'], ...stored]
    : [
        ['Machines up', some(machines, ({ answers }) => answers)],
        ['Groups up', some(groups, (one) => healthOf(one, dashboard).health !== 'Unavailable')],
        ...stored,
      ]
}
