import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { InvariantViolation } from '../../../src/raft/error.js'
import { step } from '../../../src/raft/step.js'
import { Checks } from '../../../streams/testing/checkers/checker.js'
import { allChecks } from '../../../streams/testing/checkers/all.js'
import { ClusterByHand } from '../../../streams/testing/cluster.js'
import { play, schedule } from '../../raft/schedule.js'

type StepFunction = typeof step

/**
 * The verdicts of both on a schedule: the properties of properties.ts, which check everything after every move, and the
 * checks, which look only at changes. The first violation ends it.
 */
const judged = (moves: Parameters<typeof play>[1], broken: (real: StepFunction) => StepFunction) => {
  const checks = new Checks(allChecks)
  let fast: string | null = null
  const seen: StepFunction = (server, event, at) => {
    const stepped = broken(step)(server, event, at)
    fast ??= checks.see({ at, event, before: server, after: stepped.server, effects: stepped.effects })?.name ?? null
    return stepped
  }
  let slow: string | null = null
  try {
    play(new ClusterByHand({ size: 3, step: seen }), moves)
  } catch (error) {
    if (!(error instanceof InvariantViolation)) throw error
    slow = error.invariant
  }
  return { fast, slow }
}

describe('the checks and their slow twin', () => {
  it('find nothing in a correct cluster', async () => {
    await fc.assert(
      fc.property(schedule, (moves) => {
        expect(judged(moves, (real) => real)).toEqual({ fast: null, slow: null })
      }),
      { numRuns: 40 },
    )
  })

  const mistakes: Readonly<Record<string, (real: StepFunction) => StepFunction>> = {
    // Every candidate gets a vote, whether it is on disk or not.
    'votes twice': (real) => (server, event, at) =>
      real(
        event._tag === 'Received' && event.message._tag === 'RequestVote' && event.message.term === server.currentTerm
          ? { ...server, votedFor: null }
          : server,
        event,
        at,
      ),
    // §5.4.1 is forgotten: every log counts as up to date.
    'votes for every candidate': (real) => (server, event, at) =>
      real(
        server,
        event._tag === 'Received' && event.message._tag === 'RequestVote'
          ? { ...event, message: { ...event.message, lastLogTerm: server.log.lastTerm, lastLogIndex: server.log.lastIndex } }
          : event,
        at,
      ),
  }

  it.each(Object.keys(mistakes))('both detect one that %s', async (mistake) => {
    const found = { fast: 0, slow: 0 }
    for (const moves of await fc.sample(schedule, { numRuns: 120, seed: 7 })) {
      const { fast, slow } = judged(moves, mistakes[mistake]!)
      if (fast !== null) found.fast++
      if (slow !== null) found.slow++
    }
    expect(found.fast).toBeGreaterThan(0)
    expect(found.slow).toBeGreaterThan(0)
  })
})
