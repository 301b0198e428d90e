import { lazy, StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { Name } from '../app.js'
import { logIn, token } from './login.js'
import { Entry } from './parts.js'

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
const Screen = token() === null ? Login : lazy(async () => ({ default: (await import('./App.js')).App }))

createRoot(document.getElementById('root') as HTMLElement).render(
  <StrictMode>
    <Screen />
  </StrictMode>,
)
