import { afterEach, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { directorySink, openStore } from '../../../../streams/node.js'
import { stall$ } from '../../../../streams/replica/recorder/eventLoop.js'
import { processText } from '../../../../streams/replica/recorder/processMetrics.js'
import { connectStore, query, remoteQueries, slice, table } from '../../../../streams/store.js'
import { serveStore, type StoreListening } from '../../../../streams/ws.js'
import { start } from '../../../cli/replicas/site.js'
import { brokenLine, shopWith, sumIn } from '../monitor/monitored.js'

/* What an operator sees of one real replica. Its stalls are the scenario, so they are not ignored. */

const block = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
const shop = shopWith(block)
const queries = { size: query({ select: () => 1 }), broken: query({ select: (): unknown => JSON.parse('') }) }

/** The socket of a page that claims the origin for each of its commands. */
class ClaimingSocket extends WebSocket {
  override send(text: string): void {
    super.send(text.replaceAll('"type":', '"origin":"operator","type":'))
  }
}

let lifetime = new Subscription()
afterEach(() => lifetime.unsubscribe())

const open = async () => {
  const root = mkdtempSync(join(tmpdir(), 'rxraft-on-call-'))
  const [data, place] = [join(root, 'n1'), join(root, 'archive')]
  const archive = { sink: directorySink(place, { reserveBytes: 0 }) }
  const store = await openStore({ id: 'n1', peers: 'local', data, archive, log: null, slices: { shop } })
  lifetime = new Subscription(() => store.kill())
  const served$ = serveStore(store, {
    authenticate: () => true,
    port: 0,
    view: () => ({}),
    queries,
    mayDispatch: ({ payload }) => payload !== 'forbidden',
    onTrouble: () => undefined,
  })
  const { port } = await new Promise<StoreListening>((resolve) => lifetime.add(served$.subscribe(resolve)))
  const page = connectStore({
    url: `ws://127.0.0.1:${port}`,
    slices: { shop },
    queries: remoteQueries<typeof queries>(),
    webSocket: ClaimingSocket,
  })
  lifetime.add(() => void page.close())
  lifetime.add(() => rmSync(root, { recursive: true, force: true, maxRetries: 10 }))
  await store.dispatch(shop.shipped('first')).result()
  const logged = (text: string) => firstValueFrom(store.event$.pipe(filter(({ message }) => message.includes(text))))
  return { root, data, place, port, store, page, logged }
}

it('follow and the archive show the origin of an operator, which a page cannot claim', async () => {
  const { data, place, store, page } = await open()
  const follow = start({}, `follow --limit 2 --data ${data}`)
  await follow.following()
  await page.dispatch(shop.ordered('a')).result()
  await start({}, `dispatch shop/ordered "b" --as ann --data ${data}`).ended
  expect((await follow.ended).out).toMatch(/\t–\t"a"\n.*\tann\t"b"\t–\torigin=operator\n$/)
  await lastValueFrom(store.close())
  const log = async (flags: string) => (await start({}, `archive log ${place} --since 1h ${flags}`).ended).out
  expect(await log('--type shop/ordered')).toMatch(/\t–\t"a"\n.*\tann\t"b"\torigin=operator\n/s)
  expect(await log('--user ann --json')).toContain('"user":"ann","origin":"operator"')
})

it('the queries of pages and of the server share the names of the code, and a page invents none', async () => {
  const { store, page } = await open()
  for (const name of ['size', 'broken', 'invented']) await page.query(name as 'size').catch(() => undefined)
  await store.query(queries.size)
  const text = await store.metrics()
  expect(
    ['"size",outcome="ok"', '"broken",outcome="threw"', '"broken",outcome="ok"'].map((labels) =>
      sumIn(text, `queries_total{query=${labels}}`),
    ),
  ).toEqual([2, 1, 0])
  expect(sumIn(text, 'query_seconds_count{query="(view)"}')).toBeGreaterThan(0)
  expect(text).not.toContain('invented')
})

it('the log and the incident name a reducer at the first run that blocks', async () => {
  const { root, data, store, logged } = await open()
  const blamed = firstValueFrom(stall$.pipe(filter(({ culprit }) => culprit === 'the reducer shop/slow')))
  await Promise.all([store.dispatch(shop.slow(2_000)).result(), blamed, logged('The reducer shop/slow has blocked')])
  await store.dispatch(shop.ordered('a')).result()
  await lastValueFrom(store.close())
  expect((await start({}, `incident ${data} --out ${join(root, 'steps.ndjson')}`).ended).out).toMatch(
    /n1 stood still.*the reducer shop\/slow/,
  )
})

it('the incident names a reducer that throws once, with its place and without its message', async () => {
  const { root, data, store } = await open()
  for (let orders = 0; orders < 37; orders++) await expect(store.dispatch(shop.broken('secret')).result()).rejects.toThrow('secret')
  await lastValueFrom(store.close())
  const { out } = await start({}, `incident ${data} --out ${join(root, 'steps.ndjson')}`).ended
  expect(out.match(new RegExp(`n1: ${brokenLine}`, 'g'))).toHaveLength(1)
  expect(out).not.toContain('secret')
})

it('the log names a job that blocks after an await', async () => {
  const { store, logged } = await open()
  store.singleton('export', () => Promise.resolve(1_000).then(block)).subscribe()
  expect(await logged('The job export was running while the event loop stood still')).toMatchObject({ level: 'info' })
})

it('the Grafana dashboard for stores uses only metrics that a store has', async () => {
  const { store } = await open()
  store.due('ship', { rows: (state) => state.shop, at: 'at', work: ({ id }) => shop.shipped(id) }).subscribe()
  const text = (await store.metrics()) + processText()
  const names = readFileSync('examples/service/grafana-store.json', 'utf8').match(/\b(rxraft|process|nodejs)_\w+/g)!
  expect(names.filter((name) => !text.includes(`# TYPE ${name.replace(/_(bucket|sum|count)$/, '')} `))).toEqual([])
})

it('counts each refused command of a page, and logs its reducer and reason once, without any text of the page', async () => {
  const { store, port } = await open()
  const former = slice({
    name: 'shop',
    initial: table(),
    reducers: (reducer) => ({ ordered: reducer(z.any(), () => undefined), secret: reducer(() => undefined) }),
  })
  const page = connectStore({ url: `ws://127.0.0.1:${port}`, slices: { shop: former }, webSocket: WebSocket })
  lifetime.add(() => void page.close())
  const lines: string[] = []
  store.event$.subscribe(({ message }) => lines.push(message))
  const commands = [former.ordered({ secret: 1 }), former.ordered('fine'), former.ordered(2), former.secret(), former.ordered('forbidden')]
  await Promise.allSettled(commands.map((command) => page.dispatch(command).result()))
  expect((await store.metrics()).match(/(?<=^rxraft_store_command_refusals_total).*/gm)).toEqual([
    '{type="shop/ordered",reason="invalidPayload"} 2',
    '{type="unknown",reason="unknownReducer"} 1',
    '{type="shop/ordered",reason="denied"} 1',
  ])
  expect(lines.join().match(/reducer \S+, reason \w+/g)).toHaveLength(3)
  expect(lines.join()).not.toMatch(/secret|forbidden/)
})
