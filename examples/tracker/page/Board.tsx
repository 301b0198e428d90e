import { useInfiniteQuery, useSelect } from 'rxraft/react'
import { type Issue, issuesOn, newId, Status, statusNames, Title, work } from '../app.ts'
import { user } from './login.ts'
import { Avatar, Byline, Entry, More, Result } from './parts.tsx'
import { linkTo, type Place } from './place.ts'
import { page, send } from './session.ts'

/** The issues of a team, with the newest first. */
export const Board = ({ place }: { place: Place & { team: string } }) => {
  const { team, status, assignee } = place
  const board = useInfiniteQuery(page, 'board', { team, status, assignee }, { rows: ({ issues }) => issues })
  // A list that no server has sent yet shows the issues that the page knows, such as those that were filed offline.
  const known = useSelect(page.optimistic, (state) => issuesOn(state, place, { reverse: true, limit: 50 }))
  const file = (title: string): void => {
    void send(work.filed({ team, id: newId(), title }))
    location.hash = linkTo({ team })
  }
  return (
    <>
      <h1>{team}</h1>
      <Entry label="What needs to be done?" action="File issue" draft={team} schema={Title} onEnter={file} />
      <nav className="tabs" aria-label="Filter">
        {Status.options.map((one) => (
          <a key={one} href={linkTo({ team, assignee, status: one })} aria-current={one === status}>
            {statusNames[one]} <small>{board.value?.counts[one].toLocaleString()}</small>
          </a>
        ))}
        <a href={linkTo({ team, status, assignee: assignee === null ? user : null })} aria-current={assignee !== null}>
          Assigned to {assignee === null || assignee === user ? 'me' : assignee}
        </a>
      </nav>
      {board._tag === 'Loading' && <List rows={[...known]} place={place} />}
      <Result of={board}>
        {({ issues }) => (
          <>
            <List rows={board.rows} place={place} />
            {issues.size === 0 && <p className="note">There are no such issues.</p>}
            <More of={board} />
          </>
        )}
      </Result>
    </>
  )
}

const List = ({ rows, place }: { rows: ReadonlyArray<readonly [string, Issue]>; place: Place }) => (
  <ul className="list">
    {rows.map(([key, { id, title, status, assignee, author, filedAt }]) => (
      <li key={key}>
        <a className={`dot ${status}`} href={linkTo({ ...place, issue: id })}>
          {title}
        </a>
        {assignee !== null && <Avatar name={assignee} />}
        <Byline name={author} at={filedAt} />
      </li>
    ))}
  </ul>
)
