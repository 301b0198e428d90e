import type { Effect } from '../../../../src/raft/effect.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../../../streams/server/createRaft.js'
import { defaultTuning } from '../../../../streams/server/options/options.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { findings, type Scenario, spread } from './scenario.js'

const ids = ['n1', 'n2', 'n3', 'n4', 'n5']

const votes = (effect: Effect): boolean =>
  effect._tag === 'Send' && effect.message._tag === 'RequestVoteReply' && effect.message.voteGranted
const asks = (effect: Effect): boolean =>
  effect._tag === 'Send' && (effect.message._tag === 'PreVote' || effect.message._tag === 'RequestVote')

/**
 * The leader is killed, and messages take longer than the pause between two questions of its followers. So answers to
 * earlier questions come when a server has voted for another one. It must leave that one the time of an election.
 */
export const lateAnswers: Scenario = {
  name: 'late answers',
  checks: ['against its candidate'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 30 }, tellsEnds: true })
    const { say, violations } = findings()
    const servers = ids.map((id) => createRaft({ id, network: network.join(id), storage: memoryStorage(ids), scheduler, random }))
    let leader: string | null = null
    for (const server of servers) {
      let vote = { at: -Infinity, term: 0 }
      server.inspect$.subscribe(({ at, before, after, effects }) => {
        if (after.role._tag === 'Leader') leader = after.id
        if (effects.some(votes)) vote = { at, term: after.currentTerm }
        else if (effects.some(asks) && before.currentTerm === vote.term && at - vote.at < defaultTuning.electionTimeoutMs.min)
          say('against its candidate', `${after.id} wants to lead ${at - vote.at} ms after its vote in term ${vote.term}`)
      })
      server.start()
    }
    scheduler.runUntil(3_000)
    servers.find(({ id }) => id === leader)?.kill()
    scheduler.runUntil(4_000)
    for (const server of servers) server.kill()
    return violations()
  },
}
