import { AsyncLocalStorage } from 'node:async_hooks'
import { describe, expect, it } from '@jest/globals'
import { filter, finalize, Observable, tap } from 'rxjs'
import { z } from 'zod'
import { outsideRequests, presentContext } from '../../streams/base/asyncContext.js'
import { scanMachine } from '../../streams/index.js'
import { answer, query } from '../../streams/store.js'
import { record, virtualCluster } from '../products/kv/server/cluster.js'
import { scanCluster } from '../scan/cluster.js'
import { site } from '../products/store/query/site.js'
import { issue, queries, type State, work } from '../products/store/query/work.js'
import { watchUnhandled } from './unhandled.js'

const unhandled = watchUnhandled()
const tenant = new AsyncLocalStorage<string>()

interface Scene {
  /** Each begins a call or names a stream. */
  readonly streams: Record<string, () => Observable<unknown>>
  /** Changes the state, and ends the servers. */
  readonly play: () => unknown
}

const ranks = query(z.unknown(), {
  allow: () => true,
  select: ({ work: { issues } }: State, args) => ({
    args,
    ranks: [...issues.values()].map(({ rank }) => ({ rank })),
    rows: issues.by('board', ['acme']),
  }),
})

const scenes: Record<string, () => Scene | Promise<Scene>> = {
  scan: () => {
    const { deploy, servers, send, run } = scanCluster()
    deploy({
      stateMachine: scanMachine((draft: { list: unknown[] }, item: object) => answer({ at: [draft.list.push(item)] }), { list: [] }),
    })
    const server = servers[0]!
    return {
      streams: {
        propose: () => server.propose({ n: [1] }),
        keyed: () => server.propose({ n: [1] }, { idempotencyKey: 'a' } as never),
        abortable: () => server.propose({ n: [1] }, { signal: new AbortController().signal }),
        readValue: () => server.readValue(),
        readIndex: () => server.readIndex(),
        value$: () => server.value$,
        apply$: () => server.apply$,
        outcomes: () => (server as unknown as { outcomes(): Observable<unknown> }).outcomes(),
        role$: () => server.role$,
        stopped$: () => server.stopped$,
      },
      play: () => {
        send(0, [{ n: [2] }])
        server.kill()
        run(100)
      },
    }
  },
  'store and page': async () => {
    const { store, open, run, dispatch } = await site({ queries: { ...queries, ranks } })
    const page = open('ann')
    await run()
    return {
      streams: {
        dispatch: () => store.dispatch(work.deleted('b')),
        read$: () => store.read$(({ work: { secrets } }) => secrets),
        state$: () => store.state$,
        patches$: () => store.patches$,
        history$: () => store.history$,
        changes: () => store.changes({ fromNow: true }),
        query$: () => store.query$(ranks, { of: ['acme'] }),
        'page.dispatch': () => page.dispatch(work.deleted('c')),
        'page.optimistic$': () => page.optimistic$,
        'page.query$': () => page.query$('ranks', { of: ['acme'] }),
      },
      play: async () => {
        await run()
        await dispatch(work.filed({ f: issue(60) }), work.hidden({ a: 'b' }))
        page.close()
        store.kill()
        await run(20)
      },
    }
  },
  'key/value service': () => {
    const { client: connect, leader, run } = virtualCluster()
    run(2_000)
    const client = connect()
    const range = { _tag: 'Get', key: new Uint8Array([97]) } as never
    return {
      streams: {
        execute: () => client.execute(range),
        submit: () => leader().submit({ caller: { _tag: 'Anonymous' }, command: range } as never),
      },
      play: () => run(500),
    }
  },
}

/** What a second reader of each stream gets, and how that ends, while the first reader does something. */
const besides = async (name: string, first: (stream$: Observable<unknown>) => Observable<unknown>) => {
  const { streams, play } = await scenes[name]!()
  const seconds = Object.entries(streams).map(([member, open]) => {
    first(open()).subscribe({ error: () => undefined })
    const tenants = new Set<unknown>()
    return [member, { tenants, seen: record(open().pipe(tap(() => tenants.add(tenant.getStore())))) }] as const
  })
  await play()
  const withoutIds = (key: string, part: unknown) => (['session', 'position', 'history', 'next'].includes(key) ? undefined : part)
  return Object.fromEntries(
    seconds.map(([member, { tenants, seen }]) => [
      member,
      { ...seen, stop: null, tenants, values: JSON.stringify(seen.values, withoutIds) },
    ]),
  )
}

const mistake = (): never => {
  throw new Error('a mistake')
}

/** Changes all that can be changed. Bytes cannot be frozen, and the manual forbids a write into them. */
const spoil = (value: unknown): void => {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
  Object.values(value).forEach(spoil)
  Reflect.set(value, Array.isArray(value) ? value.length : 'spoilt', true)
}

/** Leaves out the values that are replayed, so that the mistake happens in a loop of the server. */
const unlessReplayed = (stream$: Observable<unknown>) =>
  new Observable((subscriber) => {
    let isSubscribed = false
    stream$.pipe(filter(() => isSubscribed)).subscribe(subscriber)
    isSubscribed = true
  })

const harms: Record<string, (stream$: Observable<unknown>) => Observable<unknown>> = {
  'has a finalize that throws': finalize(mistake),
  'has an operator and a finalize that throw': (stream$) => stream$.pipe(unlessReplayed, tap(mistake), finalize(mistake)),
  'calls enterWith': tap(() => tenant.enterWith('ann')),
}

describe.each(Object.keys(scenes))('a caller of a %s notices nothing', (name) => {
  it.each(Object.entries(harms))('of one that %s', async (_, harm) => {
    const [alone, harmed] = [await besides(name, (stream$) => stream$), await besides(name, harm)]
    await unhandled()
    expect(harmed).toEqual(alone)
    expect(Object.keys(alone).filter((member) => alone[member]!.values === '[]')).toEqual([])
  })

  it('of one that changes its values', async () => {
    const spoilt = Object.entries(await besides(name, tap(spoil))).filter(([, { values }]) => /spoilt|,true\]/.test(values))
    expect(spoilt.map(([member]) => member)).toEqual([])
  })
})

it('a reader of `changes` cannot change those of another, also if nothing else reads the store', async () => {
  const { store, run, dispatch } = await site()
  store.changes({ fromNow: true }).subscribe(spoil)
  const other = record(store.changes({ fromNow: true }))
  await run()
  await dispatch(work.filed({ f: issue(60) }))
  expect(JSON.stringify(other.values)).toContain('"rank":60')
  expect(JSON.stringify(other.values)).not.toMatch(/spoilt|,true]/)
})

it('a caller that changes the arguments of its query changes no result of another', async () => {
  const { store, dispatch } = await site()
  const args = { of: 'acme' }
  record(store.query$(ranks, args))
  const other = record(store.query$(ranks, { of: 'acme' }))
  args.of = 'changed'
  await dispatch(work.deleted('a'))
  expect(other.values.at(-1)).toMatchObject({ value: { args: { of: 'acme' } } })
})

it('enterWith marks no later work in a context that is kept', () => {
  const contexts = [outsideRequests, tenant.run('job', presentContext)]
  for (const context of contexts) context(() => tenant.enterWith('ann'))
  expect(contexts.map((context) => context(() => tenant.getStore()))).toEqual([undefined, 'job'])
})
