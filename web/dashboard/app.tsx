import { useEffect, useState } from 'preact/hooks'
import type { Dashboard } from '../../streams/kv/dashboard/state.js'
import { Charts } from './charts.js'
import { Events } from './events.js'
import { groupsIn, keysIn, type Moment, remembered } from './metrics.js'
import { follow, type Heard } from './follow.js'
import { Headline } from './headline.js'
import { Keys } from './keysPanel.js'
import { groupOfPage } from './links.js'
import { Machines } from './machines.js'
import { Servers } from './servers.js'
import { Shards } from './shards.js'
import { TokenForm } from './tokenForm.js'

/** The token lives as long as the tab, and goes only into a header. */
const tokenName = 'rxraft-token'

const authorizationOf = (token: string | null): Readonly<Record<string, string>> =>
  token === null ? {} : { authorization: `Bearer ${token}` }

export const App = () => {
  const [authorization, setAuthorization] = useState(() => authorizationOf(sessionStorage.getItem(tokenName)))
  const [heard, setHeard] = useState<Heard | null>(null)
  /** The last state stays on the page while the connection is lost. */
  const [dashboard, setDashboard] = useState<Dashboard | null>(null)
  const [moments, setMoments] = useState<ReadonlyArray<Moment>>([])

  useEffect(() => {
    const leaving = new AbortController()
    void follow(authorization, leaving.signal, (update) => {
      setHeard(update)
      if (update._tag !== 'Live') return
      setDashboard(update.dashboard)
      const shown = groupsIn(update.dashboard).filter(({ group }) => group === (groupOfPage ?? group))
      setMoments((before) => remembered(before, update.dashboard.at, shown))
    })
    return () => leaving.abort()
  }, [authorization])

  const keepToken = (given: string): void => {
    sessionStorage.setItem(tokenName, given)
    setAuthorization(authorizationOf(given))
  }
  if (heard?._tag === 'Denied')
    return <TokenForm message={heard.message} isFirst={!('authorization' in authorization)} onToken={keepToken} />
  const lost = heard?._tag === 'Lost' ? heard.message : null
  if (dashboard === null) return <p class="faint">{lost ?? 'Connecting'}</p>
  return (
    <>
      <Headline dashboard={dashboard} lost={lost} />
      <div class={lost === null ? 'panels' : 'panels stale'}>
        {dashboard.shards !== null && (
          <>
            <Shards dashboard={dashboard} shards={dashboard.shards} />
            <Machines dashboard={dashboard} shards={dashboard.shards} />
          </>
        )}
        {(dashboard.shards === null || groupOfPage !== null) && <Servers dashboard={dashboard} />}
        <Charts dashboard={dashboard} moments={moments} />
        <Events notes={dashboard.notes} server={dashboard.server} />
        <Keys authorization={authorization} hasShards={dashboard.shards !== null} total={keysIn(dashboard)} />
      </div>
    </>
  )
}
