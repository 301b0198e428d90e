import { Option } from 'commander'
import {
  bufferCount,
  concat,
  exhaustMap,
  filter,
  firstValueFrom,
  forkJoin,
  interval,
  mergeMap,
  type Observable,
  range,
  share,
  Subject,
  takeUntil,
  takeWhile,
  timeout,
  toArray,
} from 'rxjs'
import { say, table, tell } from '../../../bench/report.js'
import type { Served } from '../../../bench/served.js'
import { count, tool } from '../../../bench/tool.js'
import { type ApiServer, apiServerVersion, withApiServer, withStore } from './apiServer.js'
import { list, prepare, watch, write } from './configMaps.js'
import { type History, violationsOf, type Write } from './history.js'
import { requirePrograms } from './programs.js'

/* `npm run harness -- kubernetes` */

const { kills, state } = tool(
  'kubernetes',
  'Runs a kube-apiserver on three servers, and kills their leaders. Exits with 1 if data is lost.',
)
  .option('--kills <N>', 'how often the leader is killed', count, 10)
  .addOption(new Option('--state <PLACE>', 'where the servers keep their keys').choices(['memory', 'disk']).default('memory'))
  .parse()
  .opts<{ kills: number; state: string }>()
requirePrograms('kube-apiserver')

const writers = 4
const objectEveryMs = 200
/** So many writes are acknowledged before each kill, and again while the killed server is down. */
const writesBetween = 40
const progressWithinMs = 60_000

/** Each writer creates and updates one object after another, and deletes every third one. */
const load = (api: ApiServer, stop$: Observable<unknown>): Observable<Write> => {
  // Only the ticks stop, so the writes in flight still enter the history.
  const tick$ = interval(objectEveryMs).pipe(takeUntil(stop$))
  const valuesOf = (n: number) => (n % 3 === 0 ? ['created', 'updated', null] : ['created', 'updated'])
  return range(writers).pipe(mergeMap((writer) => tick$.pipe(exhaustMap((n) => write(api, `w${writer}-${n}`, valuesOf(n))))))
}

const killLeaders = async (cluster: Served, write$: Observable<Write>): Promise<void> => {
  const progress$ = write$.pipe(
    filter(({ isAcknowledged }) => isAcknowledged),
    bufferCount(writesBetween),
    timeout(progressWithinMs),
  )
  for (let kill = 1; kill <= kills; kill++) {
    await firstValueFrom(progress$)
    const leader = await cluster.whole()
    await cluster.kill(leader)
    tell(`kill ${kill}: ${leader}`)
    await firstValueFrom(progress$)
    cluster.start(leader)
    await cluster.whole()
  }
}

/** A last object tells the watch that it has seen everything. */
const underKills = async (cluster: Served, api: ApiServer): Promise<Omit<History, 'stored'>> => {
  const stop$ = new Subject<void>()
  const write$ = concat(load(api, stop$), write(api, 'last', ['created'])).pipe(share())
  const event$ = watch(api, await prepare(api)).pipe(
    takeWhile(({ name }) => name !== 'last', true),
    timeout(progressWithinMs),
  )
  const killing = killLeaders(cluster, write$).finally(() => stop$.next())
  return firstValueFrom(forkJoin({ writes: write$.pipe(toArray()), events: event$.pipe(toArray()), killing }))
}

const history = await withStore(state, async (cluster, etcdServers): Promise<History> => {
  const { writes, events } = await withApiServer(etcdServers, (api) => underKills(cluster, api))
  // All processes are replaced, so that the objects come from the disks, and from no cache.
  const ids = [...cluster.urls.keys()]
  await Promise.all(ids.map(cluster.kill))
  ids.forEach(cluster.start)
  await cluster.whole()
  return { writes, events, stored: await withApiServer(etcdServers, list) }
})

const violations = [...violationsOf(history)]
const failed = history.writes.filter(({ isAcknowledged }) => !isAcknowledged).length
const figures = {
  'killed leaders': kills,
  'acknowledged writes': history.writes.length - failed,
  'failed writes': failed,
  'events of the watch': history.events.length,
  'objects at the end': history.stored.length,
  violations: violations.length,
}
table(`${apiServerVersion()} on rxraft --state ${state}`, figures, '')
for (const violation of violations.slice(0, 20)) say(violation)
process.exit(violations.length === 0 ? 0 : 1)
