import { describe, expect, it } from '@jest/globals'
import { z } from 'zod'
import {
  type Command,
  connectStore,
  filterRows,
  QueryError,
  type QueryResult,
  type Selection,
  type Table,
} from '../../../../streams/store.js'
import { serveStore, where } from '../../../../streams/ws.js'
import { recorded, site } from './site.js'
import { type Issue, issue, queries, query, slices, type State, work } from './work.js'

type Board = QueryResult<{ readonly open: Selection<unknown>; readonly done: Selection<unknown> }>

/** Such as `Live abc… | d`. */
const shown = (board: Board): string => {
  const keys = (rows: Selection<unknown>): string => [...rows.keys()].join('') + (rows.next === null ? '' : '…')
  return board.value
    ? `${board._tag} ${keys(board.value.open)} | ${keys(board.value.done)}`.trim()
    : 'reason' in board
      ? board.reason
      : board._tag
}

const acme = { team: 'acme' }

describe('a page', () => {
  it('follows a window of an index, and turns its pages', async () => {
    const { open, run, dispatch } = await site()
    const page = open('ann')
    const first = recorded(page.query$('board', acme))
    await run()
    const second = recorded(page.query$('board', { ...acme, after: first.now().value!.open.next }))
    await dispatch(work.filed({ x: issue(15) }))
    await dispatch(work.edited(['a', { status: 'done' }]))
    expect(first.all.map(shown)).toEqual(['Loading', 'Live abc… |', 'Live axb… |', 'Live xbc… | a'])
    expect(second.all.map(shown)).toEqual(['Loading', 'Live de |', 'Live de | a'])
    expect(page.wire.heard).not.toContain('ben')
  })

  it('has the rows of its results in its tables, until no query has them', async () => {
    const { open, run } = await site()
    const page = open('ann')
    const [board] = [recorded(page.query$('board', acme)), recorded(page.query$('issue', 'b')), recorded(page.query$('issue', 'e'))]
    await run()
    expect([...page.getState().work.issues.keys()]).toEqual(['a', 'b', 'c', 'e'])
    board.end()
    await run(1_100)
    expect([...page.getState().work.issues.keys()]).toEqual(['b', 'e'])
  })

  it('moves its view, its queries and its acknowledged command together', async () => {
    const { open, run } = await site({ view: ({ work }, user) => ({ work: { members: where(work.members, 'user', user.id) } }) })
    const page = open('ann')
    const [count, teams] = [page.queryStore('count', 'acme'), page.queryStore('teams')]
    const seen = new Set<string>()
    const look = (): unknown => seen.add([count.getState().value, teams.getState().value?.length, page.getState().work.members.size].join())
    for (const store of [count, teams]) store.subscribe(() => undefined)
    await run()
    for (const store of [count, teams, page]) store.subscribe(look)
    page.dispatch(work.joined(['beta', 'ann']))
    const counted = page
      .dispatch(work.deleted('a'))
      .result()
      .then(() => count.getState().value)
    await run()
    expect([await counted, [...seen]]).toEqual([4, ['4,2,2']])
  })

  it('keeps no result that its server has stopped checking, though it has come back to it', async () => {
    const { cluster, open, run, dispatch } = await site()
    const page = open('ben')
    const first = recorded(page.query$('board', acme))
    await run()
    first.end()
    cluster.run(1_000)
    page.wire.isMute = true
    const second = recorded(page.query$('board', acme))
    await run()
    await dispatch(work.left(['acme', 'ben']))
    expect(second.all.map(shown)).toEqual(['Live abc… |', 'Loading'])
  })

  it('gets one answer as a promise', async () => {
    const { open, run } = await site()
    const answers = Promise.allSettled([
      open('ann').query('issue', 'a'),
      open('eve').query('issue', 'a'),
      open('ann').query('teams', undefined, { signal: AbortSignal.abort() }),
    ])
    await run()
    expect(await answers).toMatchObject([
      { value: issue(10) },
      { reason: expect.any(QueryError) },
      { reason: { reason: { _tag: 'Aborted' } } },
    ])
  })

  it('waits with a promise while it is offline, also if the query was refused before', async () => {
    const { open, run, dispatch } = await site()
    const [eve, mallory] = [open('eve'), open('mallory')]
    for (const page of [eve, mallory]) page.query$('issue', 'a').subscribe()
    await run()
    for (const page of [eve, mallory]) await page.goOffline()
    await dispatch(work.joined(['acme', 'eve']))
    const answers = Promise.allSettled([eve, mallory].map((page) => page.query('issue', 'a')))
    for (const page of [eve, mallory]) await page.goOnline()
    expect(await answers).toMatchObject([{ value: issue(10) }, { reason: { reason: { reason: 'Denied' } } }])
  })

  it('shows its last results as stored while it is offline, and gets only what differs at the next server', async () => {
    const { open, run, dispatch } = await site({ view: ({ work }) => ({ work: { secrets: work.secrets } }) })
    await dispatch(work.hidden({ long: 'x'.repeat(2_000) }))
    const page = open('ann')
    const [board] = [recorded(page.query$('board', acme)), recorded(page.query$('issue', 'e'))]
    await run()
    await page.goOffline()
    await page.goOnline()
    expect(board.all.map(shown)).toEqual(['Loading', 'Live abc… |', 'Stored abc… |', 'Live abc… |'])
    expect(page.wire.heard.length).toBeLessThan(500)
    const [, kept, resent] = /^{"_tag":"Welcome".*?}{"_tag":"Snapshot".*?"kept":(.*?),"parts":1}(.*)$/.exec(page.wire.heard)!
    expect([JSON.parse(kept!), resent]).toEqual([['work', '/["board",{"team":"acme"}]', '/["issue","e"]'], '{}'])
    await page.goOffline()
    await dispatch(work.edited(['e', { title: 'other' }]))
    await page.goOnline()
    expect([page.wire.heard.includes('other'), /t10|xxx/.test(page.wire.heard)]).toEqual([true, false])
    await dispatch(work.deleted('a'), work.hidden({ more: 'y' }))
    expect([shown(board.now()), Object.keys(page.getState().work.secrets)]).toEqual(['Live bcd… |', ['long', 'more']])
  })

  it('drops its results when its token names another user', async () => {
    const { open, run } = await site()
    let token = 'ann'
    const page = open(() => token)
    const board = recorded(page.query$('board', acme))
    await run()
    token = 'eve'
    await page.goOffline()
    await page.goOnline()
    expect(board.all.slice(-2).map(shown)).toEqual(['Loading', 'Denied'])
  })
})

describe('a pending command', () => {
  it.each([
    ['adds a row, and pushes the last one out', work.filed({ x: issue(15) }), 'axb… |', 'axb… |'],
    ['moves a row to an empty selection', work.edited(['b', { status: 'done' }]), 'ac… | b', 'acd… | b'],
    ['moves a row beyond the last one', work.edited(['a', { rank: 45 }]), 'bc… |', 'bcd… |'],
    ['deletes a row, and no row of another query takes its place', work.deleted('a'), 'bc… |', 'bcd… |'],
    ['adds a row of another team', work.filed({ x: issue(15, { team: 'beta' }) }), 'abc… |', 'abc… |'],
  ])('%s', async (_, command, atOnce, committed) => {
    const { open, run } = await site()
    const page = open('ann')
    const [board] = [recorded(page.query$('board', acme)), recorded(page.query$('issue', 'e'))]
    await run()
    page.dispatch(command as never)
    expect(shown(board.now())).toBe(`Live ${atOnce}`)
    await run()
    expect([...new Set(board.all.slice(2).map(shown))]).toEqual(
      [...new Set([atOnce, committed])].filter((one) => one !== 'abc… |').map((one) => `Live ${one}`),
    )
  })

  it('edits a single row, also offline, and leaves a count to the server', async () => {
    const { open, run } = await site()
    const page = open('ann')
    const [one, count] = [recorded(page.query$('issue', 'a')), recorded(page.query$('count', 'acme'))]
    await run()
    await page.goOffline()
    page.dispatch(work.edited(['a', { title: 'new' }]))
    page.dispatch(work.filed({ x: issue(1) }))
    expect([one.now(), count.now().value]).toEqual([{ _tag: 'Stored', value: issue(10, { title: 'new' }) }, 5])
    await page.goOnline()
    expect([
      one.all
        .map(({ value }) => value?.title)
        .join(' ')
        .trim(),
      count.now().value,
    ]).toEqual([expect.stringMatching(/^t10 t10( new)+$/), 6])
  })

  it('leaves a selection to the server if the view supplies its table', async () => {
    const { open, run } = await site({ view: ({ work }) => ({ work: { issues: where(work.issues, 'title', 't10') } }) })
    const page = open('ann')
    const board = recorded(page.query$('board', acme))
    await run()
    page.dispatch(work.deleted('a'))
    expect([shown(board.now()), [...page.getState().work.issues.keys()]]).toEqual(['Live abc… |', ['a']])
  })
})

describe('rights', () => {
  it('end and begin with the very change', async () => {
    const { open, run, dispatch } = await site()
    const [ann, ben] = [open('ann'), open('ben')]
    const [hers, his] = [recorded(ann.query$('board', acme)), recorded(ben.query$('board', acme))]
    await run()
    await dispatch(work.left(['acme', 'ben']), work.edited(['a', { title: 'after his time' }]))
    expect(his.now()).toEqual({ _tag: 'Refused', reason: 'Denied', message: 'Only members see a board.' })
    expect([ben.wire.heard.includes('after his'), ben.getState().work.issues.size, shown(hers.now())]).toEqual([false, 0, 'Live abc… |'])
    await dispatch(work.joined(['acme', 'ben']))
    expect(shown(his.now())).toBe('Live abc… |')
  })

  it('keep a result that reads the user from other users', async () => {
    const { open, run } = await site()
    const teams = ['ann', 'ben'].map((user) => recorded(open(user).query$('teams')))
    await run()
    expect(teams.map(({ now }) => now().value)).toEqual([['acme/ann'], ['acme/ben']])
  })

  it('hide the bounds and keys that a query has read from the state', async () => {
    const behind = query({
      allow: () => true,
      select: ({ work: { issues, secrets } }) => [issues.by('title', secrets['title']!), issues.get(secrets['key']!)],
    })
    const { open, run, dispatch } = await site({ queries: { behind } })
    await dispatch(work.hidden({ title: 'secret title', key: 'secret key' }), work.filed({ 'secret key': issue(1) }))
    const page = open('ann')
    const result = recorded(page.query$('behind'))
    await run()
    expect([result.now().value?.[1], page.wire.heard.includes('secret')]).toEqual([issue(1), false])
  })

  it.each<[string, (issues: State['work']['issues']) => Table<Issue, { title: string }>]>([
    ['a table', (issues) => issues],
    ['`where`', (issues) => where(issues, 'title', ['t10', 't20', 't30', 't40'])],
    ['`filterRows`', (issues) => filterRows(issues, ({ rank }) => rank < 50).index('title')],
  ])('seal the cursor of mapped rows of %s, and take no other', async (_, tableIn) => {
    const ranks = query(z.string().nullable(), {
      allow: () => true,
      select: ({ work }, after) => {
        const found = tableIn(work.issues).range('title', { limit: 2, after })
        return { ranks: [...found.values()].map(({ rank }) => rank), next: found.next }
      },
    })
    const { open, run } = await site({ queries: { ranks } })
    const page = open('ann')
    const [first, forged] = [recorded(page.query$('ranks', null)), recorded(page.query$('ranks', 'tt30\tc'))]
    await run()
    await page.goOffline()
    const second = recorded(page.query$('ranks', first.now().value!.next))
    expect(page.wire.heard).not.toContain('t20')
    await page.goOnline()
    expect([second.now().value?.ranks, forged.now()]).toMatchObject([[30, 40], { reason: 'Invalid' }])
  })
})

describe('a refusal', () => {
  const odd = {
    ...queries,
    throws: query({ allow: () => true, select: ({ work }) => work.secrets['later']!.length }),
    unguarded: query({ select: () => 1 }),
    table: query({ allow: () => true, select: ({ work }) => work.issues }),
    promise: query({ allow: () => Promise.resolve(true) as never, select: () => 1 }),
    date: query({ allow: () => true, select: () => ({ at: new Date(0) }) }),
  }

  it.each<[string, unknown, string, string, ...string[]]>([
    ['board', { team: 7 }, 'Invalid', 'args.team'],
    ['board', { ...acme, after: 'x' }, 'Invalid', 'board: after: '],
    ['teams', 1, 'Invalid', 'takes no arguments'],
    ['issue', 'x'.repeat(5_000), 'Invalid', '4096 characters'],
    ['constructor', undefined, 'Unknown', 'no such query'],
    ['throws', undefined, 'Failed', 'log says why', 'TypeError'],
    ['unguarded', undefined, 'Failed', 'log says why', 'needs `allow`'],
    ['table', undefined, 'Failed', 'log says why', 'return a selection'],
    ['promise', undefined, 'Failed', 'log says why', 'not a promise'],
    ['date', undefined, 'Failed', 'log says why', 'class Date'],
  ])('%# ends only the query %s, and says why', async (name, args, reason, message, ...warning) => {
    const { open, run, warnings } = await site({ queries: odd })
    const page = open('ann')
    const [bad, good] = [recorded(page.query$(name as 'issue', args as string)), recorded(page.query$('count', 'acme'))]
    await run()
    expect(bad.now()).toEqual({ _tag: 'Refused', reason, message: expect.stringContaining(message) })
    expect([good.now().value, warnings]).toEqual([5, warning.map((part) => expect.stringContaining(part))])
  })

  it('of a query that has thrown ends when what it has read changes', async () => {
    const { open, run, dispatch } = await site({ queries: odd })
    const result = recorded(open('ann').query$('throws'))
    await run()
    await dispatch(work.hidden({ later: 'abc' }))
    expect(result.all.map(({ _tag }) => _tag)).toEqual(['Loading', 'Refused', 'Live'])
  })

  it.each([
    [{ maxQueries: 1 }, 'TooMany'],
    [{ maxQueryRows: 4 }, 'TooLarge'],
    [{ maxQueryBytes: 300 }, 'TooLarge'],
  ])('at the limit %j ends when there is room', async (limit, reason) => {
    const { open, run } = await site({ ...limit, queries })
    const page = open('ann')
    const [first, second] = [recorded(page.query$('board', acme)), recorded(page.query$('board', { ...acme, limit: 2 }))]
    await run()
    first.end()
    await run(1_100)
    expect(second.all.map(shown).filter((one) => one !== 'Loading')).toEqual([reason, 'Live ab… |'])
  })

  it.each<[string, (text: string) => unknown]>([
    ['a value', (text) => text],
    ['a key', (text) => ({ [text]: 1 })],
  ])('at the limit of bytes counts %s in UTF-8', async (_, shaped) => {
    const echo = query(z.string(), { allow: () => true, select: (_, letter) => shaped(letter.repeat(200)) })
    const { open, run } = await site({ maxQueryBytes: 300, queries: { echo } })
    const results = ['a', '李'].map((letter) => recorded(open('ann').query$('echo', letter)))
    await run()
    expect(results.map(({ now }) => now()._tag)).toEqual(['Live', 'Refused'])
  })

  it('at the limit of rows comes for later queries too, whose results are not made', async () => {
    const { open, run } = await site({ maxQueryRows: 4, queries })
    const page = open('ann')
    const results = [acme, { ...acme, limit: 2 }, { ...acme, limit: 1 }].map((args) => recorded(page.query$('board', args)))
    await run()
    expect(results.map(({ now }) => now()._tag)).toEqual(['Live', 'Refused', 'Refused'])
  })

  it('comes from a server without queries, and for a page of another version', async () => {
    const plain = await site({ queries: undefined as unknown as typeof queries })
    const versioned = await site()
    const results = [plain.open('ann'), versioned.open('ann', { version: 2 })].map((page) => recorded(page.query$('board', acme)))
    await Promise.all([plain.run(), versioned.run()])
    expect(results.map(({ now }) => shown(now()))).toEqual(['Unknown', 'OtherVersion'])
  })

  it('of a mistake in the program comes at once', async () => {
    const { open, store } = await site()
    const url = 'ws://127.0.0.1'
    expect(() => open('ann').query$('issue', new Date() as never)).toThrow('must be JSON')
    expect(() => connectStore({ url, slices, queries: queries as never })).toThrow('remoteQueries')
    expect(() => serveStore(store, { port: 0, authenticate: () => true, queries } as never)).toThrow('view: must be given with `queries`')
    expect(() => serveStore(store, { port: 0, authenticate: () => true, view: () => ({}), queries: { a: () => 1 } as never })).toThrow(
      'queries.a',
    )
    expect(() => query({ selcet: () => 1 } as never)).toThrow('did you mean select')
  })
})

it('a query that the page has just left makes room for the rows of the next one', async () => {
  const { open, run } = await site({ maxQueryRows: 6 })
  const page = open('ann')
  const seen: string[][] = []
  for (const limit of [3, 4, 3]) {
    const board = recorded(page.query$('board', { ...acme, limit }))
    await run()
    board.end()
    seen.push(board.all.map(shown))
  }
  expect(seen).toEqual([
    ['Loading', 'Live abc… |'],
    ['Loading', 'Live abcd… |'],
    ['Stored abc… |', 'Live abc… |'],
  ])
})

it('a change runs only the queries that show it, once for all users', async () => {
  const runs: string[] = []
  const board = query(z.string(), {
    allow: queries.count.allow,
    select: ({ work }, team) => (runs.push(team), work.issues.by('board', [team, 'open'], { limit: 2 })),
  })
  const { open, run, dispatch } = await site({ queries: { board } })
  for (const user of ['ann', 'ben']) for (const team of ['acme', 'beta']) open(user).query$('board', team).subscribe()
  await run()
  const runsAt = async (command: Command): Promise<string> => {
    runs.length = 0
    await dispatch(command)
    return runs.join()
  }
  expect(await runsAt(work.edited(['a', { title: 'shown' }]))).toBe('acme')
  expect(await runsAt(work.edited(['e', { title: 'beyond the window' }]))).toBe('')
  expect(await runsAt(work.filed({ x: issue(1, { status: 'done' }) }))).toBe('')
  expect(await runsAt(work.edited(['e', { team: 'beta' }]))).toBe('beta')
})

it('a write that no query shows reaches only the page that has dispatched it, also among pages of one user', async () => {
  const { open, run } = await site()
  const [writer, other] = [open('ann'), open('ann')]
  other.query$('board', acme).subscribe()
  await run()
  other.wire.heard = ''
  const ends = recorded(writer.dispatch(work.edited(['e', { title: 'not shown' }])))
  await run()
  expect([ends.now()._tag, other.wire.heard]).toEqual(['Reduced', ''])
})

it('`onPage` hears who comes and goes', async () => {
  const heard: string[] = []
  const { open, run } = await site({ onPage: (user) => (heard.push(`+${user.id}`), () => heard.push(`-${user.id}`)) })
  const [ann] = [open('ann'), open('ben')]
  await run()
  await ann.goOffline()
  expect(heard).toEqual(['+ann', '+ben', '-ann'])
})

describe('a server', () => {
  it('follows a query, also as a user', async () => {
    const { store, dispatch } = await site()
    const [own, his] = ['ann', 'ben'].map((id) => recorded(store.query$(queries.board, acme, { user: { id } })))
    await dispatch(work.edited(['d', { title: 'not shown' }]))
    await dispatch(work.deleted('a'), work.left(['acme', 'ben']))
    expect([own!.all.map(shown), his!.all.map(shown)]).toEqual([
      ['Live abc… |', 'Live bcd… |'],
      ['Live abc… |', 'Denied'],
    ])
  })

  it.each([null, undefined])('asks `allow` for a visitor, whose user is %s', async (user) => {
    const { cluster, run } = await site()
    const store = cluster.store('n1')
    const secret = query({ allow: (_state, _args, context) => Boolean(context.user), select: () => 42 })
    const visitor = { user: user as never }
    const answers = Promise.allSettled([store.query(secret, undefined, visitor), store.query(secret, undefined, {})])
    await run(500)
    expect(recorded(store.query$(secret, undefined, visitor)).now()).toMatchObject({ reason: 'Denied' })
    expect(await answers).toMatchObject([
      { reason: { reason: { reason: 'Denied' } } },
      { reason: { message: expect.stringContaining('the call has no option `user`') } },
    ])
  })

  it('is loading until it has a state, and answers a promise with every acknowledged command', async () => {
    const { cluster, run } = await site()
    cluster.store('n3').kill()
    const store = cluster.start('n3')
    const count = recorded(store.query$(queries.count, 'acme'))
    const answers = Promise.allSettled([store.query(queries.count, 'acme'), store.query(queries.issue, 'a', { user: { id: 'eve' } })])
    await run(1_500)
    store.kill()
    expect([count.all[0], count.now().value]).toEqual([{ _tag: 'Loading' }, 5])
    expect(await answers).toMatchObject([{ value: 5 }, { reason: { reason: { reason: 'Denied' } } }])
  })
})
