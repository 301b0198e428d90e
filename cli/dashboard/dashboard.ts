import { either } from 'fp-ts'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import {
  BehaviorSubject,
  debounceTime,
  exhaustMap,
  firstValueFrom,
  ignoreElements,
  interval,
  map,
  merge,
  startWith,
  Subject,
  takeUntil,
  tap,
} from 'rxjs'
import { addressText } from '../../src/raft/state/address.js'
import { listenError } from '../../streams/base/http/listenError.js'
import { isUnspecified, listenHost } from '../../streams/base/net/interfaces.js'
import { printable } from '../../streams/base/text/printable.js'
import type { Command, CommandCall } from '../command.js'
import { refusedBy } from '../commandError.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'
import { reasonOf } from '../replicas/ask.js'
import { type Cluster, clusterIn, withCluster } from '../replicas/cluster.js'
import { notesOf } from '../replicas/status.js'
import { timeWithZone } from '../view/format.js'
import { Feed } from './feed.js'
import { following } from './following.js'
import { type DashboardOptions, optionsIn } from './options.js'
import { type Knowledge, learn } from './overview.js'
import { routesOf } from './routes.js'
import { listenerOf } from './server.js'
import { type Survey, takeSurvey } from './survey.js'

const pollMs = 1_000
/** The commands are followed for this time after the last request. A tab in the background asks once a minute. */
const lingerMs = 90_000
const maxConnections = 256

/** `rxraft dashboard`: serves a page that shows the replicas, until it is interrupted. */
export const dashboard: Command = async (given) => {
  // A time limit from the environment would end the request that follows the commands.
  const { timeoutMs: _, ...settings } = given.settings
  const call = { ...given, settings }
  const options = await optionsIn(call)
  if (either.isLeft(options)) return options.left
  return withCluster(call, async (cluster) => {
    const survey = await takeSurvey(cluster, null)
    const failures = survey.members.filter((one) => one.status === null)
    const notes = failures.flatMap(notesOf)
    // Replicas that are down may come back, but a wrong secret stays wrong.
    if (failures.length === survey.members.length && ['Denied', 'OtherReplica', 'NotUnderstood'].includes(reasonOf(failures)))
      return refused(reasonOf(failures), ['No replica gives its status.', ...notes].join('\n'))
    for (const note of notes) await print(call.io.stderr, `rxraft: ${note}\n`)
    return serve(call, options.right, survey)
  })
}

/** While no replica answers, the files are read again: a local replica has a new port and secret after each start. */
const clusterNow = async (call: CommandCall, { latest, answered }: Knowledge): Promise<Cluster> => {
  const found = latest === answered ? null : await clusterIn(call).catch(() => null)
  return found?._tag === 'Right' ? found.right : latest.cluster
}

const serve = async (call: CommandCall, options: DashboardOptions, first: Survey): Promise<CliOutcome> => {
  const { io } = call
  const { host, port, archive, showsPayloads } = options
  const log = (line: string): void => void io.stderr.write(`${timeWithZone(Date.now())} ${printable(line)}\n`)
  const feed = new Feed(showsPayloads)
  const knowledge$ = new BehaviorSubject(learn(null, first))
  const visit$ = new Subject<void>()

  const polling$ = interval(pollMs).pipe(
    exhaustMap(async () => takeSurvey(await clusterNow(call, knowledge$.value), knowledge$.value.answered)),
    tap((survey) => knowledge$.next(learn(knowledge$.value, survey))),
  )
  const unvisited$ = visit$.pipe(startWith(null), debounceTime(lingerMs))
  const following$ = visit$.pipe(
    exhaustMap(() => following(feed, knowledge$.pipe(map(({ latest }) => latest))).pipe(takeUntil(unvisited$))),
  )

  const routes = routesOf({
    knowledge: () => knowledge$.value,
    feed,
    onVisit: () => visit$.next(),
    archive: archive && { ...archive, showsPayloads },
    env: io.env,
    log,
  })
  const server = Object.assign(createServer(listenerOf({ ...options, log }, routes)), { maxConnections })
  try {
    await once(server.listen(port, listenHost(host)), 'listening')
  } catch (error) {
    return refusedBy(listenError(error as Error, options))
  }
  server.on('error', ({ message }) => log(`A connection has failed: ${message}`))
  const output = call.json ? io.stderr : io.stdout
  output.write(
    `The dashboard is at ${linkTo(server.address() as AddressInfo, options)}\nEvery holder of its token sees all data. Ctrl-C ends it.\n`,
  )
  await firstValueFrom(merge(io.interrupt$, merge(polling$, following$).pipe(ignoreElements())))
  server.close().closeAllConnections()
  return done()
}

/** A browser sends a fragment to no server. A token from a file is not printed, because this output may be a log. */
const linkTo = ({ port }: AddressInfo, { host, token, isTokenRandom }: DashboardOptions): string =>
  `http://${addressText({ host: isUnspecified(host) ? '127.0.0.1' : host, port })}/${isTokenRandom ? `#token=${token}` : ''}`
