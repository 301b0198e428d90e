import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { isDraft, produce } from 'immer'
import { frozen, immerStep } from '../../src/raft/immerStep.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { ClusterByHand } from '../../streams/testing/cluster.js'
import { simulate } from '../../streams/testing/simulate.js'
import { bothSteps } from './bothSteps.js'
import { mend, play, settings, shortSchedule } from './schedule.js'
import { appendEntries, ascii, follower, leader, received } from './servers.js'
import { thawedIn } from './thawed.js'

const histories = 2_000

describe('the rules through immer', () => {
  it(`have the same results as on a copy: ${histories} histories, each event by both`, async () => {
    const { step, counts } = bothSteps()
    await fc.assert(
      fc.property(fc.constantFrom(1, 3, 3, 5), settings, shortSchedule, (size, given, moves) => {
        const cluster = new ClusterByHand({ size, settings: given, step })
        play(cluster, moves)
        mend(cluster)
      }),
      { numRuns: histories },
    )
    expect(counts.steps).toBeGreaterThan(40 * histories)
    expect(counts.unchanged).toBeGreaterThan(histories)
  })

  it.each([
    { seed: 1, groups: 1 },
    { seed: 3, groups: 1 },
    { seed: 4, groups: 2 },
  ])('have the same results in the simulator, and leave its history as it is: seed $seed', ({ seed, groups }) => {
    const { step, counts } = bothSteps()
    const options = { forMs: 15_000, groups }
    const { hash, steps, violation } = simulate(seed, { ...options, step })
    expect(violation).toBeNull()
    expect(hash).toBe(simulate(seed, options).hash)
    expect(counts.steps).toBeGreaterThan((groups - 0.5) * steps) // `steps` counts only the first group.
  })

  it('run inside of produce', () => {
    let isInRecipe = false
    const event: RaftEvent = {
      get _tag() {
        // Only the outermost `produce` freezes its result.
        isInRecipe ||= !Object.isFrozen(produce({ n: 0 }, (draft) => void draft.n++))
        return 'Flush' as const
      },
    }
    immerStep(leader(), event, 0)
    expect(isInRecipe).toBe(true)
  })

  it('leave the parts of a state draftable for the recipes of a program', () => {
    const { server } = immerStep(leader(), { _tag: 'Proposed', request: 1, commands: [ascii('x')] }, 0)
    produce(server, ({ role, counters, snapshots, writeProgress }) => {
      expect([role, counters, snapshots, writeProgress].map(isDraft)).toEqual([true, true, true, true])
    })
  })

  it('give a state in which nothing can be changed: roles, progress and the log neither', () => {
    const led = immerStep(frozen(leader()), { _tag: 'Proposed', request: 1, commands: [ascii('x')] }, 0).server
    const flushed = immerStep(led, { _tag: 'Flush' }, 0).server
    for (const server of [led, flushed, immerStep(frozen(follower({ T: 1 })), received(appendEntries({ term: 1 })), 0).server])
      expect(thawedIn(server, 'server')).toEqual([])
    expect(() => Object.assign(flushed.role, { followers: [] })).toThrow(TypeError)
  })

  it('return the same server if nothing changes', () => {
    const server = leader()
    const stale: RaftEvent = { _tag: 'HeartbeatDue', generation: 99 }
    expect(immerStep(server, stale, 0)).toEqual({ server, effects: [] })
    expect(immerStep(server, stale, 0).server).toBe(server)
  })
})
