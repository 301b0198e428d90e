import { useEffect, useState } from 'preact/hooks'
import type { Dashboard } from '../../streams/kv/dashboard/state.js'
import { Events } from './events.js'
import { type Moment, remembered } from './metrics.js'
import { follow, type Heard } from './follow.js'
import { Headline } from './headline.js'
import { Keys } from './keysPanel.js'
import { Servers } from './servers.js'
import { ShardGrid } from './shardGrid.js'
import { CommitTimes, DiskTimes } from './times.js'
import { TokenForm } from './tokenForm.js'
import { Writes } from './writes.js'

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
    void follow(authorization, leaving.signal, (news) => {
      setHeard(news)
      if (news._tag !== 'Live') return
      setDashboard(news.dashboard)
      setMoments((before) => remembered(before, news.dashboard))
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
      <div class="panels">
        <Servers dashboard={dashboard} />
        {dashboard.shards !== null && <ShardGrid shards={dashboard.shards} />}
        <Writes dashboard={dashboard} moments={moments}>
          <CommitTimes dashboard={dashboard} />
        </Writes>
        <DiskTimes dashboard={dashboard} />
        <Events notes={dashboard.notes} server={dashboard.server} />
        <Keys authorization={authorization} />
      </div>
    </>
  )
}
