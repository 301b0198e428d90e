import { useEffect } from 'react'
import { useSelect } from 'rxraft/react'
import { Name, work } from '../app.ts'
import { Alerts, Status } from './Alerts.tsx'
import { Board } from './Board.tsx'
import { Issue } from './Issue.tsx'
import { user } from './login.ts'
import { Avatar, Entry } from './parts.tsx'
import { linkTo, usePlace } from './place.ts'
import { logOut, page, send } from './session.ts'

export const App = () => {
  const teams = useSelect(page.optimistic, (state) => [...state.work.members.by('user', user).values()].map(({ team }) => team))
  const { phase } = useSelect(page.status)
  const place = usePlace()
  const { team, issue } = place
  // Only the URL names the team. The first of the teams can change while the user types.
  useEffect(() => {
    if (team === undefined && teams[0] !== undefined) location.replace(linkTo({ team: teams[0] }))
  }, [team, teams])
  const found = (name: string): void => {
    void send(work.founded(name))
    location.hash = linkTo({ team: name })
  }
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
        <Entry label="New team" action="Add" schema={Name} onEnter={found} />
        {team !== undefined && <Members key={team} team={team} />}
        <footer className="person">
          <Avatar name={user} /> {user}
          <button className="plain" onClick={() => void logOut()}>
            Log out
          </button>
        </footer>
      </aside>
      <div className="content">
        <header>
          <Status />
          <Alerts />
        </header>
        {team === undefined ? (
          <main>
            <p className="note">{phase === 'Loading' ? 'Waiting for a server…' : 'Add a team, or ask an owner to add you to one.'}</p>
          </main>
        ) : (
          // The list stays behind an open issue, so Back finds all its rows.
          <main hidden={issue !== undefined}>
            <Board place={{ ...place, team }} />
          </main>
        )}
        {team !== undefined && issue !== undefined && (
          <main key={issue}>
            <Issue place={{ ...place, team, issue }} />
          </main>
        )}
      </div>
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
