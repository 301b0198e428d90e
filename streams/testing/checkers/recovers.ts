import { defaultTuning } from '../../server/options/options.js'
import { checkLimits } from '../limit.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { checkNames } from '../../../src/options/names.js'
import { isMajority, isSameMember, takesPartIn } from './majority.js'
import type { SeenCheckOf } from './seen.js'

/** The time limits for recovery after healing. */
export interface Recovery {
  /** For a leader that a majority follows. Default: ten of the longest election timeouts. */
  readonly leaderMs?: number
  /**
   * For every running server to apply all entries that were committed at the time of healing. Default: forty of them.
   */
  readonly appliedMs?: number
  /** For an answer to a client that called after healing. Default: fifty of them; null if there are no clients. */
  readonly servedMs?: number | null
}

interface Awaited {
  readonly what: string
  readonly until: number
}

const timeoutMs = defaultTuning.electionTimeoutMs.max

/**
 * I17: after `Healed` there is a leader, all servers reach its state, and the cluster serves. Each violation is
 * reported once, at the first observation after its time limit. The check needs the steps of every server; each server
 * makes some at every heartbeat.
 *
 * @example
 * merge(outside$, ...servers.map((server) => seenOf<number, number>(server)))
 *   .pipe(observing([recovers({ leaderMs: 5_000 })]))
 *   .subscribe(({ message }) => alarm(message)) // 'there is no leader that a majority follows within 5000 ms'
 */
export const recovers = (options: Recovery = {}): SeenCheckOf => {
  checkNames(options, ['leaderMs', 'appliedMs', 'servedMs'])
  const { leaderMs = 10 * timeoutMs, appliedMs = 40 * timeoutMs, servedMs = 50 * timeoutMs } = options
  checkLimits({ leaderMs, appliedMs, servedMs: servedMs ?? 0 })
  return (record) => {
    const down = new Set<NodeId>()
    let healed = { at: 0, committed: 0 }
    let leader: Awaited | null = null
    let applied: Awaited | null = null
    let served: Awaited | null = null
    const running = (): ReadonlyArray<Server> => [...record.servers.values()].flatMap(({ now }) => (down.has(now.id) ? [] : [now]))
    /** A server that was removed gets no entries any more (§6). */
    const members = (): ReadonlyArray<Server> => {
      const configuration = newestLeader(running())?.log.configuration ?? record.configuration?.configuration
      return running().filter((server) => configuration === undefined || takesPartIn(configuration, server))
    }

    return {
      name: 'after healing there is a leader, everyone comes to where it is, and it serves (liveness)',
      see: (seen, at) => {
        switch (seen._tag) {
          case 'Healed':
            healed = { at: seen.at, committed: record.committed.last }
            leader = { what: 'there is no leader that a majority follows', until: at + leaderMs }
            applied = { what: `not all servers have applied what was committed, up to ${healed.committed},`, until: at + appliedMs }
            served = servedMs === null ? null : { what: 'no operation is answered', until: at + servedMs }
            return null
          case 'Stopped':
            down.add(seen.id)
            return null
          case 'Acknowledged':
            if (seen.call >= healed.at) served = null
            break
          case 'Stepped':
            if (seen.step.event._tag === 'Started') down.delete(seen.step.after.id)
            if (leader !== null && isFollowed(newestLeader(running()), running())) leader = null
            if (applied !== null && members().every(({ lastApplied }) => lastApplied >= healed.committed)) applied = null
            break
          default:
        }
        const late = [leader, applied, served].find((awaited) => awaited !== null && awaited.until < at) ?? null
        if (late === null) return null
        if (late === leader) leader = null
        else if (late === applied) applied = null
        else served = null
        return `${late.what} within ${late.until - healed.at} ms`
      },
    }
  }
}

/** The server that leads in the newest term. */
export const newestLeader = (running: ReadonlyArray<Server>): Server | null =>
  running.reduce<Server | null>((a, b) => (b.role._tag === 'Leader' && (a === null || b.currentTerm > a.currentTerm) ? b : a), null)

/** True if a majority of the voters follows `leader`, by the configuration that it uses. */
export const isFollowed = (leader: Server | null, running: ReadonlyArray<Server>): boolean =>
  leader !== null &&
  isMajority(leader.log.configuration, (voter) => {
    const server = running.find((server) => server.id === voter.id)
    if (server === undefined || !isSameMember(voter, server)) return false
    return server.id === leader.id || (server.role._tag === 'Follower' && server.role.leader === leader.id)
  })
