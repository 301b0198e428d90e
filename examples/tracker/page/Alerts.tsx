import { useSelect } from 'rxraft/react'
import { hasExpired } from './login.ts'
import { useValue } from './parts.tsx'
import { logInAgain, notice$, page } from './session.ts'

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
      {notices.map((notice, i) => (
        <p key={i} role="alert">
          {notice} <button onClick={() => notice$.next(notices.toSpliced(i, 1))}>Dismiss</button>
        </p>
      ))}
    </>
  )
}
