import { overview$, useLatest } from './api.js'
import { Cluster } from './cluster.js'
import { Commands } from './commands.js'
import { Data } from './data.js'
import { Headline } from './headline.js'
import { scanIn } from './outcomes.js'
import { usePlace } from './place.js'
import { TokenForm, useToken } from './token.js'

export const App = () => {
  const [token, keepToken] = useToken()
  const place = usePlace()
  const { overview = null, refusal = null } = useLatest(() => overview$, [token]) ?? {}
  if (refusal?.status === 401) return <TokenForm refusal={token === null ? null : refusal.message} onToken={keepToken} />
  if (overview === null) return <p>{refusal?.message ?? 'Connecting'}</p>
  const verdict = refusal === null ? overview.verdict : ({ health: 'Unknown', summary: refusal.message, findings: [] } as const)
  const views = overview.store === null && scanIn(overview) === undefined ? ['overview', 'data'] : ['overview', 'commands', 'data']
  const view = views.includes(place.view) ? place.view : 'overview'
  return (
    <>
      <Headline overview={{ ...overview, verdict }} views={views} view={view} />
      <div class={`panels ${view} ${verdict.health === 'Unknown' ? 'stale' : ''}`}>
        {view === 'overview' && <Cluster overview={overview} />}
        {view === 'commands' && <Commands filter={place.query['filter'] ?? ''} />}
        {view === 'data' && <Data place={place} overview={overview} />}
      </div>
    </>
  )
}
