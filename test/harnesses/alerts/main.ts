/**
 * `npm run harness -- record-alerts [-- OUTAGE…]`: causes outages of real servers, and records their metrics as tests
 * of examples/service/alerts.yml. `promtool test rules test/harnesses/alerts/recorded/*.yml` runs those.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text as textIn } from 'node:stream/consumers'
import { format, resolveConfig } from 'prettier'
import {
  concatMap,
  EMPTY,
  from,
  lastValueFrom,
  mergeMap,
  NEVER,
  type SchedulerAction,
  type SchedulerLike,
  take,
  timer,
  toArray,
} from 'rxjs'
import { z } from 'zod'
import { inDirectory } from '../../../bench/processes.js'
import { defaultClock } from '../../../streams/base/time/defaultClock.js'
import { scanMachine } from '../../../streams/index.js'
import { openRaft, openStore } from '../../../streams/node.js'
import { slice } from '../../../streams/store.js'
import { freePortBase } from '../../e2e/processes.js'
import { Cluster } from './cluster.js'
import { type Outage, outages } from './outages.js'
import { type Recorded, ruleTest, scrapeEverySeconds } from './ruleTest.js'

const atOnce = 3
/** A busy machine must cause no election. */
const electionTimeoutMs = { min: 2_000, max: 4_000 }

const recording = (outage: Outage, lane: number): Promise<Recorded> =>
  inDirectory(async (directory) => {
    const cluster = new Cluster(outage, directory, await freePortBase(20, 5 + (lane % 6)))
    await cluster.begin()
    try {
      await (outage.settle?.(cluster) ?? cluster.until(outage.size, 'rxraft_has_leader', 1))
      const before = await cluster.scrape()
      await outage.cause(cluster)
      const during$ = timer(1_000, scrapeEverySeconds * 1_000).pipe(
        take(outage.scrapes ?? 3),
        concatMap(() => cluster.scrape()),
        toArray(),
      )
      return { job: outage.isApp ? 'app' : 'rxraft', ids: cluster.ids, rounds: [before, ...(await lastValueFrom(during$))] }
    } finally {
      await cluster.kill()
    }
  })

const record = async (name: string, lane: number): Promise<void> => {
  const outage = outages[name]
  if (outage === undefined) throw new Error(`there is no such outage: say one of ${Object.keys(outages).join(', ')}`)
  const file = `test/harnesses/alerts/recorded/${name}.yml`
  const test = ruleTest(await recording(outage, lane), readFileSync('examples/service/alerts.yml', 'utf8'), outage)
  writeFileSync(file, await format(test, { ...(await resolveConfig(file)), filepath: file }))
  console.log(file)
}

/** A real clock, on which a timer of an hour takes this time. */
const withShortHours = (hourMs: number): SchedulerLike & { readonly wallNow: () => number } => ({
  now: () => defaultClock.now(),
  wallNow: Date.now,
  schedule: <T>(work: (this: SchedulerAction<T>, state?: T) => void, delay?: number, state?: T) =>
    defaultClock.schedule(work, delay === 3_600_000 ? hourMs : delay, state),
})

const names = process.argv.slice(2)
if (names[0] === 'replica') {
  const [, id, peers, data = '', port] = names
  const realNow = Date.now
  Date.now = () => realNow() + Number(process.env['CLOCK_ERROR_MS'] ?? 0)
  const note = slice({
    name: 'note',
    initial: '',
    reducers: (reducer) => ({
      written: reducer(z.string(), (_, text) => text),
      decoded: reducer(z.string(), (_, text) => decodeURI(text)),
    }),
  })
  const { SINK_ERROR, HOUR_MS } = process.env
  const fail = (): Promise<never> => Promise.reject(new Error(SINK_ERROR))
  const archive = SINK_ERROR === undefined ? undefined : { sink: { put: fail, get: fail, list: fail, delete: fail } }
  const scheduler = HOUR_MS === undefined ? defaultClock : withShortHours(Number(HOUR_MS))
  const store = await openStore({ id, peers, data, archive, scheduler, maxStateBytes: 10_000, electionTimeoutMs, slices: { note } })
  if (HOUR_MS !== undefined)
    store.schedule('sync', { everyMs: 1_000 }, () => (store.getState().note === 'hang' ? NEVER : EMPTY)).subscribe()
  createServer(store.handleOperators).listen(Number(port), '127.0.0.1')
} else if (names[0] === 'scan') {
  const [, id, peers, data = '', port] = names
  const stateMachine = scanMachine((_: string, note: string) => decodeURI(note), '')
  const server = await openRaft({ id, peers, data, electionTimeoutMs, stateMachine })
  createServer((request, response) => {
    const propose = (note: string): unknown =>
      server
        .propose(note)
        .catch(String)
        .finally(() => response.end())
    server.handleOperators(request, response, () => void textIn(request).then(propose))
  }).listen(Number(port), '127.0.0.1')
} else {
  const failed = (name: string) => (error: unknown) => {
    console.error(`${name}: ${String(error)}`)
    process.exitCode = 1
  }
  const all$ = from(names.length > 0 ? names : Object.keys(outages))
  await lastValueFrom(all$.pipe(mergeMap((name, lane) => record(name, lane).catch(failed(name)), atOnce)))
}
