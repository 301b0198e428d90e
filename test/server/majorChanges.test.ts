import { expect, it } from '@jest/globals'
import { distinctUntilChanged, map, type Observable, withLatestFrom } from 'rxjs'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { majorChangesOf, ServerStates } from '../../streams/server/life/majorChanges.js'
import { alone, cluster, type ClusterOptions, leading, now, seen } from './cluster.js'
import { seededRandom } from '../virtualTime.js'

/** Everything that background work reads of a state, beside the index of the step's commit. */
const concernsIn = (state$: Observable<Server>) =>
  state$.pipe(
    map((server) => {
      const { currentTerm, role, log, commitIndex, lastApplied } = server
      const lead = [currentTerm, role._tag, leaderOf(server), role._tag === 'Leader' && role.transfer?.to]
      const concerns = [lead, log.base.index, log.configuration, log.configurationAt(commitIndex), log.termAt(lastApplied) === currentTerm]
      return { concerns: JSON.stringify(concerns), commitIndex }
    }),
    distinctUntilChanged((a, b) => a.concerns === b.concerns),
  )

/** Three started servers, and the states behind each. */
const started = (options: ClusterOptions = {}) => {
  const { create, network, run, servers: unused } = cluster(options)
  const states = unused.map(() => new ServerStates())
  const servers = unused.map(({ id }, i) => create(id, {}, { state$: states[i]! }))
  for (const server of servers) server.start()
  return { servers, states, network, run }
}

it.each([1, 2, 3, 4, 5])('major changes show each change that concerns background work in its own step, seed %d', (seed) => {
  const { servers, states, network, run } = started({ seed, server: { snapshots: {} } })
  const random = seededRandom(seed)
  const oneOf = <T>(all: ReadonlyArray<T>) => all[Math.floor(random() * all.length)]!
  const ofSteps = servers.map(({ state$ }) => seen(concernsIn(state$)))
  const ofMajorChanges = states.map((state$) => seen(concernsIn(majorChangesOf(state$))))
  run(2_000)
  for (let round = 0; round < 150; round++) {
    const server = oneOf(servers)
    oneOf<() => unknown>([
      () => network.isolate(server.id),
      () => network.heal(),
      () => network.heal(),
      () => server.transferLeadership(),
      () => server.changeMembership(oneOf([{ demote: ['n3'] }, { promote: ['n3'] }])),
      () => server.snapshot(now(server.state$)!.lastApplied, Uint8Array.of(1)),
    ])()
    for (const one of servers) one.propose('x')
    run(oneOf([3, 30, 700]))
  }
  expect(ofSteps[0]!.length).toBeGreaterThan(30)
  expect(ofMajorChanges).toEqual(ofSteps)
})

it('commands make no major change, but a new subscriber gets the newest state', () => {
  const { servers, states, run } = started()
  run(2_000)
  const leader = leading(servers)
  const state$ = states[servers.indexOf(leader)]!
  const indexes = seen(majorChangesOf(state$), ({ lastApplied }) => lastApplied)
  leader.propose('x')
  run(500)
  expect([indexes, now(majorChangesOf(state$))?.lastApplied, state$.current?.lastApplied]).toEqual([[1], 2, 2])
  leader.kill()
  expect([indexes, state$.current]).toEqual([[1, '|'], null])
})

it('role$ and state$ emit in the order of their subscriptions', () => {
  const { server, lead } = alone()
  const tag$ = server.state$.pipe(map(({ role }) => role._tag))
  const areEqual = (a: string, b: string) => a === b
  const agreements = [seen(tag$.pipe(withLatestFrom(server.role$, areEqual))), seen(server.role$.pipe(withLatestFrom(tag$, areEqual)))]
  lead()
  expect(new Set(agreements.flat())).toEqual(new Set([true]))
})
