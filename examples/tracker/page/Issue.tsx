import { useInfiniteQuery, useQuery } from 'rxraft/react'
import { Status, statusNames, Text, work } from '../app.js'
import { Avatar, Byline, Entry, More, Result } from './parts.js'
import { linkTo, type Place } from './place.js'
import { page, send } from './session.js'

/** One issue, with its newest comments first. */
export const Issue = ({ place }: { place: Place & { team: string; issue: string } }) => {
  const on = { team: place.team, id: place.issue }
  const result = useInfiniteQuery(page, 'issue', on, { rows: ({ comments }) => comments })
  const members = [...(useQuery(page, 'members', { team: on.team }).value?.values() ?? [])].map(({ user }) => user)
  const edit = (change: { status: Status } | { assignee: string | null }): void => void send(work.edited({ ...on, ...change }))
  return (
    <>
      <a href={linkTo({ team: on.team })}>← {on.team}</a>
      <Result of={result}>
        {({ issue }) =>
          issue === undefined ? (
            <p className="note">This issue does not exist.</p>
          ) : (
            <>
              <h1>{issue.title}</h1>
              <div className="fields">
                <select aria-label="Status" value={issue.status} onChange={({ target }) => edit({ status: Status.parse(target.value) })}>
                  {Status.options.map((one) => (
                    <option key={one} value={one} label={statusNames[one]} />
                  ))}
                </select>
                <select
                  aria-label="Assignee"
                  value={issue.assignee ?? ''}
                  onChange={({ target }) => edit({ assignee: target.value || null })}
                >
                  {[...new Set(['', ...members, issue.assignee ?? ''])].map((name) => (
                    <option key={name} value={name} label={name || 'Not assigned'} />
                  ))}
                </select>
                <Byline name={issue.author} at={issue.filedAt} />
              </div>
              <Entry
                label="Write a comment"
                action="Comment"
                schema={Text}
                onEnter={(text) => send(work.commented({ on, id: crypto.randomUUID(), text }))}
              />
              <ul className="comments">
                {result.rows.map(([key, { author, text, at }]) => (
                  <li key={key}>
                    <Avatar name={author} />
                    <Byline name={author} at={at} />
                    <p>{text}</p>
                  </li>
                ))}
              </ul>
              <More of={result} />
            </>
          )
        }
      </Result>
    </>
  )
}
