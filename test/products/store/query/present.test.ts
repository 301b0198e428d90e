import { describe, expect, it, jest } from '@jest/globals'
import { z } from 'zod'
import { ids, storeCluster } from '../cluster.js'
import { recorded, site } from './site.js'
import { issue, queries, query, slices, work } from './work.js'

describe('the clock', () => {
  it('ends a right and moves a list without a write, at a page and at a server', async () => {
    let runs = 0
    const timed = {
      link: query(z.number(), { allow: (_, end, { now }) => now < end, select: () => ++runs }),
      overdue: query({
        allow: () => true,
        select: ({ work }, _, { now }) => work.issues.range('board', { from: ['acme', 'open'], to: ['acme', 'open', now] }),
      }),
    }
    const { open, run, dispatch, store, cluster } = await site({ queries: timed })
    const end = cluster.scheduler.now() + 1_500
    await dispatch(work.filed({ x: issue(end) }))
    const page = open('ann')
    const links = [recorded(page.query$('link', end)), recorded(store.query$(timed.link, end, { user: { id: 'ann' } }))]
    const overdue = recorded(page.query$('overdue'))
    await run(3_500)
    page.dispatch(work.filed({ y: issue(1) }))
    expect(links.map(({ all }) => all.map(({ _tag }) => _tag).join())).toEqual(['Loading,Live,Refused', 'Live,Refused'])
    expect([overdue.all.map(({ value }) => value?.size), runs]).toEqual([[undefined, 5, 6, 7], 2])
  })

  it('of a replica that is a day behind opens no expired link, and admits no expired login', async () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const link = query(z.number(), { allow: (_, end, { now }) => now < end, select: () => 'secret' })
    const authenticate = (id: string | null) => ({ id, expiresAt: id === 'ann' ? 60_000 : 1_000 }) as never
    const { open, run, store, clockErrors } = await site({ queries: { link }, authenticate })
    clockErrors.set('n1', -86_400_000)
    await run(2_000)
    const [ann, ben] = ['ann', 'ben'].map((id) => open(id, { url: 'ws://n1' }))
    const atServer$ = store.query$(link, 1_000, { user: { id: 'ann' } })
    const results = [ann!.query$('link', 60_000), ann!.query$('link', 1_000), atServer$, ben!.query$('link', 60_000)].map(recorded)
    await run(500)
    warn.mockRestore()
    expect(results.map((result) => result.now()._tag)).toEqual(['Live', 'Refused', 'Refused', 'Loading'])
  })

  it.each(['a new subscriber', 'a later change'])('that nothing tracks is read again for %s', async (what) => {
    let time = 0
    const link = query({ allow: () => time < 1, select: ({ work }) => work.issues.size })
    const { open, run, dispatch } = await site({ queries: { link } })
    const first = recorded(open('ann').query$('link'))
    await run(what === 'a later change' ? 1_200 : 100)
    time = 1
    const result = what === 'a later change' ? first : recorded(open('ben').query$('link'))
    await dispatch(work.deleted('a'))
    expect([result.now()._tag, result.all.some(({ value }) => value === 4)]).toEqual(['Refused', false])
  })
})

describe('a replica that is cut off', () => {
  const cutOff = async () => {
    const served = await site()
    const { cluster, open, run } = served
    const page = open('ann')
    page.query$('count', 'acme').subscribe()
    await run()
    cluster.network.isolate('n1')
    cluster.store('n2').dispatch(work.left(['acme', 'ben']))
    cluster.store('n2').dispatch(work.deleted('e'))
    await run(2_000)
    const heal = async (): Promise<void> => {
      await run()
      cluster.network.heal()
      await run(1_500)
    }
    return { ...served, page, heal }
  }

  it('gives a new page no right of its past', async () => {
    const { open, run, heal } = await cutOff()
    const result = recorded(open('ben').query$('issue', 'a'))
    await run(1_500)
    await heal()
    expect(result.all.map(({ _tag }) => _tag)).toEqual(['Loading', 'Refused'])
  })

  it('answers a linearizable query when it has caught up', async () => {
    const { page, heal } = await cutOff()
    const answers = Promise.all([page.query('count', 'acme'), page.query('count', 'acme', { linearizable: true })])
    await heal()
    expect(await answers).toEqual([5, 4])
  })
})

it('a replica that replays its log has no live result before it has caught up', async () => {
  const { cluster, dispatch, run } = await site()
  await dispatch(work.left(['acme', 'ben']), work.deleted('e'))
  cluster.store('n3').kill()
  const store = cluster.start('n3')
  const count = recorded(store.query$(queries.count, 'acme'))
  const his = recorded(store.query$(queries.issue, 'a', { user: { id: 'ben' } }))
  await run(1_500)
  expect(count.all).toEqual([{ _tag: 'Loading' }, { _tag: 'Live', value: 4 }])
  expect(his.all.map(({ _tag }) => _tag)).toEqual(['Loading', 'Refused'])
})

describe('the first query of a server that has made no request', () => {
  const size = query({ allow: () => true, select: ({ work }) => work.issues.size })
  const running = () => {
    const cluster = storeCluster(slices)
    cluster.startAll()
    cluster.run(1_000)
    cluster.followers()[0]!.dispatch(work.filed({ a: issue(1) }))
    cluster.run(1_000)
    return { ...cluster, ask: (id: string) => recorded(cluster.store(id).query$(size, undefined, { user: { id: 'ann' } })).now() }
  }

  it('has a value at once', () => {
    expect(ids.map(running().ask)).toEqual(ids.map(() => ({ _tag: 'Live', value: 1 })))
  })

  it('has none if the messages of the leader come after a pause, because they may have waited that long', () => {
    const { leader, followers, crash, start, network, run, ask } = running()
    const { id } = followers()[1]!
    crash(id)
    const store = start(id)
    run(300)
    network.slow(leader().id, id, { min: 20_000, max: 20_000 })
    run(1_000)
    leader().dispatch(work.filed({ b: issue(2) }))
    run(19_300)
    expect([store.getState().work.issues.size, ask(id)._tag]).toEqual([1, 'Loading'])
  })

  it('has none if the server has heard a leader only for a moment since its start', () => {
    const { followers, crash, start, network, run, ask } = running()
    const { id } = followers()[1]!
    crash(id)
    const store = start(id)
    run(300)
    network.isolate(id)
    run(2_000)
    expect([store.getState().work.issues.size, ask(id)._tag]).toEqual([1, 'Loading'])
  })
})
