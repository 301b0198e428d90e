import { z } from 'zod'
import { decline, queryFor, slice, type StateOf, table } from '../../../../streams/store.js'

const Issue = z.object({ team: z.string(), status: z.enum(['open', 'done']), rank: z.number(), title: z.string() })
export type Issue = z.infer<typeof Issue>

export const work = slice({
  name: 'work',
  initial: {
    members: table<{ user: string }>().index('user'),
    issues: table<Issue>().index('board', ['team', 'status', 'rank']).index('title'),
    secrets: {} as Record<string, string>,
  },
  reducers: (reducer) => ({
    joined: reducer(z.tuple([z.string(), z.string()]), ({ members }, [team, user]) => members.set(`${team}/${user}`, { user })),
    left: reducer(z.tuple([z.string(), z.string()]), ({ members }, [team, user]) => void members.delete(`${team}/${user}`)),
    filed: reducer(z.record(z.string(), Issue), ({ issues }, filed) => {
      for (const [id, issue] of Object.entries(filed)) issues.set(id, issue)
    }),
    edited: reducer(z.tuple([z.string(), Issue.partial()]), ({ issues }, [id, fields]) => {
      const issue = issues.get(id)
      return issue === undefined ? decline('no such issue') : void Object.assign(issue, fields)
    }),
    deleted: reducer(z.string(), ({ issues }, id) => void issues.delete(id)),
    hidden: reducer(z.record(z.string(), z.string()), ({ secrets }, more) => void Object.assign(secrets, more)),
  }),
})

export const slices = { work }
export type State = StateOf<typeof slices>

/** An open issue of the team acme. */
export const issue = (rank: number, fields: Partial<Issue> = {}): Issue => ({
  team: 'acme',
  status: 'open',
  rank,
  title: `t${rank}`,
  ...fields,
})

export const query = queryFor<State>()
const isMember = ({ work }: State, team: string, user: { id: string }): boolean => work.members.has(`${team}/${user.id}`)

export const queries = {
  board: query(z.object({ team: z.string(), after: z.string().nullish(), limit: z.number().default(3) }), {
    allow: (state, { team }, { user }) => isMember(state, team, user) || 'Only members see a board.',
    select: ({ work }, { team, after, limit }) => ({
      open: work.issues.by('board', [team, 'open'], { limit, after }),
      done: work.issues.by('board', [team, 'done'], { limit }),
    }),
  }),
  count: query(z.string(), { allow: () => true, select: ({ work }, team) => work.issues.by('board', [team]).size }),
  issue: query(z.string(), {
    allow: (state, id, { user }) => isMember(state, state.work.issues.get(id)?.team ?? '', user),
    select: ({ work }, id) => work.issues.get(id),
  }),
  teams: query({ allow: () => true, select: ({ work }, _, { user }) => [...work.members.by('user', user.id).keys()] }),
}
