import { lazy, StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { Name } from '../app.ts'
import { logIn, token } from './login.ts'
import { Entry } from './parts.tsx'

const enter = (name: string): void => {
  logIn(name)
  location.reload()
}

const Login = () => (
  <main className="login">
    <h1>Tracker</h1>
    <p>Any name will do. Log in with another one in a second tab.</p>
    <Entry label="Your name" action="Log in" schema={Name} onEnter={enter} />
  </main>
)

// The application connects when it is loaded, so that waits for a user.
const Screen = token() === null ? Login : lazy(async () => ({ default: (await import('./App.tsx')).App }))

createRoot(document.getElementById('root') as HTMLElement).render(
  <StrictMode>
    <Screen />
  </StrictMode>,
)
