import { InvariantViolation } from '../../../../src/raft/error.js'
import { after, type LogIndex, type NodeId, type Term } from '../../../../src/raft/ids.js'
import { printConfiguration, printServer } from '../../../../src/raft/print.js'
import { isQuorum } from '../../../../src/raft/quorum.js'
import { isUpToDate } from '../../../../src/raft/rules/votes.js'
import { isVoter, members, voterSets } from '../../../../src/raft/state/configuration.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { whole } from '../../../../streams/testing/simulate/random.js'
import type { Walker } from './walker.js'

export const liveness = 'a majority that runs and is connected elects a leader, which commits a command'

/** The time that it may take after the last grace, in longest election timeouts. */
const maxTimeouts = 200

/** All groups of servers that must be able to go on alone. */
export const majoritiesOf = (walker: Walker): ReadonlyArray<ReadonlyArray<NodeId>> =>
  subsets(walker.ids).filter((group) => isMajority(walker, group))

/** True if the group holds a majority of each set of voters that one of its servers uses. A newcomer uses none. */
const isMajority = (walker: Walker, group: ReadonlyArray<NodeId>): boolean => {
  const used = group.map((id) => voterSets(walker.server(id).log.configuration)).filter(([voters]) => voters!.length > 0)
  return used.length > 0 && used.every((sets) => isQuorum(sets, (id) => group.includes(id)))
}

/** True if a server has the best log, and all know it as a voter. That is the common case, and that of the paper. */
export const hasFavourite = (servers: ReadonlyArray<Server>): boolean =>
  withBestLog(servers).some((one) => servers.every(({ log }) => isVoter(log.configuration, one)))

const withBestLog = (servers: ReadonlyArray<Server>): ReadonlyArray<Server> =>
  servers.filter(({ log: { lastIndex: lastLogIndex, lastTerm: lastLogTerm } }) =>
    servers.every(({ log }) => isUpToDate(log, { lastLogIndex, lastLogTerm })),
  )

/**
 * A known limit (docs/guarantees.md): without pre-vote, a server that has missed its removal raises the term for ever,
 * and no leader calls it.
 */
const isDisrupted = (servers: ReadonlyArray<Server>): boolean => {
  const { log, settings } = withBestLog(servers)[0]!
  return (
    !settings.preVote &&
    servers.some((server) => isVoter(server.log.configuration, server) && !members(log.configuration).includes(server.id))
  )
}

const subsets = <A>(all: ReadonlyArray<A>): ReadonlyArray<ReadonlyArray<A>> =>
  all.reduce<ReadonlyArray<ReadonlyArray<A>>>((found, next) => [...found, ...found.map((subset) => [...subset, next])], [[]])

/**
 * Ends the faults in a copy of the cluster: only `running` go on, their messages and writes take no time, and their
 * timers fire. Some get the lowest `electionPriority`, because equal timeouts let luck end what would last for ever.
 * Servers that may wait for votes must also cope with disks that stay slow, so half of such groups get some.
 * Each leader gets a command. Throws an `InvariantViolation` if none is committed in time. Returns how often a server
 * has waited.
 */
export const checkLiveness = (reached: Walker, running: ReadonlyArray<NodeId>, random: () => number): number => {
  const walker = reached.fork()
  const { tolerateSlowness, preVote, electionTimeoutMs } = walker.server(running[0]!).settings
  const slow = running.filter(() => random() < 0.5)
  const timers = running.map((id) => new Timer(id, slow.includes(id), random))
  const slowDisks = tolerateSlowness === true && preVote && random() < 0.5 ? running.filter(() => random() < 0.7) : []
  const disks = slowDisks.map((id) => new SlowDisk(id, whole(random, { min: 1, max: 4 * electionTimeoutMs.max })))
  /** The index of the command that the leader of each term got. */
  const proposed = new Map<Term, LogIndex>()
  const hasCommitted = (id: NodeId): boolean => {
    const { commitIndex, currentTerm, log } = walker.server(id)
    const index = proposed.get(currentTerm)
    return index !== undefined && index <= commitIndex && log.at(index)?.kind === 'command'
  }
  const isDone = (): boolean => running.some(hasCommitted)
  const deadline = walker.endOfGraces + maxTimeouts * electionTimeoutMs.max

  while (walker.now < deadline) {
    walker.exchange({ among: running, slowDisks, until: isDone })
    if (isDone()) return walker.waited
    walker.drop()
    const leader = running.find((id) => walker.leads(id) && !proposed.has(walker.server(id).currentTerm))
    if (leader === undefined) fireNext(walker, [...timers, ...disks])
    else {
      const { currentTerm, log } = walker.server(leader)
      proposed.set(currentTerm, after(log.lastIndex))
      walker.propose(leader)
    }
  }
  // A message that was still in flight may have brought other voters.
  if (!isMajority(walker, running)) return walker.waited
  const servers = running.map((id) => walker.server(id))
  if (isDisrupted(servers)) return walker.waited
  const lines = [...servers.map((server) => describe(server, slow.includes(server.id))), ...disks.map(String)]
  throw new InvariantViolation(liveness, [`Only ${running.join(' ')} go on. After ${maxTimeouts} election timeouts:`, ...lines].join('\n'))
}

const describe = (server: Server, isSlow: boolean): string =>
  `${printServer(server)}, ${printConfiguration(server.log.configuration)}${isSlow ? ', priority 0' : ''}`

interface Alarm {
  dueAt(walker: Walker): number
  fire(walker: Walker): void
}

const fireNext = (walker: Walker, alarms: ReadonlyArray<Alarm>): void => {
  const times = alarms.map((alarm) => alarm.dueAt(walker))
  const at = Math.min(...times)
  walker.wait(Math.max(1, at - walker.now))
  alarms[times.indexOf(at)]!.fire(walker)
}

/** A disk that takes the same time for each batch of writes. */
class SlowDisk implements Alarm {
  private at = Infinity

  constructor(
    private readonly id: NodeId,
    private readonly writeMs: number,
  ) {}

  dueAt(walker: Walker): number {
    if (this.at === Infinity && walker.isWriting(this.id)) this.at = walker.now + this.writeMs
    return this.at
  }

  fire(walker: Walker): void {
    this.at = Infinity
    walker.persist(this.id)
  }

  toString(): string {
    return `The disk of ${this.id} takes ${this.writeMs} ms.`
  }
}

/** The heartbeat timer of a leader, or the election timer of another server. */
class Timer implements Alarm {
  private generation = -1
  private at = 0

  constructor(
    private readonly id: NodeId,
    private readonly isSlow: boolean,
    private readonly random: () => number,
  ) {}

  /** The timer begins again if the server has armed it since the last call. */
  dueAt(walker: Walker): number {
    const { counters, settings } = walker.server(this.id)
    const generation = counters.electionTimer + counters.heartbeat
    if (generation !== this.generation) {
      const { min, max } = settings.electionTimeoutMs
      this.generation = generation
      this.at = walker.now + (walker.leads(this.id) ? Math.ceil(min / 3) : whole(this.random, { min, max }) + (this.isSlow ? max : 0))
    }
    return this.at
  }

  /** It also begins again after a timeout that a waiting server lets pass. */
  fire(walker: Walker): void {
    this.generation = -1
    if (walker.leads(this.id)) walker.heartbeat(this.id)
    else walker.timeout(this.id)
  }
}
