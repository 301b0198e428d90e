import { describe, it } from '@jest/globals'
import { BehaviorSubject, defer, filter, ignoreElements, map, merge, NEVER, type Observable, of, Subject, tap } from 'rxjs'
import { noCluster } from '../src/raft/autopilot/clusterRecord.js'
import { reasonAmong } from '../src/raft/conditions.js'
import { conditionsOf } from '../src/raft/autopilot/diagnosis.js'
import { initialState } from '../src/raft/autopilot/start.js'
import type { Sample } from '../src/raft/autopilot/state.js'
import type { Status } from '../src/raft/autopilot/status.js'
import { changesOf } from '../streams/base/rx/hotInternals.js'
import { Events } from '../streams/replica/autopilot/events.js'
import { autopilotLoop, type Drivers } from '../streams/replica/autopilot/loop.js'
import type { MarbleHelpers } from '../streams/testing.js'
import { marblesWith } from './marblesWith.js'
import { addressOf, directoryOf, emptyStatus, founding, servers, settings, statusWithData } from '../test/raft/autopilot/samples.js'
import { n1, n2, n3, n4 } from '../test/raft/servers.js'

const marbles = marblesWith(it)

interface Given {
  readonly server: keyof typeof servers
  /** The statuses with which others ask. */
  readonly probed$?: Observable<Status>
  /** The answers to each probe, write, read and repair. Default: none comes. */
  readonly answers?: Readonly<Record<string, Observable<Status>>>
  readonly disk$?: Observable<unknown>
  readonly read$?: Observable<string>
  readonly repair$?: Observable<string>
  /** The network without a cluster, and that of the cluster. */
  readonly networks?: readonly [Observable<unknown>, Observable<unknown>]
  /** How the loop ends. Default: it runs until the test ends it. */
  readonly end?: readonly [marbles: string, error: unknown]
}

/** Runs the autopilot of n1 for so long. */
const autopilot = ({ scheduler, expectObservable }: MarbleHelpers, forMs: number, given: Given) => {
  const { server, probed$ = NEVER, answers = {}, disk$ = NEVER, read$ = NEVER, repair$ = NEVER, networks = [NEVER, NEVER], end } = given
  const sample = (): Sample => ({ now: scheduler.now(), server: servers[server](scheduler.now()), address: addressOf(n1), run: undefined })
  const record = server === 'empty' ? noCluster : { founding, expelled: [] }
  const state$ = new BehaviorSubject(initialState({ settings, record, startedWithMembers: false }, sample()))
  const events = new Events(scheduler)
  const call$ = new Subject<string>()
  const called = <A>(name: string, answer$: Observable<A>): Observable<A> => (call$.next(name), answer$)
  const tagged = map((_tag: string) => ({ _tag }))
  const drivers: Drivers = {
    raft: {
      leader$: of(null),
      configuration$: NEVER,
      readIndex: () => called('read', read$.pipe(tagged)),
      changeMembership: () => ({ progress$: called('repair', repair$.pipe(tagged)) }) as never,
    },
    port: {
      address: () => addressOf(n1),
      probe: ({ host }) => called(host, answers[host] ?? NEVER),
      network: (clusterId, _, answer) => () =>
        merge(networks[clusterId === founding.clusterId ? 1 : 0], probed$.pipe(tap(answer))).pipe(ignoreElements()),
    },
    record: { write: () => disk$ },
    permitted$: NEVER,
    events,
    scheduler,
    sample,
  }
  expectObservable(autopilotLoop(state$, drivers, NEVER), `^ ${forMs}ms !`).toBe(end?.[0] ?? '', {}, end?.[1])
  return {
    phase$: state$.pipe(changesOf(({ phase }) => phase._tag[0])),
    ready$: state$.pipe(changesOf((state) => (reasonAmong(conditionsOf(state)) === null ? 'y' : 'n'))),
    step$: state$.pipe(
      changesOf(({ now }) => now),
      map(() => 'x'),
    ),
    report$: events.event$.pipe(map(({ _tag }) => _tag[0])),
    calls: (name: string) =>
      call$.pipe(
        filter((one) => one === name),
        map(() => 'x'),
      ),
  }
}

describe('an empty replica (E: Empty, S: Switching)', () => {
  marbles('joins a replica with data, and has no network until that is on its disk', (helpers) => {
    const { hot, cold, expectObservable, expectSubscriptions } = helpers
    const probed = ' --d 99ms ---------'
    const disk = '   --- 99ms ^---!'
    const phase = '  E-- 99ms S---E----'
    const without = '^-- 99ms !'
    const within = ' --- 99ms ----^----!'
    const [disk$, ...networks] = [cold('----|'), cold('-'), cold('-')] as const
    const { phase$ } = autopilot(helpers, 110, { server: 'empty', probed$: hot(probed, { d: statusWithData(n2) }), disk$, networks })
    expectObservable(phase$).toBe(phase)
    expectSubscriptions(disk$.subscriptions).toBe(disk)
    expectSubscriptions(networks[0].subscriptions).toBe(without)
    expectSubscriptions(networks[1].subscriptions).toBe(within)
  })

  marbles('does not join the faster of two clusters', (helpers) => {
    const statuses = { a: statusWithData(n2), b: statusWithData(n3, { founding: { clusterId: 'other', founders: [] } }) }
    const answers = { n2: helpers.cold('-a', statuses), n3: helpers.cold('50ms b', statuses) }
    helpers.expectObservable(autopilot(helpers, 1_000, { server: 'empty', answers }).phase$).toBe('E')
  })

  marbles('listens for 1.5 seconds before it bootstraps, although all founders are empty', (helpers) => {
    const answers = { n2: of(emptyStatus(n2)), n3: of(emptyStatus(n3)) }
    const { phase$, report$ } = autopilot(helpers, 3_000, { server: 'empty', answers, disk$: helpers.cold('--|') })
    helpers.expectObservable(phase$).toBe(' E 1499ms S-E')
    helpers.expectObservable(report$).toBe('- 1499ms F') // Founding
  })

  marbles('waits while a founder is silent, and says so after two seconds', (helpers) => {
    const { phase$, report$ } = autopilot(helpers, 9_000, { server: 'empty' })
    helpers.expectObservable(phase$).toBe('E')
    helpers.expectObservable(report$).toBe('2s W') // Waiting
  })

  marbles('probes each address every 200 ms, but never twice at a time', (helpers) => {
    const { cold, expectObservable } = helpers
    const refusedAfter = (ms: number) => cold<Status>(`${ms}ms #`, {}, new Error('refused'))
    const { calls } = autopilot(helpers, 700, { server: 'empty', answers: { n2: refusedAfter(1), n3: refusedAfter(330) } })
    expectObservable(calls('n2')).toBe('x 199ms x 199ms x 199ms x')
    expectObservable(calls('n3')).toBe('x 329ms x 329ms x')
  })

  marbles('stops its server if the disk fails', (helpers) => {
    const probed$ = helpers.hot('--d', { d: statusWithData(n2) })
    autopilot(helpers, 200, { server: 'empty', probed$, disk$: helpers.cold('--#', {}, 'EIO'), end: ['--- 99ms --#', 'EIO'] })
  })
})

describe('a follower', () => {
  const answers = { n2: of(statusWithData(n2, { failureTolerance: 1 })), n3: of(statusWithData(n3)) }

  marbles('at rest wakes only for its read, and probes its leader every two seconds', (helpers) => {
    const { step$, calls } = autopilot(helpers, 2_100, { server: 'following', answers, read$: of('Read') })
    helpers.expectObservable(step$).toBe('        x 499ms x 499ms x 499ms x 499ms x')
    helpers.expectObservable(calls('read')).toBe('x 499ms x 499ms x 499ms x 499ms x')
    helpers.expectObservable(calls('n2')).toBe('  x 1999ms                        x')
    helpers.expectObservable(calls('n3')).toBe('  x')
  })

  marbles('does not take a second process with the name of its leader for the leader', (helpers) => {
    const probed$ = helpers.hot('-t', { t: statusWithData(n4, { id: n2 }) })
    const { calls } = autopilot(helpers, 4_100, { server: 'following', answers, probed$ })
    helpers.expectObservable(calls('n2')).toBe('x 1999ms x 1999ms x')
  })

  marbles('is ready from a prompt read until one has waited for more than two seconds', (helpers) => {
    const read$ = helpers.hot('           ---r', { r: 'Read' })
    const { ready$ } = autopilot(helpers, 4_000, { server: 'following', answers, read$ })
    helpers.expectObservable(ready$).toBe('n--y 2996ms n')
  })

  marbles('tries a refused read again after 100 ms', (helpers) => {
    const { calls } = autopilot(helpers, 250, { server: 'following', read$: of('NotLeader') })
    helpers.expectObservable(calls('read')).toBe('x 99ms x 99ms x')
  })

  marbles('stops when a leader (l) says that it was removed, and not when a follower (f) does', (helpers) => {
    const expelled = [directoryOf(n1).incarnation]
    const statuses = { f: statusWithData(n3, { expelled }), l: statusWithData(n2, { expelled, failureTolerance: 0 }) }
    const message = 'An operator has removed n1 from the cluster. To let it join again, start it with an empty data directory.'
    const probed = '--f--l'
    const end = '   -----#'
    autopilot(helpers, 9, { server: 'leaderless', probed$: helpers.hot(probed, statuses), end: [end, { _tag: 'NetworkFailed', message }] })
  })
})

describe('a leader', () => {
  marbles('adds a replica as soon as it asks, tries again after a refusal, and reports the commit', (helpers) => {
    const { hot, expectObservable } = helpers
    const asks = '   --a-a-a'
    const repairs = '--x----- 100ms x'
    const ends = '   --------|'
    const reports = '-------- 100ms ---A' // Added
    const attempts = [hot(ends), helpers.cold('---c', { c: 'Committed' })]
    const repair$ = defer(() => attempts.shift()!)
    const { calls, report$ } = autopilot(helpers, 150, { server: 'leading', probed$: hot(asks, { a: statusWithData(n4) }), repair$ })
    expectObservable(calls('repair')).toBe(repairs)
    expectObservable(report$).toBe(reports)
  })
})
