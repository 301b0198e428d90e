import { describe, expect, it } from '@jest/globals'
import { checkedStep } from '../../../src/raft/invariants.js'
import { step } from '../../../src/raft/step.js'
import { countsOlderTerms, forgetsItsVote, truncatesAlways } from './mistakes.js'
import type { Behaviour } from '../../../cli/lab/behaviour.js'
import { ours } from '../../../cli/lab/load.js'
import { raftBehaviour, raftBehaviours } from '../../../cli/lab/raft/behaviours.js'
import type { Lab } from '../../../cli/lab/raft/lab.js'
import { runVirtually } from '../../../cli/lab/run.js'
import type { Script } from '../../../cli/lab/script.js'
import { make, type MakeRaft } from '../../../streams/lab.js'
import { aLateRequestTruncatesNothing, aVoteOutlivesACrash, olderTermsAreNotCounted } from './traps.js'

const trap = (title: string, servers: number, script: (lab: Lab) => Script): Behaviour =>
  raftBehaviour('3C', '§5.4')(title, title, servers, script, null)

/** Why the Raft of the package fails, with a mistake in its rules; null if it passes. */
const failureOf = async (behaviour: Behaviour, seed: number, rules: typeof step = checkedStep): Promise<string | null> => {
  const mistaken: MakeRaft<number | string> = (peers, me, persister, applyCh, options) =>
    make(peers, me, persister, applyCh, { ...options, step: rules })
  return (await runVirtually(behaviour, { ...ours, make: mistaken }, { seed })).failure
}

const traps = [
  {
    test: trap('an entry of an older term is not committed by counting (§5.4.2)', 5, olderTermsAreNotCounted),
    mistake: countsOlderTerms,
    // Servers that have applied one of them ignore a leader with the other.
    found: /failed to reach agreement on 3 servers/,
  },
  {
    test: trap('a vote outlives a crash (Figure 2)', 3, aVoteOutlivesACrash),
    mistake: forgetsItsVote,
    found: /voted a second time in term 5/,
  },
  {
    test: trap('a late AppendEntries truncates nothing (Figure 2)', 3, aLateRequestTruncatesNothing),
    mistake: truncatesAlways,
    found: /a late request with fewer entries truncated the log/,
  },
]

const from = Number(process.env['SEED'] ?? 1)
const seeds = Array.from({ length: 20 }, (_, i) => from + i)

describe('three mistakes that can pass the 28 behaviours', () => {
  it.each(traps)('$test.title', async ({ test }) => {
    expect(await Promise.all(seeds.map((seed) => failureOf(test, seed)))).toEqual(seeds.map(() => null))
  })

  it.each(traps)('is found when it is put back: $test.title', async ({ test, mistake, found }) => {
    for (const seed of seeds) expect(await failureOf(test, seed, mistake)).toMatch(found)
  })

  it('two of them pass the behaviours of the lab, so they have tests of their own', async () => {
    const lab = raftBehaviours.filter(({ name }) => ['Persist1', 'Persist2', 'Rejoin', 'Figure8'].includes(name))
    for (const { mistake } of traps.slice(0, 2))
      expect(await Promise.all(lab.map((test) => failureOf(test, 1, mistake)))).toEqual(lab.map(() => null))
  })

  it('a cluster that exchanges messages forever ends its test', async () => {
    const [test] = raftBehaviours.filter(({ name }) => name === 'BasicAgree')
    /** A leader answers every reply with a heartbeat. */
    const restless: typeof step = (before, event, at) => {
      const { server, effects } = step(before, event, at)
      if (server.role._tag !== 'Leader' || event._tag !== 'Received' || !('re' in event.message)) return { server, effects }
      const beat = step(server, { _tag: 'HeartbeatDue', generation: server.counters.heartbeat }, at)
      return { server: beat.server, effects: [...effects, ...beat.effects] }
    }
    expect(await failureOf(test!, 1, restless)).toMatch(/^time stands still at \d+ ms/)
  }, 120_000)
})
