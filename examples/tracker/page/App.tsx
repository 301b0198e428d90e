import { useSelect } from 'rxraft/react'
import { Name, work } from '../app.ts'
import { Alerts } from './Alerts.tsx'
import { Board } from './Board.tsx'
import { Issue } from './Issue.tsx'
import { user } from './login.ts'
import { Avatar, Entry, useValue } from './parts.tsx'
import { linkTo, usePlace } from './place.ts'
import { isStuck$, logOut, page, send } from './session.ts'

export const App = () => {
  const teams = useSelect(page.optimistic, (state) => [...state.work.members.by('user', user).values()].map(({ team }) => team))
  const { phase } = useSelect(page.status)
  const place = usePlace()
  const { team = teams[0], issue } = place
  return (
    <>
      <aside>
        <h1>Tracker</h1>
        <h2>Teams</h2>
        {teams.map((one) => (
          <a key={one} href={linkTo({ team: one })} aria-current={one === team}>
            {one}
          </a>
        ))}
        <Entry label="New team" action="Add" schema={Name} onEnter={(name) => send(work.founded(name))} />
        {team !== undefined && <Members team={team} />}
        <Footer />
      </aside>
      <main>
        <Alerts />
        {team === undefined ? (
          <p className="note">{phase === 'Loading' ? 'Waiting for a server…' : 'Add a team, or ask an owner to add you to one.'}</p>
        ) : issue === undefined ? (
          <Board place={{ ...place, team }} />
        ) : (
          <Issue place={{ ...place, team, issue }} />
        )}
      </main>
    </>
  )
}

const Members = ({ team }: { team: string }) => {
  const members = useSelect(page.optimistic, ({ work }) => [...work.members.by('team', team).values()])
  const mayChange = members.some((member) => member.user === user && member.isOwner)
  return (
    <>
      {members.length > 0 && <h2>Members</h2>}
      {members.map(({ user, isOwner }) => (
        <div key={user} className="person">
          <Avatar name={user} /> {user}
          {isOwner && <small>owner</small>}
          {mayChange && !isOwner && (
            <button className="plain" aria-label={`Remove ${user}`} onClick={() => void send(work.removed({ team, user }))}>
              Remove
            </button>
          )}
        </div>
      ))}
      {mayChange && <Entry label="New member" action="Add" schema={Name} onEnter={(user) => send(work.added({ team, user }))} />}
    </>
  )
}

const Footer = () => {
  const isOnline = useSelect(page.connection, ({ _tag }) => _tag === 'Following')
  const { pending, fit } = useSelect(page.status)
  const isStuck = useValue(isStuck$)
  const isLive = isOnline && !isStuck
  return (
    <footer>
      <p role="status" className={isLive ? 'dot done' : 'dot doing'}>
        {isLive ? 'Live' : isOnline ? 'No answer' : 'Offline'}
        {pending > 0 && ` · ${pending} ${isLive ? 'to send' : 'not saved yet'}`}
        {fit === 'Outdated' && ' · reload for the new version'}
      </p>
      <div className="person">
        <Avatar name={user} /> {user}
        <button className="plain" onClick={() => void logOut()}>
          Log out
        </button>
      </div>
    </footer>
  )
}
