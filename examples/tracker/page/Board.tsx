import { useInfiniteQuery } from 'rxraft/react'
import { newId, Status, statusNames, Title, work } from '../app.js'
import { user } from './login.js'
import { Avatar, Byline, Entry, More, Result } from './parts.js'
import { linkTo, type Place } from './place.js'
import { page, send } from './session.js'

/** The issues of a team, with the newest first. */
export const Board = ({ place }: { place: Place & { team: string } }) => {
  const { team, status, assignee } = place
  const board = useInfiniteQuery(page, 'board', { team, status, assignee }, { rows: ({ issues }) => issues })
  const file = (title: string): void => {
    void send(work.filed({ team, id: newId(), title }))
    location.hash = linkTo({ team })
  }
  return (
    <>
      <h1>{team}</h1>
      <Entry label="What needs to be done?" action="File issue" schema={Title} onEnter={file} />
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
      <Result of={board}>
        {({ issues }) => (
          <>
            <ul className="list">
              {board.rows.map(([, issue]) => (
                <li key={issue.id}>
                  <a className={`dot ${issue.status}`} href={linkTo({ team, issue: issue.id })}>
                    {issue.title}
                  </a>
                  {issue.assignee !== null && <Avatar name={issue.assignee} />}
                  <Byline name={issue.author} at={issue.filedAt} />
                </li>
              ))}
            </ul>
            {issues.size === 0 && <p className="note">There are no such issues.</p>}
            <More of={board} />
          </>
        )}
      </Result>
    </>
  )
}
