import type { ReactNode } from 'react'
import type { QueryResult } from 'rxraft/store'
import type { z } from 'zod'
import { linkTo, type Place } from './place.js'

/** A result is loading, refused, or has a value. */
export const Result = <Value,>({ of, children }: { of: QueryResult<Value>; children: (value: Value) => ReactNode }) => {
  if (of._tag === 'Loading') return <p className="note">Waiting for a server…</p>
  if (of._tag === 'Refused') return <p className="note">{of.message}</p>
  return children(of.value)
}

interface EntryProps {
  label: string
  action: string
  schema: z.ZodType<string>
  onEnter: (text: string) => unknown
}

/** A form with one field. The schema of a command checks it, and the browser shows what is wrong. */
export const Entry = ({ label, action, schema, onEnter }: EntryProps) => (
  <form
    onSubmit={(event) => {
      event.preventDefault()
      onEnter(schema.parse(new FormData(event.currentTarget).get('text')))
      event.currentTarget.reset()
    }}
  >
    <input
      name="text"
      aria-label={label}
      placeholder={label}
      autoComplete="off"
      required
      onInput={({ currentTarget: field }) => field.setCustomValidity(schema.safeParse(field.value).error?.issues[0]?.message ?? '')}
    />
    <button>{action}</button>
  </form>
)

/** The `next` of a selection is the `after` of the following page. */
export const Pager = ({ place, next }: { place: Place; next: string | null }) => (
  <nav className="pager" aria-label="Pages">
    {place.after !== null && <a href={linkTo({ ...place, after: null })}>← Newest</a>}
    {next !== null && <a href={linkTo({ ...place, after: next })}>Older →</a>}
  </nav>
)

export const Avatar = ({ name }: { name: string }) => (
  <span className="avatar" title={name} style={{ background: `oklch(50% 0.13 ${parseInt(name, 36) * 47 || 0})` }}>
    {Array.from(name)[0]}
  </span>
)

const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' })

export const Byline = ({ name, at }: { name: string; at: number }) => (
  <small>
    {name} · {dates.format(at)}
  </small>
)
