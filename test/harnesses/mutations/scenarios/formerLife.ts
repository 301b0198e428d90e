import type { RequestId } from '../../../../src/raft/event.js'
import type { LogIndex } from '../../../../src/raft/ids.js'
import { checkedStep } from '../../../../src/raft/invariants.js'
import type { Message } from '../../../../src/raft/messages.js'
import { ClusterByHand } from '../../../../streams/testing/cluster.js'
import { seeded } from '../../../../streams/testing/random.js'
import { comeToRest, settle } from '../../../../streams/testing/settle.js'
import { findings, type Scenario, spread } from './scenario.js'

const moves = 30

/**
 * A follower asks its leader for its readers (thesis §6.4), restarts, and asks again, while entries are committed. Any
 * answer may be late, also later than a restart. A reader must see each entry that was committed when it asked.
 */
export const formerLife: Scenario = {
  name: 'former life',
  checks: ['read by a late answer'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const { say, violations } = findings()
    const committed = new Map<RequestId, LogIndex>()
    const late: Message[] = []
    let isDelivering = false
    const step: typeof checkedStep = (before, event, at) => {
      if (event._tag === 'Received' && event.message._tag === 'ReadIndexReply' && !isDelivering && random() < 0.7) {
        late.push(event.message)
        return { server: before, effects: [] }
      }
      const stepped = checkedStep(before, event, at)
      for (const effect of stepped.effects)
        if (effect._tag === 'ReadConfirmed' && effect.index < committed.get(effect.request)!)
          say('read by a late answer', `a reader sees entries up to ${effect.index}, and ${committed.get(effect.request)!} were committed`)
      return stepped
    }
    const cluster = new ClusterByHand({ size: 3, settings: { leaderNoop: true }, step })
    const leader = settle(cluster)
    const reader = cluster.ids.find((id) => id !== leader)!
    const beat = (): void => {
      cluster.happens(leader, { _tag: 'HeartbeatDue', generation: cluster.at(leader).heartbeatTimer })
      comeToRest(cluster)
    }
    const play = [
      () => {
        cluster.happens(leader, { _tag: 'Proposed', request: cluster.nextRequest(), commands: [Uint8Array.of(1)] })
        comeToRest(cluster)
        beat()
      },
      () => {
        const { role } = cluster.server(reader)
        if (role._tag !== 'Follower' || role.question !== undefined) return
        const request = cluster.nextRequest()
        committed.set(request, cluster.server(leader).commitIndex)
        cluster.happens(reader, { _tag: 'ReadRequested', request })
        comeToRest(cluster)
      },
      () => {
        const [message] = late.splice(Math.floor(random() * late.length), 1)
        if (message === undefined) return
        isDelivering = true
        cluster.happens(reader, { _tag: 'Received', message })
        isDelivering = false
        comeToRest(cluster)
      },
      () => {
        cluster.crash(reader)
        cluster.restart(reader)
        beat()
      },
    ]
    for (let n = 0; n < moves; n++) play[Math.floor(random() * play.length)]!()
    return violations()
  },
}
