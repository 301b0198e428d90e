import { describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import { isDeepStrictEqual } from 'node:util'
import { checkedStep } from '../../src/raft/invariants.js'
import { frozen, immerStep } from '../../src/raft/immerStep.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { printStep } from '../../src/raft/print.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Step } from '../../src/raft/step.js'
import { ClusterByHand } from '../../streams/testing/cluster.js'
import { mend, play, settings, shortSchedule } from './schedule.js'
import { appendEntries, ascii, follower, leader, received } from './servers.js'
import { thawedIn } from './thawed.js'

/** A log by its contents: two logs may hold the same entries in different chunks. */
const plain = (field: keyof Server, server: Server): unknown => (field === 'log' ? [server.log.base, ...server.log] : server[field])

/**
 * The differences between the results of one event, in words; empty if they are equal. Both drafts are finished here.
 */
const differences = (before: Server, copied: Step, drafted: Step): ReadonlyArray<string> => {
  const found: string[] = []
  if (!isDeepStrictEqual(drafted.effects, copied.effects)) found.push('the effects differ')
  if ((drafted.server === before) !== (copied.server === before)) found.push('only one state is the identical one')
  if (drafted.server === copied.server) return found
  for (const field of Object.keys(before) as ReadonlyArray<keyof Server>) {
    const [a, b] = [drafted.server[field], copied.server[field]]
    if ((a === before[field]) !== (b === before[field])) found.push(`only one ${field} is the identical one`)
    if (a !== b && !isDeepStrictEqual(plain(field, drafted.server), plain(field, copied.server))) found.push(`${field} differs`)
  }
  return found
}

const histories = 2_000

describe('the rules through immer', () => {
  it(`have the same results as on a copy: ${histories} histories, each event by both`, () => {
    let steps = 0
    let unchanged = 0
    const both = (server: Server, event: RaftEvent, at: number): Step => {
      const copied = checkedStep(server, event, at)
      const drafted = immerStep(server, event, at)
      const differ = differences(server, copied, drafted)
      if (differ.length > 0) throw new Error(`${differ.join(', ')}\n${printStep(event, copied)}\n${printStep(event, drafted)}`)
      if (drafted.server === server) unchanged++
      // Each continues from the other's states. Those of immer are frozen.
      return steps++ % 2 === 0 ? drafted : copied
    }
    fc.assert(
      fc.property(fc.constantFrom(1, 3, 3, 5), settings, shortSchedule, (size, given, moves) => {
        const cluster = new ClusterByHand({ size, settings: given, step: both })
        play(cluster, moves)
        mend(cluster)
      }),
      { numRuns: histories },
    )
    expect(steps).toBeGreaterThan(40 * histories)
    expect(unchanged).toBeGreaterThan(histories)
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
