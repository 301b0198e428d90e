import { AsyncLocalStorage } from 'node:async_hooks'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { finalize, firstValueFrom, from, lastValueFrom, map, noop, type Observable, range, take, tap, timer } from 'rxjs'
import { createRaft, leaderAmong, memoryNetwork, memoryStorage, type Network, scanMachine, type Storage, utf8 } from 'rxraft'
import { createStore, slice, table } from 'rxraft/store'
import { presentContext, within } from '../../streams/base/asyncContext.js'
import { realClock } from '../../streams/base/time/clock.js'

const tenant = new AsyncLocalStorage<string>()
const ids = ['n1', 'n2', 'n3']
const timing = { heartbeatMs: 20, electionTimeoutMs: { min: 200, max: 400 } }

const started: Array<{ kill(): void }> = []
const start = <S extends { start(): void; kill(): void }>(server: S): S => {
  started.push(server)
  tenant.run('starter', () => server.start())
  return server
}
afterEach(() => started.splice(0).forEach((server) => server.kill()))

/** Collects the tenants that callbacks see. */
const witness = () => {
  const tenants = new Set<string | undefined>()
  return { look: (): void => void tenants.add(tenant.getStore()), tenants: () => [...tenants] }
}

/** A pool of connections calls back in the context of the request that has opened the connection. */
const fromPool = <T>(source$: Observable<T>): Observable<T> => source$.pipe(within(tenant.run('pool', presentContext)))

it('the clock leaves the context of its caller, also if it was first imported inside a request', async () => {
  await jest.isolateModulesAsync(async () => {
    const clock = await tenant.run('importer', () => import('../../streams/base/time/clock.js'))
    const tenantAfter = (ms: number) => firstValueFrom(timer(ms, clock.realClock).pipe(map(() => tenant.getStore())))
    expect(clock.realClock).not.toBe(realClock)
    expect([await tenant.run('a', tenantAfter, 0), await tenant.run('b', tenantAfter, 1)]).toEqual([undefined, undefined])
  })
})

it('within() can end a synchronous source, and runs its teardown in the context', () => {
  const { look, tenants } = witness()
  range(0, Infinity)
    .pipe(finalize(look), within(tenant.run('own', presentContext)), take(2))
    .subscribe(look)
  expect(tenants()).toEqual(['own'])
})

describe('no callback has a context', () => {
  it('of a scan, whoever calls, aborts, hands over or stops', async () => {
    const { look, tenants } = witness()
    const network = memoryNetwork()
    const stateMachine = scanMachine((sum: number, n: number) => (look(), sum + n), 0)
    const servers = ids.map((id) => createRaft({ id, network: network.join(id), storage: memoryStorage(ids), stateMachine, ...timing }))
    const watch = (stream$: Observable<unknown>) => lastValueFrom(stream$.pipe(tap({ next: look, complete: look })), { defaultValue: 0 })
    for (const { state$, value$, stopped$ } of servers) for (const stream$ of [state$, value$, stopped$]) void watch(stream$)
    const leader = await firstValueFrom(leaderAmong(servers.map(start)))

    await Promise.all(['a', 'b'].map((own) => tenant.run(own, () => Promise.all([watch(leader.propose(1)), watch(leader.readValue())]))))
    const controller = new AbortController()
    void watch(leader.propose(1, { signal: controller.signal }))
    tenant.run('aborter', () => controller.abort())
    await tenant.run('operator', () => lastValueFrom(leader.transferLeadership()))
    tenant.run('killer', () => leader.kill())
    await tenant.run('closer', () => Promise.all(servers.map((server) => lastValueFrom(server.close()))))
    expect(tenants()).toEqual([undefined])
  })

  it('of a server whose network, storage and state machine call back from a pool', async () => {
    const { look, tenants } = witness()
    const network = memoryNetwork()
    const networkOf =
      (id: string): Network =>
      (message$, user) =>
        fromPool(from(network.join(id)(message$, user)))
    const pooled = (storage: Storage): Storage => ({
      open: () => fromPool(from(storage.open())).pipe(map((open) => ({ ...open, write: (batch) => fromPool(from(open.write(batch))) }))),
    })
    const servers = ids.map((id) =>
      createRaft({
        id,
        network: networkOf(id),
        storage: pooled(memoryStorage(ids, { writeMs: 1, scheduler: realClock })),
        codec: utf8,
        stateMachine: (apply$) => fromPool(apply$.pipe(map(({ index }) => ({ index, result: null })))),
        ...timing,
      }),
    )
    for (const { state$ } of servers) state$.subscribe(look)
    const leader = await firstValueFrom(leaderAmong(servers.map(start)))
    await lastValueFrom(leader.propose('a').pipe(tap(look)))
    expect(tenants()).toEqual([undefined])
  })
})

describe('in a store', () => {
  const alarms = slice({
    name: 'alarms',
    initial: table<{ at: number }>().index('at'),
    reducers: (reducer) => ({ set: reducer((draft) => draft.set('tea', { at: 1 })) }),
  })
  const alone = () =>
    createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { alarms }, onTrouble: noop })

  it('a subscriber does not see the context of a dispatch, and an await keeps its own', async () => {
    const { look, tenants } = witness()
    const store = alone()
    store.state$.subscribe(look)
    store.optimistic$.subscribe(look)
    start(store)
    const request = async () => {
      await store.dispatch(alarms.set()).result()
      await store.read(look)
      return tenant.getStore()
    }
    expect(await Promise.all([tenant.run('a', request), tenant.run('b', request)])).toEqual(['a', 'b'])
    expect(tenants()).toEqual([undefined])
  })

  it('each job and the work of a leader keep the context of its subscription', async () => {
    const store = start(alone())
    tenant.run('request', () => store.dispatch(alarms.set()))
    const jobs: Record<string, (work: () => Promise<void>) => Observable<unknown>> = {
      whileLeading: (work) => store.whileLeading(work),
      singleton: (work) => store.singleton('singleton', work),
      schedule: (work) => store.schedule('schedule', { everyMs: 10 }, work),
      due: (work) => store.due('due', { rows: (state) => state.alarms, at: 'at', work }),
    }
    const tenantsOf = async (name: string) => {
      const { look, tenants } = witness()
      const work = async () => {
        look()
        await firstValueFrom(timer(1))
        look()
      }
      await tenant.run(name, () => firstValueFrom(jobs[name]!(work).pipe(tap(look))))
      return tenants()
    }
    expect(await Promise.all(Object.keys(jobs).map(tenantsOf))).toEqual(Object.keys(jobs).map((name) => [name]))
  })
})
