import { describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { isDeepStrictEqual } from 'node:util'
import { checkedStep } from '../../src/raft/invariants.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Inspection } from '../../streams/loop/run.js'
import { plainSteps } from '../../streams/loop/throughImmer.js'
import { hasDraft, thawedIn } from '../raft/thawed.js'
import { alone, cluster, now, type Options } from '../server/cluster.js'

const move = fc.record({
  does: fc.constantFrom(
    'propose',
    'propose',
    'read',
    'transfer',
    'isolate',
    'heal',
    'snapshot',
    'behind',
    'look',
    'states',
    'steps',
    'leave',
  ),
  at: fc.nat(2),
  thenMs: fc.constantFrom(0, 3, 30, 700),
})
type Move = typeof move extends fc.Arbitrary<infer T> ? T : never

/** All that users see of a cluster, while they come and go. `onState` gets each state at the moment it is emitted. */
const watched = (seed: number, moves: ReadonlyArray<Move>, options: Partial<Options>, onState: (state: Server) => void) => {
  const { servers, network, run } = cluster({
    seed,
    storage: { writeMs: 2 },
    server: { ...options, snapshots: {}, forwardProposals: true },
    wiring: { warn: () => undefined }, // The state machine has no state, so it reads no snapshot.
  })
  const states: Server[] = []
  const steps: Omit<Inspection, 'before' | 'after'>[] = []
  const watchers: { unsubscribe(): void }[] = []
  const see = (state: Server): void => {
    onState(state)
    states.push(state)
  }
  const seeStep = ({ before, after, ...step }: Inspection): void => {
    see(before)
    see(after)
    steps.push(step)
  }
  // This subscriber also sees the steps between those of users, and does not count as a user.
  let drafts = 0
  for (const server of servers) plainSteps(server.inspect$).subscribe((step) => (drafts += Number(hasDraft(step))))
  /** The others replace entries that this server lacks, so that it must install a snapshot. */
  const leaveBehind = ({ id }: { readonly id: string }): void => {
    network.isolate(id)
    for (const server of servers) server.propose('x')
    run(1_500)
    for (const server of servers) server.snapshot(now(server.state$)!.lastApplied, Uint8Array.of(1))
    run(30)
    network.heal()
  }
  for (const server of servers) server.start()
  run(1_000)
  for (const { does, at, thenMs } of moves) {
    const server = servers[at]!
    if (does === 'propose') server.propose('x')
    if (does === 'read') server.readIndex()
    if (does === 'transfer') server.transferLeadership()
    if (does === 'isolate') network.isolate(server.id)
    if (does === 'heal') network.heal()
    if (does === 'snapshot') server.snapshot(now(server.state$)!.lastApplied, Uint8Array.of(1))
    if (does === 'behind') leaveBehind(server)
    if (does === 'look') see(now(server.state$)!)
    if (does === 'states') watchers.push(server.state$.subscribe(see))
    if (does === 'steps') watchers.push(server.inspect$.subscribe(seeStep))
    if (does === 'leave') watchers.shift()?.unsubscribe()
    run(thenMs)
  }
  return { states, steps, drafts }
}

/** For each state and each of its parts: the place at which the identical value was first seen. */
const identities = (states: ReadonlyArray<Server>): ReadonlyArray<number> => {
  const first = new Map<unknown, number>()
  return states
    .flatMap((state): unknown[] => [state, ...Object.values<unknown>({ ...state })])
    .map((part, i) => first.get(part) ?? (first.set(part, i), i))
}

describe('the states of a server without the option `step`', () => {
  it('are frozen, hold no draft, and are those of checkedStep, with the same effects and the same identical parts, whenever a user looks', async () => {
    let compared = 0
    await fc.assert(
      fc.property(fc.nat(), fc.array(move, { minLength: 10, maxLength: 25 }), (seed, moves) => {
        const thawed: string[] = []
        const ours = watched(seed, moves, {}, (state) => thawed.push(...thawedIn(state, 'state')))
        const copied = watched(seed, moves, { step: checkedStep }, () => undefined)
        expect(thawed).toEqual([])
        expect(ours.drafts).toBe(0)
        expect(isDeepStrictEqual(ours, copied)).toBe(true)
        expect(identities(ours.states).join()).toBe(identities(copied.states).join())
        compared += ours.states.length
      }),
      { numRuns: 40 },
    )
    expect(compared).toBeGreaterThan(2_000)
  })

  it('are frozen from the first one on', () => {
    const { server, lead } = alone()
    const thawed: string[] = []
    server.state$.subscribe((state) => thawed.push(...thawedIn(state, 'state')))
    lead()
    expect(thawed).toEqual([])
  })

  it('cost nothing while no user gets them: role$ and configuration$ freeze nothing', () => {
    const { server, lead } = alone()
    server.role$.subscribe()
    lead()
    const configuration = now(server.configuration$)
    expect(Object.isFrozen(configuration)).toBe(false)
    expect(now(server.state$)!.log.configuration).toBe(configuration)
    expect(Object.isFrozen(configuration)).toBe(true)
  })

  it('are made by immer only while state$ or inspect$ has a subscriber', () => {
    const { server, lead, run } = alone()
    lead()
    const usesImmer = (): boolean => {
      const drafting = jest.spyOn(Proxy, 'revocable')
      server.propose('x')
      run(10)
      const drafts = drafting.mock.calls.length
      drafting.mockRestore()
      return drafts > 0
    }
    expect(usesImmer()).toBe(false)
    const states = server.state$.subscribe()
    expect(usesImmer()).toBe(true)
    const steps = server.inspect$.subscribe()
    states.unsubscribe()
    expect(usesImmer()).toBe(true)
    steps.unsubscribe()
    now(server.state$)
    expect(usesImmer()).toBe(false)
  })

  it('freeze no object of the options', () => {
    const electionTimeoutMs = { min: 150, max: 300 }
    const leases = { maxClockDrift: 0.01 }
    const { servers, run } = cluster({ server: { electionTimeoutMs, leases } })
    for (const server of servers) server.state$.subscribe()
    for (const server of servers) server.start()
    run(1_000)
    expect([electionTimeoutMs, leases].map(Object.isFrozen)).toEqual([false, false])
  })
})

it('a given step gets every event, also while the states have subscribers', () => {
  const step = jest.fn(checkedStep)
  const { servers, run } = cluster({ server: { step } })
  let steps = 0
  for (const server of servers) server.inspect$.subscribe(() => steps++)
  for (const server of servers) server.start()
  run(1_000)
  expect(steps).toBeGreaterThan(0)
  expect(step).toHaveBeenCalledTimes(steps)
})
