import { useSelect } from 'rxraft/react'
import { hasExpired } from './login.ts'
import { useValue } from './parts.tsx'
import { inAllTabs$, isStuck$, lastEdit$, logInAgain, notice$, page } from './session.ts'

/** The state of the connection, and the edits that wait for it. */
export const Status = () => {
  const isOnline = useSelect(page.connection, ({ _tag }) => _tag === 'Following')
  const { pending, fit } = useSelect(page.status)
  const isStuck = useValue(isStuck$)
  const lastEdit = useValue(lastEdit$)
  const elsewhere = useValue(inAllTabs$) - pending
  const isLive = isOnline && !isStuck
  return (
    <p role="status">
      <span className={isLive ? 'dot done' : 'dot doing'}>
        {isLive ? 'Live' : isOnline ? 'No answer' : 'Offline'}
        {pending > 0 && ` · ${pending} ${isLive ? 'to send' : 'not saved yet'}`}
        {fit === 'Outdated' && ' · reload for the new version'}
      </span>
      {elsewhere > 0 && <small>Your other tabs have {elsewhere} more to send.</small>}
      {pending > 0 && !isLive && <small>{lastEdit}</small>}
    </p>
  )
}

/** Everything that needs the attention of the user. */
export const Alerts = () => {
  const needsLogin = useSelect(page.connection)._tag !== 'Following' && hasExpired()
  const notices = useValue(notice$)
  return (
    <>
      {needsLogin && (
        <p role="alert">
          Your session has expired. Your edits are kept. <button onClick={logInAgain}>Log in again</button>
        </p>
      )}
      {notices.map(({ message, text }, i) => (
        <p key={i} role="alert">
          {message} <button onClick={() => notice$.next(notices.toSpliced(i, 1))}>Dismiss</button>
          {text && <span> “{text}”</span>}
        </p>
      ))}
    </>
  )
}
