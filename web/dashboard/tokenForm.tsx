import { useState } from 'preact/hooks'
import { logIn } from './logIn.js'

interface TokenFormProps {
  /** What the server says. */
  readonly message: string
  /** False if a token was refused. */
  readonly isFirst: boolean
  readonly onToken: (token: string) => void
}

/** `fetch` throws if a header has other characters. */
export const fitsHeader = (token: string): boolean => /^[ -\xff]+$/.test(token)

/** Asks for the token of a user, or for the name and the password that give one. */
export const TokenForm = ({ message, isFirst, onToken }: TokenFormProps) => {
  const [token, setToken] = useState('')
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  /** Why the last attempt gave no token. */
  const [failure, setFailure] = useState<string | null>(null)
  const accept = (given: string): void => {
    setFailure(null)
    onToken(given)
  }
  const submitToken = (event: SubmitEvent): void => {
    event.preventDefault()
    if (fitsHeader(token)) accept(token)
    else setFailure('No token has such characters: copy it again.')
  }
  const submitPassword = (event: SubmitEvent): void => {
    event.preventDefault()
    void logIn(name, password).then((answer) => (typeof answer === 'string' ? setFailure(answer) : accept(answer.token)))
  }
  const alert = failure ?? (isFirst ? null : message)
  return (
    <div class="token">
      <h1>Who are you?</h1>
      <p role={alert === null ? undefined : 'alert'}>{alert ?? 'This cluster has users. The right to read is enough.'}</p>
      <form onSubmit={submitToken}>
        <Field id="token" label="Token" type="password" autocomplete="off" value={token} onText={(text) => setToken(text.trim())} />
        <button type="submit">Show the cluster</button>
      </form>
      <p>Or log in as a user of the store:</p>
      <form onSubmit={submitPassword}>
        <Field id="name" label="Name" autocomplete="username" value={name} onText={setName} />
        <Field id="password" label="Password" type="password" autocomplete="current-password" value={password} onText={setPassword} />
        <button type="submit">Log in</button>
      </form>
      <p class="faint">The token stays in this tab, until you close it.</p>
    </div>
  )
}

interface FieldProps {
  readonly id: string
  readonly label: string
  readonly type?: 'password'
  readonly autocomplete: string
  readonly value: string
  readonly onText: (text: string) => void
}

export const Field = ({ label, onText, ...input }: FieldProps) => (
  <>
    <label for={input.id}>{label}</label>
    <input {...input} autocapitalize="off" required onInput={({ currentTarget }) => onText(currentTarget.value)} />
  </>
)
