import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulateStore, type SimulatedUser } from 'rxraft/testing'
import { app, type Command, keyOf, type State, Status, work } from './app.ts'
import { access, type queries } from './server/access.ts'

/*
 * Three replicas and three pages, under crashes and partitions, in virtual time. Beside the rules below, the simulation
 * checks that each page shows exactly the results of its queries, and only those that `allow` gives its user.
 */

type Visit = (user: SimulatedUser<State, Command['type'], typeof queries>) => Promise<unknown>

const team = 'acme'

/** Looks at the board, and files an issue or works on one. */
const member: Visit = async ({ name, query$, query, dispatch, pick, random }) => {
  const board = await query('board', { team, status: 'todo', assignee: null, limit: 25 })
  const issue = pick(board.issues.values())
  if (issue === undefined || random() < 0.4) return dispatch(work.filed({ team, id: crypto.randomUUID(), title: 'It fails' })).outcome()
  const on = { team, id: issue.id }
  const reading = query$('issue', { ...on, limit: 25 }).subscribe()
  try {
    await dispatch(work.commented({ on, id: crypto.randomUUID(), text: 'I take it' })).outcome()
    if (random() < 0.1) return await dispatch(work.deleted(on)).outcome()
    return await dispatch(work.edited({ ...on, status: pick(Status.options), assignee: name })).outcome()
  } finally {
    reading.unsubscribe()
  }
}

/** Also lets ben come and go. */
const owner: Visit = (user) => {
  const change = user.pick([work.added, work.removed, null])
  return change ? user.dispatch(change({ team, user: 'ben' })).outcome() : member(user)
}

for (let seed = 1; seed <= Number(process.env['SEEDS'] ?? 3); seed++)
  await test(`the tracker keeps its rules under the faults of seed ${seed}`, async () => {
    await simulateStore(seed, () => ({
      ...app,
      setup: (store) => store.dispatch(work.founded(team), { user: 'ann' }).result(),
      serve: { ...access, offline: true },
      users: { ann: owner, ben: member, eve: member },
      always: ({ work: { members, issues, comments } }) => {
        assert.ok(members.size === 0 || members.has(keyOf(team, 'ann')), 'The team has lost its owner.')
        for (const { issue } of comments.values()) assert.ok(issues.has(issue), 'A comment has no issue.')
      },
      // Eve is in no team.
      pagesAlways: ({ work: { issues, comments } }, name) => name !== 'eve' || issues.size + comments.size === 0,
    }))
  })
