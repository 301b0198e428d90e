import { describe, expect, it, jest } from '@jest/globals'
import * as t from 'io-ts'
import { Agent, request } from 'node:http'
import { concatMap, EMPTY, filter, firstValueFrom, from, map, mergeMap, type Observable, of, Subscription, timer, toArray } from 'rxjs'
import {
  applied,
  compaction,
  createClient,
  createKvServer,
  createRaft,
  defaultSettings,
  electionTimer,
  fresh,
  heartbeat,
  json,
  kv,
  leaderAmong,
  logFrom,
  logIndex,
  memoryNetwork,
  memoryStorage,
  memoryTransport,
  nodeId,
  type Proposal,
  proposals,
  raft,
  restart,
  term,
  utf8,
  VirtualScheduler,
  votersOnly,
} from 'rxraft'
import type { ShardedServer } from 'rxraft/kv'
import type { HttpUsers, UserChange } from 'rxraft/node'
import { applied as appliedNow, groupCommit } from 'rxraft/sinks'
import {
  type ConnectedStore,
  createStore,
  type Holder,
  type OfflineStorage,
  type PageStatus,
  type Recipe,
  reducer,
  type ReducerContext,
  slice,
  type StateChange,
  type Store,
  type Tick,
} from 'rxraft/store'
import type { ServeStoreOptions } from 'rxraft/ws'
import { listen } from '../api/rest/httpCluster.js'
import { counter, storeCluster } from '../store/cluster.js'
import { surprisesIn } from '../harnesses/formerPrograms/differences.js'

/* Programs as they were written for a release, with its names, entries and shapes. They are never changed. */

describe('programs for f6864a5', () => {
  it('a client of the store, all from the root entry', async () => {
    const cluster = ['n1', 'n2', 'n3']
    const network = memoryNetwork()
    const servers = cluster.map((id) =>
      createKvServer({ id, network: network.join(id), storage: memoryStorage(cluster), maxHandedOver: 100 }),
    )
    for (const server of servers) server.start()
    const client = createClient({ transport: memoryTransport(servers), endpoints: cluster })
    const { revision } = await client.put('greeting', 'hello')
    expect(await client.get('greeting')).toMatchObject({ key: 'greeting', modRevision: revision })
    expect(kv.emptyStore().revision).toBe(1)
    client.close()
    for (const server of servers) server.close()
  })

  it('servers composed of the operators, which call each other', () => {
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler })
    const cluster = ['n1', 'n2', 'n3'].map(nodeId)
    const first = { index: logIndex(0), term: term(0), configuration: votersOnly(cluster) }
    const settled: string[] = []
    const tapped: string[] = []
    const serve = (id: (typeof cluster)[number], place: number) => {
      const clients = proposals<string>({ scheduler, maxProposals: 100, maxCommandBytes: 100 })
      const snapshotting = compaction({ scheduler, maxEveryBytes: 1_000 })
      const server = restart(id, defaultSettings, fresh(logFrom(first)))
      const running: Subscription = raft(server, {
        scheduler,
        network: network.join(id),
        storage: { write: () => of(), maxWaitingSends: 100 },
        maxEffectsPerTurn: 100,
        rejected: ({ reason }) => expect(reason).toBe(''),
        sinks: [
          electionTimer({ timeoutMs: { min: 300, max: 600 }, random: () => place / 3, scheduler }),
          heartbeat({ heartbeatMs: 100, scheduler }),
          clients.sink,
          snapshotting.sink,
          applied<string, string>({
            stateMachine: (apply$) => apply$.pipe(map(({ index, command }) => ({ index, result: `${command}!` }))),
            decode: utf8.decode,
            scheduler,
            maxAppliesPerTurn: 100,
            settle: (index, T, result) => {
              settled.push(`${id} ${index} ${result}`)
              clients.settle(index, T, result)
            },
            tap: (index, _term, command) => tapped.push(`${id} ${index} ${command}`),
          }),
        ],
      }).subscribe(({ before, after }) => {
        clients.watch(before, after)
        snapshotting.watch(after)
      })
      return { clients, running }
    }
    const servers = cluster.map(serve)
    scheduler.runUntil(2_000)
    const told: unknown[] = []
    const leader = servers.find(({ clients }) => clients.leader() === 'n1')!
    const proposal: Proposal<string> = servers[0]!.clients.propose(utf8.encode('hello'))
    proposal.subscribe((event) => told.push(event))
    scheduler.runUntil(3_000)
    expect(leader).toBe(servers[0])
    expect(told).toMatchObject([{ _tag: 'Appended' }, { _tag: 'Committed' }, { _tag: 'Applied', index: 2, result: 'hello!' }])
    expect([tapped.length, settled.length]).toEqual([3, 3])
    for (const { running } of servers) running.unsubscribe()
  })

  it('its client opens a session at new servers, and so does the client of bc0cd008', async () => {
    const living = new Subscription()
    try {
      const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
      server.start()
      living.add(() => server.kill())
      const { url } = await listen({ server, port: 0 }, living)
      await firstValueFrom(server.store$.pipe(filter(({ historyId }) => historyId !== null)))
      const agent = new Agent({ keepAlive: true, maxSockets: 1 })
      living.add(() => agent.destroy())
      const ask = (headers = {}): Promise<string> =>
        new Promise((resolve, reject) => {
          const asked = request(`${url}/v1/batch`, { method: 'POST', agent, headers }, (response) => {
            const pieces: Buffer[] = []
            response.on('data', (piece: Buffer) => pieces.push(piece)).on('end', () => resolve(Buffer.concat(pieces).toString('hex')))
          })
          asked.on('error', reject).end(Uint8Array.of(1, 2, 0, 9)) // one request of two bytes: anonymous, Register
        })
      // One answer, which is done: Registered, the revision and the session. Then a history, for those that read it.
      const [short, long] = [/^010008.{4}$/, /^010008.{4}01.{16}$/].map((form) => expect.stringMatching(form))
      expect([await ask(), await ask(), await ask(), await ask({ 'rxraft-client': '2' })]).toEqual([short, long, short, long])
    } finally {
      living.unsubscribe()
    }
  })
})

describe('programs for bc0cd008', () => {
  it('an application with a state machine, snapshots and a check', async () => {
    const server = createRaft({
      id: 'n1',
      network: memoryNetwork().join('n1'),
      storage: memoryStorage(['n1']),
      codec: json<{ hello: string }>(),
      maxApplying: 10,
      snapshots: { everyEntries: 2, take: (index) => timer(0).pipe(map(() => ({ index, data: Uint8Array.of(1) }))) },
    })
    const applied$ = firstValueFrom(server.applyFrom(1))
    server.start()
    await firstValueFrom(leaderAmong([server]))
    await server.propose({ hello: 'world' }).result()
    expect(await applied$).toMatchObject({ command: { hello: 'world' } })
    server.close()
  })

  it('operators with streams', async () => {
    const machine = appliedNow<string, string>({
      stateMachine: null,
      decode: utf8.decode,
      scheduler: new VirtualScheduler(),
      maxAppliesPerTurn: 1,
    })
    expect(machine.givenIndex()).toBe(0)
    expect(await firstValueFrom(of().pipe(groupCommit({ write: () => of(), maxWaitingSends: 1 }), toArray()))).toEqual([])
  })
})

describe('programs for 131b461f', () => {
  const add: Recipe<number, number> = (sum, n) => sum + n
  const counter = slice({ name: 'counter', initial: 0, reducers: { added: reducer(t.number, add) } })
  const commands = [counter.added(1), counter.added(2)]

  /* oxlint-disable typescript/unbound-method -- these methods use no `this` */
  it('methods as callbacks, which get an index too', async () => {
    const store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { counter } })
    store.start()
    await Promise.all(commands.map(store.dispatch).map((dispatched) => dispatched.result()))
    await firstValueFrom(from(commands).pipe(mergeMap(store.dispatch), toArray()))
    expect(store.getState()).toEqual({ counter: 6 })
    store.close()
    const compiles = (page: ConnectedStore<unknown>, server: ShardedServer, users: HttpUsers, changes: UserChange[]) => [
      commands.map(page.dispatch),
      from(['a']).pipe(concatMap(server.divide)),
      [['n4'].map(server.join), ['n1'].map(server.drain), ['n1'].map(server.leave), [{ group: 1, to: 'n4' }].map(server.move)],
      changes.map(users.change),
    ]
    expect(compiles).toBeDefined()
  })
  /* oxlint-enable typescript/unbound-method */

  it('a test that calls its own recipe', () => {
    expect(add(1, 2, { version: 1 })).toBe(3)
  })
})

describe('programs for 8c9c6284', () => {
  it('a recipe that reads its user', () => {
    const named: Recipe<string | null, void> = (_name, _payload, { user }) => (user === null ? null : user.toUpperCase())
    expect(named(null, undefined, { version: 1, user: 'ann' })).toBe('ANN')
  })
})

describe('tests for 8c9c6284, which make a context by hand', () => {
  it('of a reducer', () => {
    const context: ReducerContext = { version: 1, user: 'ann' }
    const signed: Recipe<string, string> = (_draft, text, { user }: ReducerContext) => `${text}, ${String(user)}`
    const plain: (draft: string, text: string, context: ReducerContext) => unknown = signed
    expect([signed('', 'Yours', context), plain('', 'Love', context)]).toEqual(['Yours, ann', 'Love, ann'])
  })

  it('of a reducer, through `call` and `Parameters`', () => {
    const signed: Recipe<string, string> = (_draft, text, { user }) => `${text}, ${String(user)}`
    const given: Parameters<typeof signed> = ['', 'Yours', { version: 1, user: 'ann' }]
    expect([signed(...given), signed.call(undefined, '', 'Love', { version: 1, user: 'ben' })]).toEqual(['Yours, ann', 'Love, ben'])
  })

  it('of a job, with the types that a store gives its work', () => {
    const holder = { token: 7, signal: new AbortController().signal }
    const tick: Parameters<Parameters<Store<unknown>['schedule']>[2]>[0] = { ...holder, at: 1, isRepeat: false }
    const tokens: number[] = []
    const jobs: Pick<Store<unknown>, 'singleton' | 'schedule'> = {
      singleton: (_name, work) => (work(holder), EMPTY),
      schedule: (_name, _options, work) => (work(tick), EMPTY),
    }
    jobs.singleton('a', ({ token }) => void tokens.push(token))
    jobs.schedule('b', { everyMs: 1 }, ({ token, at }) => void tokens.push(token + at))
    expect(tokens).toEqual([7, 8])
  })

  it('of a view', () => {
    type State = { readonly owners: ReadonlyArray<string> }
    const options: ServeStoreOptions<State, string, string> = {
      view: ({ owners }, user) => ({ owners: owners.filter((owner) => owner === user.id) }),
    }
    const plain: (state: State, user: { id: string }) => unknown = options.view!
    expect(options.view?.({ owners: ['ann', 'ben'] }, { id: 'ann' })).toEqual({ owners: ['ann'] })
    expect(plain({ owners: ['ann'] }, { id: 'ben' })).toEqual({ owners: [] })
  })

  it('of a job', async () => {
    const holder: Holder = { token: 7, signal: new AbortController().signal }
    const work = ({ token, at }: Tick) => Promise.resolve(token + at)
    const _jobs = (store: Store<unknown>) => [
      store.schedule('a', { everyMs: 1 }, work),
      store.singleton('b', ({ token }: Holder) => of(token)),
    ]
    expect(await work({ ...holder, at: 1, isRepeat: false })).toBe(8)
  })

  it('of a page', () => {
    const loading: PageStatus = { phase: 'Loading', user: null, pending: 0, isSaved: true }
    const statusOf = (page?: ConnectedStore<unknown>): PageStatus => page?.status.getState() ?? loading
    expect(statusOf().phase).toBe('Loading')
  })
})

describe('programs for d0dd6440', () => {
  it('a recipe, work and a page, which read the fields that came with it', () => {
    const later: Recipe<number, number> = (_draft, ms, { now }) => now + ms
    const typed: Recipe<number, number> = (_draft, ms, { now }: Required<ReducerContext>) => now + ms
    // @ts-expect-error -- the body of a recipe knows the fields of its context
    const _misspelt: Recipe<number, number> = (_draft, _ms, { time }) => time as number
    const _versions = (store: Store<unknown>): Observable<number> => store.singleton('a', ({ version }) => of(version))
    const _ticks = (store: Store<unknown>) => store.schedule('b', { everyMs: 1 }, ({ version }: Required<Tick>) => of(version + 1))
    const _status = (page: ConnectedStore<unknown>): Required<PageStatus> => page.status.getState()
    expect([later, typed].map((recipe) => recipe(0, 1, { version: 1, user: null, now: 2 }))).toEqual([3, 3])
  })
})

const runningCluster = () => {
  const cluster = storeCluster({ counter })
  cluster.startAll()
  cluster.run(2_000)
  return { ...cluster, follower: cluster.followers()[0]! }
}

describe('programs for dd28607e', () => {
  it.each(['real', 'fake'])('a test with %s timers awaits `close()` in virtual time, while calls are pending', async (timers) => {
    const { follower, network, run } = runningCluster()
    network.isolate(follower.id)
    const dispatched = follower.dispatch(counter.added(1))
    follower.raft.readIndex()
    run(10)
    if (timers === 'fake') jest.useFakeTimers()
    await follower[Symbol.asyncDispose]().finally(() => jest.useRealTimers())
    expect(await firstValueFrom(dispatched)).toEqual({ _tag: 'Stopped' })
  })

  it('a change that is made by hand, and a wrapped storage', () => {
    const place = { position: '1', index: 1, state: 0 }
    const change: StateChange<number> = {
      ...place,
      _tag: 'Command',
      command: counter.added(1),
      user: null,
      outcome: 'Reduced',
      patches: [],
    }
    const _wrap = (inner: OfflineStorage): OfflineStorage => ({
      user: inner.user,
      erase: () => inner.erase(),
      visit: (page) => inner.visit(page),
    })
    expect(change.state).toBe(0)
  })

  it('a reducer with a key of its own that is near a later option', () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const options = { since: 1, interval: 5 }
    slice({ name: 'clock', initial: 0, reducers: { ticked: reducer(t.void, (count: number) => count + 1, options) } })
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/clock.ticked .* did you mean internal/)]])
    warn.mockRestore()
  })
})

describe('programs for 1ff1c22b', () => {
  it('a test closes a store, and moves the virtual time between its awaits until the command has ended', async () => {
    const { follower, run } = runningCluster()
    const dispatched = follower.dispatch(counter.added(1))
    follower.close()
    for (let ms = 0; ms < 200; ms++) await new Promise((resolve) => setImmediate(resolve)).then(() => run(1))
    expect(await firstValueFrom(dispatched)).toMatchObject({ _tag: 'Reduced' })
  })

  it('functions that read the fields that came with it', () => {
    /* oxlint-disable typescript/no-unsafe-return -- these fields are `any` in the types that programs name */
    const timeOf = (change: StateChange<number>): number | null => (change._tag === 'Command' ? change.now : null)
    const _erased = (offline: OfflineStorage): Observable<void> => offline.erased$
    /* oxlint-enable typescript/no-unsafe-return */
    expect(timeOf({ _tag: 'State', position: '1', index: 1, state: 0 })).toBeNull()
  })
})

it('the check of former programs accepts a failure only if it is listed, and a listed one only if it fails', () => {
  const verdicts = Object.entries({ passes: null, breaks: 'why', corrected: 'why', outdated: null }).map(([name, failure]) => ({
    name,
    failure,
  }))
  const surprises = surprisesIn(verdicts, { corrected: 'It lost data.', outdated: 'It lost data.' })
  expect(surprises.map((text) => text.split('\n')[0])).toEqual(['breaks', 'outdated'])
})
