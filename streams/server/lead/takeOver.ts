import { Subject } from 'rxjs'
import { isIgnored, takeOverProtocol } from '../../../src/raft/beside/takeOver.js'
import type { Condition } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { leaderOf } from '../../../src/raft/state/server.js'
import type { Arrived, Protocol } from '../../loop/router.js'
import { messageByteLength } from '../../wire/message.js'
import { runProtocol } from '../life/runProtocol.js'
import type { ServerContext } from '../contract/wiring.js'

/** Shows `takeOverProtocol` the traffic between this server and its leader, and hides an ignored leader from Raft. */
export const takingOver = (context: ServerContext): Protocol => {
  const { state$, conditions, scheduler, warn, wiring } = context
  const condition$ = new Subject<Condition | null>()
  const protocol = takeOverProtocol(() => conditions.all)
  const takeOver = runProtocol(protocol, context, (effect) => {
    if (effect._tag === 'SetCondition') condition$.next(effect.condition)
    else if (effect._tag === 'EndGraces') wiring.electionWaiting?.endGraces()
    else warn(effect.message)
  })
  conditions.follow(condition$)
  const isLeader = (id: NodeId | null): boolean => id !== null && id === leaderOf(state$.value!)
  return {
    ...takeOver,
    watch: (arrived) => {
      if (isLeader(senderOf(arrived))) takeOver.dispatch({ _tag: 'Heard', bytes: bytesOf(arrived) })
    },
    watchSent: (message) => {
      if (isLeader(message.to)) takeOver.dispatch({ _tag: 'Sent', bytes: messageByteLength(message) })
    },
    ignores: (event) => {
      const sender = takeOver.state().ignored && senderOf(event)
      const tag = event._tag === 'Received' ? event.message._tag : null
      return sender !== null && isIgnored(takeOver.state(), sender, tag, { server: state$.value!, now: scheduler.now() })
    },
  }
}

/** The sender of bytes that can fill a link. Notices are short. */
const senderOf = (arrived: Arrived): NodeId | null => {
  if (arrived._tag === 'Received') return arrived.message.from
  if (arrived._tag === 'RunHeard') return arrived.isArriving === true ? arrived.heard.id : null
  return arrived._tag === 'Ask' || arrived._tag === 'Answer' ? arrived.from : null
}

const bytesOf = (arrived: Arrived): number => {
  if (arrived._tag === 'Received') return messageByteLength(arrived.message)
  return arrived._tag === 'Ask' || arrived._tag === 'Answer' ? messageByteLength(arrived) : 0
}
