import { either } from 'fp-ts'
import { messageTo } from '../../../src/raft/beside/messages.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import { Hot } from '../../base/rx/hotInternals.js'
import type { Protocol } from '../loop/router.js'
import type { RunningScan } from './runningScan.js'

/** The number by which a leader of 0.8.0 knows a voter that cannot write. */
const lossOfRefusal = 1e12

/**
 * A leader of 0.8.0 whose codec would erase fields asks each voter how many it would lose, and erases them if none
 * loses fewer. This server loses none, and says so, because a rolling upgrade must not cost a field.
 */
export const lossAnswers = (scan: RunningScan, server: () => Server | null): Protocol => {
  const message$ = new Hot<Message>()
  const answer: Required<Protocol>['owns']['LossWanted'] = ({ from }) => {
    const state = server()
    const canWrite = either.isRight(scan.replica.value) && scan.unfit$.value === null
    if (state !== null) message$.next(messageTo(state, from, { _tag: 'Loss', loss: canWrite ? 0 : lossOfRefusal }))
  }
  return { message$, owns: { LossWanted: answer } }
}
