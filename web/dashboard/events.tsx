import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Note } from '../../streams/products/kv/dashboard/event.js'
import { Panel } from '../look/panel.js'

const timeOf = (at: number): string => new Date(at).toLocaleTimeString('en-GB')

/** The last events of this server. The newest is at the end, and in sight: so the others need not move. */
export const Events = ({ notes, server }: { readonly notes: ReadonlyArray<Note>; readonly server: string }) => {
  const list = useRef<HTMLOListElement>(null)
  const newest = notes.at(-1)?.at
  useLayoutEffect(() => list.current?.scrollTo({ top: list.current.scrollHeight }), [newest])
  return (
    <Panel title={`Events at ${server}`}>
      <ol class="events" ref={list} tabIndex={0} aria-label={`Events at ${server}`}>
        {notes.map(({ at, mood, text, times }) => (
          <li class={mood}>
            <time dateTime={new Date(at).toISOString()}>{timeOf(at)}</time>
            <span>
              {text}
              {times > 1 && <span class="faint"> ({times} times)</span>}
            </span>
          </li>
        ))}
      </ol>
    </Panel>
  )
}
