import { type AppCommand, type AppState, decline, slice, table } from 'rxraft/store'
import { v7 } from 'uuid'
import { z } from 'zod'

/* The data and its rules. Servers run these reducers, and so does each page, to show its edits at once. */

export const Name = z.string().regex(/^[\p{L}\p{M}\p{N}-]{1,32}$/u, 'Use 1 to 32 letters, digits and dashes.')
export const Status = z.enum(['todo', 'doing', 'done'])
export const IssueRef = z.object({ team: Name, id: z.uuid() })
export const Title = z.string().trim().min(1, 'Write a title.').max(200, 'Use at most 200 characters.')
export const Text = z.string().trim().min(1, 'Write a text.').max(4_000, 'Use at most 4,000 characters.')
const Membership = z.object({ team: Name, user: Name })

export type Status = z.infer<typeof Status>
export type IssueRef = z.infer<typeof IssueRef>

export const statusNames: Record<Status, string> = { todo: 'To do', doing: 'In progress', done: 'Done' }

export interface Member {
  team: string
  user: string
  isOwner: boolean
}

export interface Issue extends IssueRef {
  title: string
  status: Status
  author: string
  assignee: string | null
  filedAt: number
}

export interface Comment {
  /** The key of its issue. */
  issue: string
  author: string
  text: string
  at: number
}

/** Each key begins with the team, so the right to a team covers all its rows. */
export const keyOf = (team: string, id: string | null): string => `${team}/${id ?? ''}`

/**
 * Edits that have waited offline arrive together, and get the same `now`. An index sorts such rows by their keys, so
 * the ids of one page rise.
 */
export const newId = (): string => v7()

const notMember = 'You are not a member of this team.'
const notOwner = 'Only the owner of a team changes its members.'
const noIssue = 'This issue does not exist.'

export const work = slice({
  name: 'work',
  initial: {
    members: table<Member>().index('user').index('team'),
    issues: table<Issue>().index('board', ['team', 'status', 'filedAt']).index('assigned', ['team', 'assignee', 'status', 'filedAt']),
    comments: table<Comment>().index('thread', ['issue', 'at']),
  },
  reducers: (reducer) => ({
    founded: reducer(Name, ({ members }, team, { user }) => {
      if (user === null) return decline('Log in first.')
      if (members.by('team', team).size > 0) return decline(`The team ${team} exists. Ask its owner to add you.`)
      return members.set(keyOf(team, user), { team, user, isOwner: true })
    }),

    added: reducer(Membership, ({ members }, member, { user }) => {
      const key = keyOf(member.team, member.user)
      if (members.get(keyOf(member.team, user))?.isOwner !== true) return decline(notOwner)
      if (members.has(key)) return decline(`${member.user} is a member already.`)
      return members.set(key, { ...member, isOwner: false })
    }),

    removed: reducer(Membership, ({ members }, member, { user }) => {
      if (members.get(keyOf(member.team, user))?.isOwner !== true) return decline(notOwner)
      if (member.user === user) return decline('The owner stays in the team.')
      return void members.delete(keyOf(member.team, member.user))
    }),

    /** The page chooses the id, so it can file an issue and edit it while it is offline. */
    filed: reducer(IssueRef.extend({ title: Title }), ({ members, issues }, { team, id, title }, { user, now }) => {
      if (user === null || !members.has(keyOf(team, user))) return decline(notMember)
      if (issues.has(keyOf(team, id))) return decline('This id is in use.')
      return issues.set(keyOf(team, id), { team, id, title, status: 'todo', author: user, assignee: null, filedAt: now })
    }),

    edited: reducer(
      IssueRef.extend({ title: Title.optional(), status: Status.optional(), assignee: Name.nullable().optional() }),
      ({ members, issues }, { team, id, title, status, assignee }, { user }) => {
        const issue = issues.get(keyOf(team, id))
        if (!members.has(keyOf(team, user))) return decline(notMember)
        if (issue === undefined) return decline(noIssue)
        return void Object.assign(issue, title && { title }, status && { status }, assignee !== undefined && { assignee })
      },
    ),

    deleted: reducer(IssueRef, ({ members, issues, comments }, { team, id }, { user }) => {
      if (!members.has(keyOf(team, user))) return decline(notMember)
      for (const key of [...comments.by('thread', [keyOf(team, id)]).keys()]) comments.delete(key)
      return void issues.delete(keyOf(team, id))
    }),

    commented: reducer(
      z.object({ on: IssueRef, id: z.uuid(), text: Text }),
      ({ members, issues, comments }, { on, id, text }, { user, now }) => {
        const issue = keyOf(on.team, on.id)
        if (user === null || !members.has(keyOf(on.team, user))) return decline(notMember)
        if (!issues.has(issue)) return decline(noIssue)
        if (comments.has(keyOf(on.team, id))) return decline('This id is in use.')
        return comments.set(keyOf(on.team, id), { issue, author: user, text, at: now })
      },
    ),
  }),
})

/** The one definition of the application, for servers, pages and tests. */
export const app = { slices: { work }, version: 1 }

export type State = AppState<typeof app>
export type Command = AppCommand<typeof app>

/** The issues of one list. With `assignee: null`, it has those of everyone. */
export const issuesOn = (
  { work: { issues } }: State,
  { team, status, assignee }: Pick<Issue, 'team' | 'status' | 'assignee'>,
  page = {},
) => (assignee === null ? issues.by('board', [team, status], page) : issues.by('assigned', [team, assignee, status], page))
