import { describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import { isDeepStrictEqual } from 'node:util'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../../streams/raft/loop/run.js'
import { thawedIn } from '../thawed.js'
import { alone, cluster, now, type Options } from '../server/cluster.js'

const move = fc.record({
  does: fc.constantFrom('propose', 'propose', 'read', 'transfer', 'isolate', 'heal', 'snapshot', 'look', 'states', 'steps', 'leave'),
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
    if (does === 'look') see(now(server.state$)!)
    if (does === 'states') watchers.push(server.state$.subscribe(see))
    if (does === 'steps') watchers.push(server.inspect$.subscribe(seeStep))
    if (does === 'leave') watchers.shift()?.unsubscribe()
    run(thenMs)
  }
  return { states, steps }
}

/** For each state and each of its parts: the place at which the identical value was first seen. */
const identities = (states: ReadonlyArray<Server>): ReadonlyArray<number> => {
  const first = new Map<unknown, number>()
  return states
    .flatMap((state): unknown[] => [state, ...Object.values<unknown>({ ...state })])
    .map((part, i) => first.get(part) ?? (first.set(part, i), i))
}

describe('the states of a server without the option `step`', () => {
  it('are frozen, and are those of checkedStep, with the same effects and the same identical parts, whenever a user looks', () => {
    let compared = 0
    fc.assert(
      fc.property(fc.nat(), fc.array(move, { minLength: 10, maxLength: 25 }), (seed, moves) => {
        const thawed: string[] = []
        const ours = watched(seed, moves, {}, (state) => thawed.push(...thawedIn(state, 'state')))
        const copied = watched(seed, moves, { step: checkedStep }, () => undefined)
        expect(thawed).toEqual([])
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
})
