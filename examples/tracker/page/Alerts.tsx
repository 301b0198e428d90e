import { useEffect, useState } from 'react'
import type { BehaviorSubject } from 'rxjs'
import { useSelect } from 'rxraft/react'
import { hasExpired } from './login.js'
import { logInAgain, page, problem$, unsure$ } from './session.js'

/** Everything that needs the attention of the user. */
export const Alerts = () => {
  const needsLogin = useSelect(page.connection)._tag !== 'Following' && hasExpired()
  const problem = useValue(problem$)
  const unsure = useValue(unsure$)
  return (
    <>
      {needsLogin && (
        <p role="alert">
          Your session has expired. Your edits are kept. <button onClick={logInAgain}>Log in again</button>
        </p>
      )}
      {problem !== null && <p role="alert">{problem}</p>}
      {unsure.map((command, i) => (
        <p key={i} role="alert">
          Check whether this edit was saved: {command.type} {JSON.stringify(command.payload)}{' '}
          <button onClick={() => unsure$.next(unsure.filter((other) => other !== command))}>Dismiss</button>
        </p>
      ))}
    </>
  )
}

const useValue = <T,>(value$: BehaviorSubject<T>): T => {
  const [value, setValue] = useState(value$.value)
  useEffect(() => {
    const subscription = value$.subscribe(setValue)
    return () => subscription.unsubscribe()
  }, [value$])
  return value
}
