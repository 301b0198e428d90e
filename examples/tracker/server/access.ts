import { queryFor, type StoreCommand } from 'rxraft/store'
import { where } from 'rxraft/ws'
import { z } from 'zod'
import { IssueRef, issuesOn, keyOf, Name, type State, Status, work } from '../app.ts'

/* What a page may see and send. Pages import only the type of `queries`, so this code stays at the server. */

interface User {
  id: string
  expiresAt?: number
}

const query = queryFor<State, User>()

/** A list asks for more rows as it scrolls. The server refuses a result that is too large. */
const limit = z.int().min(1)

const isMember = ({ work }: State, { team }: { team: string }, { user }: { user: User }): true | string =>
  work.members.has(keyOf(team, user.id)) || `Only members of ${team} see this.`

export const queries = {
  board: query(z.object({ team: Name, status: Status, assignee: Name.nullable(), limit }), {
    allow: isMember,
    select: (state, { team, status, assignee, limit }) => {
      const find = (status: Status, page = {}) => issuesOn(state, { team, status, assignee }, page)
      return {
        issues: find(status, { reverse: true, limit }),
        counts: { todo: find('todo').size, doing: find('doing').size, done: find('done').size },
      }
    },
  }),

  issue: query(IssueRef.extend({ limit }), {
    allow: isMember,
    select: ({ work: { issues, comments } }, { team, id, limit }) => ({
      comments: comments.by('thread', [keyOf(team, id)], { reverse: true, limit }),
      issue: issues.get(keyOf(team, id)),
    }),
  }),
}

/** The commands that a page may send. Each of their reducers checks the rights of its user. */
const pageCommands = [work.founded, work.added, work.removed, work.filed, work.edited, work.deleted, work.commented]

/** Options of `serveStore`. */
export const access = {
  /** A placeholder: the token is `NAME` or `NAME:EXPIRY`. Verify a session or a JWT here before you serve anyone. */
  authenticate: (token: string | null): User | null => {
    const [, id = '', expiry] = /^([^:]+)(?::(\d{13}))?$/.exec(token ?? '') ?? []
    return Name.safeParse(id).success ? { id, ...(expiry && { expiresAt: Number(expiry) }) } : null
  },
  /** Each page has the members of its user's teams, because its reducers check and change them. */
  view: ({ work: { members } }: State, user: User) => {
    const teams = [...where(members, 'user', user.id).values()].map(({ team }) => team)
    return { work: { members: where(members, 'team', teams) } }
  },
  mayDispatch: (command: StoreCommand): true | string =>
    pageCommands.some(({ match }) => match(command)) || `${command.type} is not one of the pageCommands in server/access.ts.`,
  queries,
}
