import type { Path, ShownCommand } from '../../streams/replica/admin/dashboard.js'

export const timeOf = (at: number | null): string => (at === null ? 'earlier' : new Date(at).toLocaleTimeString('en-GB'))

export const dateOf = (at: number): string => new Date(at).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'long' })

/** A blank key would make a link without a text. */
export const keyText = (key: string): string => (key.trim() === '' ? JSON.stringify(key) : key)

export const pathText = (path: Path): string => path.map(keyText).join(' / ')

/** Shows a sentence that was written for a terminal, where backticks mark code. */
export const Prose = ({ text }: { readonly text: string }) => (
  <>{text.split('`').map((part, at) => (at % 2 === 0 ? part : <code>{part}</code>))}</>
)

/** The operator has a badge, which no user's name can imitate. */
export const Author = ({ of: { user, isOperator } }: { readonly of: Omit<ShownCommand, 'at'> }) => (
  <span class="author">
    {isOperator && <span class="badge">operator</span>}
    {isOperator && user !== null && ' as '}
    {user === null ? !isOperator && <i class="faint">no user</i> : <bdi>{user}</bdi>}
  </span>
)

export const Payload = ({ of: { payload } }: { readonly of: Omit<ShownCommand, 'at'> }) => (
  <span class="faint">
    {payload === null ? (
      'The payload is hidden without --payloads.'
    ) : (
      <>
        Payload: <code>{payload || '–'}</code>
      </>
    )}
  </span>
)
