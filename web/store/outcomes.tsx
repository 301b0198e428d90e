import { count } from '../../streams/products/kv/monitor/format.js'
import { type Activity, type Overview, scanReducer } from '../../streams/replica/admin/dashboard.js'
import { sum } from '../dashboard/metrics.js'
import { Panel } from '../look/panel.js'
import { LastError, Runs } from './activities.js'

/** The one reducer of a scan. Undefined for any other cluster. */
export const scanIn = ({ activities }: Overview): Activity | undefined =>
  activities.find(({ kind, name }) => kind === 'reducer' && name === scanReducer)

/** How the commands of a scan have ended. The table is also the legend of the chart. */
export const Outcomes = ({
  activity,
  intervals,
  lastThrows,
}: { readonly activity: Activity } & Pick<Overview, 'intervals' | 'lastThrows'>) => {
  const { runs, failures, declined, runsSinceStart, failuresSinceStart } = activity
  const counts = { applied: sum(runs) - declined - sum(failures), declined, threw: sum(failures) }
  const seconds = Math.min(60, sum(intervals.map(({ ms }) => ms)) / 1_000)
  return (
    <>
      <Panel title="Outcomes" kind="major" note={<span class="faint">in the last {count(seconds)} s</span>}>
        <table class="fixed outcomes">
          <tbody>
            {Object.entries(counts).map(([outcome, commands]) => (
              <tr key={outcome}>
                <th scope="row">
                  <span class={`state ${outcome}`}>{outcome}</span>
                </th>
                <td class={`number ${outcome === 'threw' ? 'bad' : ''} ${commands === 0 ? 'faint' : ''}`}>{count(commands)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        <p class="faint">
          Since the replicas started, {count(failuresSinceStart)} of {count(runsSinceStart)} commands threw.
        </p>
        {(failuresSinceStart > 0 || lastThrows.length > 0) && <LastError type={null} />}
      </Panel>
      <Runs title="Commands" activity={activity} intervals={intervals} />
    </>
  )
}
