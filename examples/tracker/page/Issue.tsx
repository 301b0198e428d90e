import { useState } from 'react'
import { useInfiniteQuery, useSelect } from 'rxraft/react'
import { type Issue as Row, keyOf, newId, Status, statusNames, Text, Title, work } from '../app.ts'
import { Avatar, Byline, draftOf, Entry, More, Result } from './parts.tsx'
import { linkTo, type Place } from './place.ts'
import { page, send } from './session.ts'

/** One issue, with its newest comments first. */
export const Issue = ({ place }: { place: Place & { team: string; issue: string } }) => {
  const on = { team: place.team, id: place.issue }
  const key = keyOf(on.team, on.id)
  const result = useInfiniteQuery(page, 'issue', on, { rows: ({ comments }) => comments })
  // The optimistic state has the rows of the queries, and also an issue that was filed offline, which no server knows.
  const issue = useSelect(page.optimistic, ({ work }) => work.issues.get(key))
  const known = useSelect(page.optimistic, ({ work }) => work.comments.by('thread', [key], { reverse: true }))
  const comments = result._tag === 'Loading' ? [...known] : result.rows
  return (
    <>
      <a href={linkTo({ ...place, issue: undefined })}>← {on.team}</a>
      {issue === undefined || result._tag === 'Refused' ? (
        <>
          <Result of={result}>{() => <p className="note">This issue does not exist.</p>}</Result>
          {draftOf(key) && <p>You have not sent this comment: {draftOf(key)}</p>}
        </>
      ) : (
        <>
          <h1>{issue.title}</h1>
          <Fields issue={issue} />
          <Entry
            label="Write a comment"
            action="Comment"
            draft={key}
            schema={Text}
            onEnter={(text) => send(work.commented({ on, id: newId(), text }))}
          />
          <ul className="comments">
            {comments.map(([key, { author, text, at }]) => (
              <li key={key}>
                <Avatar name={author} />
                <Byline name={author} at={at} />
                <p>{text}</p>
              </li>
            ))}
          </ul>
          {result._tag === 'Loading' && <p className="note">Waiting for a server, which may have more comments…</p>}
          <More of={result} />
        </>
      )}
    </>
  )
}

const Fields = ({ issue: { team, id, title, status, assignee, author, filedAt } }: { issue: Row }) => {
  const [isRenaming, setRenaming] = useState(false)
  const members = useSelect(page.optimistic, ({ work }) => [...work.members.by('team', team).values()].map(({ user }) => user))
  const edit = (change: Partial<Pick<Row, 'title' | 'status' | 'assignee'>>): void => void send(work.edited({ team, id, ...change }))
  const rename = (title: string): void => {
    edit({ title })
    setRenaming(false)
  }
  const remove = (): void => {
    if (!confirm('Delete this issue and its comments?')) return
    void send(work.deleted({ team, id }))
    location.hash = linkTo({ team })
  }
  return (
    <>
      <div className="fields">
        <select aria-label="Status" value={status} onChange={({ target }) => edit({ status: Status.parse(target.value) })}>
          {Status.options.map((one) => (
            <option key={one} value={one} label={statusNames[one]} />
          ))}
        </select>
        <select aria-label="Assignee" value={assignee ?? ''} onChange={({ target }) => edit({ assignee: target.value || null })}>
          {[...new Set(['', ...members, assignee ?? ''])].map((name) => (
            <option key={name} value={name} label={name || 'Not assigned'} />
          ))}
        </select>
        <Byline name={author} at={filedAt} />
        <button className="plain" onClick={() => setRenaming(!isRenaming)}>
          {isRenaming ? 'Cancel' : 'Rename'}
        </button>
        <button className="plain" onClick={remove}>
          Delete
        </button>
      </div>
      {isRenaming && <Entry label="New title" action="Save" initial={title} schema={Title} onEnter={rename} />}
    </>
  )
}
