import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from 'react'
import type { BehaviorSubject } from 'rxjs'
import type { InfiniteResult, QueryRefused, QueryResult } from 'rxraft/store'
import type { z } from 'zod'

/** Only the message of `allow` is written for users. The others are advice for you, so they go to the console. */
const Refusal = ({ of: { reason, message } }: { of: QueryRefused }) => {
  useEffect(() => console.warn(message), [message])
  if (reason === 'Denied') return message
  if (reason === 'Invalid') return 'There is nothing at this address.'
  if (reason === 'TooLarge') return 'This list is too long to show more of it.'
  return 'This cannot be shown now. Reload the page, or try again later.'
}

/** A result is loading, refused, or has a value. */
export const Result = <Value,>({ of, children }: { of: QueryResult<Value>; children: (value: Value) => ReactNode }) => {
  if (of._tag === 'Loading') return <p className="note">Waiting for a server…</p>
  if (of._tag === 'Refused')
    return (
      <p className="note">
        <Refusal of={of} />
      </p>
    )
  return children(of.value)
}

interface EntryProps {
  label: string
  action: string
  /** The text to change. Such a field takes the focus. */
  initial?: string
  /** The tab keeps unsent text under this name, so it outlasts a reload, and stays with its team or its issue. */
  draft?: string
  schema: z.ZodType<string>
  onEnter: (text: string) => unknown
}

/** The text that the user has typed into a field, and has not sent. */
export const draftOf = (name: string): string | undefined => sessionStorage.getItem(`draft ${name}`) || undefined

/** A form with one field. The schema of a command checks it, and the browser shows what is wrong. */
export const Entry = ({ label, action, initial, draft, schema, onEnter }: EntryProps) => {
  const field = useRef<HTMLInputElement>(null)
  const onChange = (): void => {
    const { value } = field.current!
    field.current!.setCustomValidity(value && (schema.safeParse(value).error?.issues[0]?.message ?? ''))
    if (draft === undefined) return
    if (value === '') sessionStorage.removeItem(`draft ${draft}`)
    else sessionStorage.setItem(`draft ${draft}`, value)
  }
  useLayoutEffect(() => {
    if (draft !== undefined) field.current!.value = draftOf(draft) ?? ''
    onChange()
  }, [draft])
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        const text = schema.parse(field.current!.value)
        event.currentTarget.reset()
        onChange()
        onEnter(text)
      }}
    >
      <input
        ref={field}
        aria-label={label}
        placeholder={label}
        defaultValue={initial}
        autoFocus={initial !== undefined}
        autoComplete="off"
        required
        onInput={onChange}
      />
      <button>{action}</button>
    </form>
  )
}

/** The end of a list. It loads more rows when it comes near the screen. */
export const More = ({ of }: { of: InfiniteResult<unknown, Iterable<unknown>> }) => {
  const { rows, hasMore, isLoadingMore, refusal, loadMore } = of
  const end = useRef<HTMLParagraphElement>(null)
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => entries.at(-1)?.isIntersecting && loadMore(), { rootMargin: '400px' })
    if (hasMore && !isLoadingMore && end.current !== null) observer.observe(end.current)
    return () => observer.disconnect()
  }, [rows.length, hasMore, isLoadingMore, loadMore])
  return (
    <p ref={end} className="note">
      {isLoadingMore ? 'Loading more…' : refusal && <Refusal of={refusal} />}
    </p>
  )
}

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

export const useValue = <T,>(value$: BehaviorSubject<T>): T => {
  const [value, setValue] = useState(value$.value)
  useEffect(() => {
    const subscription = value$.subscribe(setValue)
    return () => subscription.unsubscribe()
  }, [value$])
  return value
}
