import { useEffect, useState } from 'preact/hooks'
import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'
import { Charts } from './charts.js'
import { Events } from './events.js'
import { commitsIn, groupsIn, type Moment, remembered } from './metrics.js'
import { follow, type Heard } from './follow.js'
import { Headline } from './headline.js'
import { Keys } from './keysPanel.js'
import { groupOfPage, otherPageIn } from './links.js'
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
  const [prefix, setPrefix] = useState(() => new URLSearchParams(location.hash.slice(1)).get('prefix') ?? '')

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

  // The page may ask only its own server, so it moves as a whole. A token stays with the server that it was given to.
  useEffect(() => {
    const mayMove = heard?._tag === 'Lost' && heard.isGone && dashboard !== null && !('authorization' in authorization)
    const other = mayMove ? otherPageIn(dashboard) : null
    if (other !== null) location.replace(prefix === '' ? other : `${other}#${new URLSearchParams({ prefix })}`)
  }, [heard])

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
        {(dashboard.shards === null || groupOfPage !== null) && <Servers dashboard={dashboard} isOld={lost !== null} />}
        <Charts dashboard={dashboard} moments={moments} />
        <Events notes={dashboard.notes} server={dashboard.server} />
        <Keys {...{ authorization, prefix }} hasShards={dashboard.shards !== null} commits={commitsIn(dashboard)} onPrefix={setPrefix} />
      </div>
    </>
  )
}
