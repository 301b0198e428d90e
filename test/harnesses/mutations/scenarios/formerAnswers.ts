import type { RequestId } from '../../../../src/raft/event.js'
import type { LogIndex } from '../../../../src/raft/ids.js'
import { checkedStep } from '../../../../src/raft/invariants.js'
import type { Message } from '../../../../src/raft/messages.js'
import { ClusterByHand } from '../../../../streams/testing/cluster.js'
import { seeded } from '../../../../streams/testing/random.js'
import { comeToRest, settle } from '../../../../streams/testing/settle.js'
import { findings, type Scenario, spread } from './scenario.js'

const moves = 12

/**
 * The answers of its followers reach a leader late, and nothing else does. Meanwhile the others may elect another
 * leader, which commits an entry. From then on, no reader of the former leader may be answered: answers to what it sent
 * before the read prove nothing (thesis §6.4).
 */
export const formerAnswers: Scenario = {
  name: 'former answers',
  checks: ['read by an earlier answer'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const { say, violations } = findings()
    const committed = new Map<RequestId, LogIndex>()
    const late: Message[] = []
    let former: string | null = null
    const step: typeof checkedStep = (before, event, at) => {
      if (event._tag === 'Received' && before.id === former) {
        if (event.message._tag === 'AppendEntriesReply') late.push(event.message)
        return { server: before, effects: [] }
      }
      const stepped = checkedStep(before, event, at)
      for (const effect of stepped.effects)
        if (effect._tag === 'ReadConfirmed' && effect.index < committed.get(effect.request)!)
          say('read by an earlier answer', `a reader sees entries up to ${effect.index}, of ${committed.get(effect.request)!}`)
      return stepped
    }
    const cluster = new ClusterByHand({ size: 3, settings: { leaderNoop: true }, step })
    const leader = settle(cluster)
    const others = cluster.ids.filter((id) => id !== leader)
    former = leader
    const play = [
      () => cluster.happens(leader, { _tag: 'HeartbeatDue', generation: cluster.at(leader).heartbeatTimer }),
      () => {
        const id = others[Math.floor(random() * others.length)]!
        cluster.happens(id, { _tag: 'ElectionTimedOut', generation: cluster.at(id).electionTimer })
      },
      () => {
        const request = cluster.nextRequest()
        committed.set(request, cluster.ids.map((id) => cluster.server(id).commitIndex).sort((a, b) => b - a)[0]!)
        cluster.happens(leader, { _tag: 'ReadRequested', request })
      },
      () => {
        const [message] = late.splice(Math.floor(random() * late.length), 1)
        former = null
        if (message !== undefined) cluster.happens(leader, { _tag: 'Received', message })
        former = leader
      },
    ]
    for (let n = 0; n < moves; n++) {
      play[Math.floor(random() * play.length)]!()
      comeToRest(cluster)
    }
    return violations()
  },
}
