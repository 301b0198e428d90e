import { useEffect, useState } from 'preact/hooks'
import { Field, fitsHeader } from '../dashboard/tokenForm.js'

/* The token lives as long as a tab, and goes only into a header. A new tab gets it from the open ones. */

const tokenName = 'rxraft-token'

export const authorization = (): HeadersInit => {
  const token = sessionStorage.getItem(tokenName)
  return token === null || !fitsHeader(token) ? {} : { authorization: `Bearer ${token}` }
}

/** Moves the token out of the printed link, so that no copied address has it. */
const readToken = (): string | null => {
  const linked = new URLSearchParams(location.hash.slice(1)).get('token')
  if (linked !== null) {
    sessionStorage.setItem(tokenName, linked)
    history.replaceState(null, '', location.pathname)
  }
  return sessionStorage.getItem(tokenName)
}

export const useToken = (): readonly [token: string | null, keep: (token: string) => void] => {
  const [token, setToken] = useState(readToken)
  const keep = (given: string): void => {
    sessionStorage.setItem(tokenName, given)
    setToken(given)
  }
  useEffect(() => {
    const tabs = new BroadcastChannel(tokenName)
    tabs.addEventListener('message', ({ data }: MessageEvent<string | null>) => {
      const own = readToken()
      if (data === null && own !== null) tabs.postMessage(own)
      if (data !== null && own === null) keep(data)
    })
    if (readToken() === null) tabs.postMessage(null)
    addEventListener('hashchange', () => setToken(readToken()))
  }, [])
  return [token, keep]
}

export const TokenForm = ({ refusal, onToken }: { readonly refusal: string | null; readonly onToken: (token: string) => void }) => {
  const [typed, setTyped] = useState('')
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    onToken(typed.trim())
  }
  return (
    <form class="token" onSubmit={submit}>
      <h1>This dashboard needs its token</h1>
      <p role={refusal === null ? undefined : 'alert'}>
        {refusal ?? 'Open the link that the command has printed, or copy the text of its token file.'}
      </p>
      <Field id="token" label="Token" type="password" autocomplete="off" value={typed} onText={setTyped} />
      <button type="submit">Show the dashboard</button>
    </form>
  )
}
