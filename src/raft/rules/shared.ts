import type { EffectOf } from '../effect.js'
import type { ReadRefusal, Transferring } from '../error.js'
import type { RequestId } from '../event.js'
import { messageSeq, type MessageSeq } from '../ids.js'
import type { LeaderDraft, ServerDraft } from '../state/server.js'

/** Small functions that several rules share. Four of them give the next number of `counters`. */

export const nextMessage = (server: ServerDraft): MessageSeq => {
  const messages = messageSeq(server.counters.messages + 1)
  server.counters = server.counters.with({ messages })
  return messages
}

export const armElectionTimer = (server: ServerDraft): EffectOf<'ArmElectionTimer'> => {
  const electionTimer = server.counters.electionTimer + 1
  server.counters = server.counters.with({ electionTimer })
  return { _tag: 'ArmElectionTimer', generation: electionTimer }
}

/** The same, for an election a few milliseconds from now. */
export const armSoon = (server: ServerDraft): EffectOf<'ArmElectionTimer'> => {
  const { _tag, generation } = armElectionTimer(server)
  return { _tag, generation, soon: true }
}

/** The server heard message `seq` of a leader, so the election timer begins again. */
export const hearLeader = (server: ServerDraft, seq: MessageSeq, at: number): EffectOf<'ArmElectionTimer'> => {
  const { counters } = server
  const electionTimer = counters.electionTimer + 1
  server.counters = counters.with({
    electionTimer,
    heardLeaderAt: at,
    heard: seq > counters.heard ? seq : counters.heard,
    leaderEndedAt: null,
  })
  return { _tag: 'ArmElectionTimer', generation: electionTimer }
}

export const armHeartbeat = (server: ServerDraft): EffectOf<'ArmHeartbeat'> => {
  const heartbeat = server.counters.heartbeat + 1
  server.counters = server.counters.with({ heartbeat })
  return { _tag: 'ArmHeartbeat', generation: heartbeat }
}

export const scheduleFlush: EffectOf<'ScheduleFlush'> = { _tag: 'ScheduleFlush' }

export const refuseRead = (request: RequestId, refusal: ReadRefusal): EffectOf<'ReadRefused'> => ({ _tag: 'ReadRefused', request, refusal })

/** Why the leader now refuses proposals and changes of the members; null: no transfer is in progress. */
export const transferInProgress = ({ role }: LeaderDraft): Transferring | null =>
  role.transfer === null ? null : { _tag: 'Transferring', to: role.transfer.to }
