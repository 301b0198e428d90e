import { filter } from 'rxjs'
import { createRaft, type Message, memoryNetwork, memoryStorage, type Raft, type Server, VirtualScheduler } from '../../streams/index.js'
import { checkedStep, leaderOf } from '../../streams/core.js'

/** The time of a message from sender to receiver, both ends included. */
export interface DelayMs {
  readonly min: number
  readonly max: number
}

/** There and back it takes 15 ms on average: the paper's "broadcast time of roughly 15 ms". */
export const lan: DelayMs = { min: 5, max: 10 }

export interface ClusterOptions {
  /** The same for every server. */
  readonly electionTimeoutMs: { readonly min: number; readonly max: number }
  /** True: with pre-vote and check-quorum. */
  readonly preVote: boolean
  readonly delayMs: DelayMs
  /** The source of all random choices in the cluster. */
  readonly random: () => number
}

/** A leader and the followers of it, at rest except for heartbeats. */
export interface Elected {
  readonly scheduler: VirtualScheduler
  readonly heartbeatMs: number
  readonly leader: Raft
  /** Each follower has one entry more than the next. The first has as many as the leader. */
  readonly followers: ReadonlyArray<Raft>
}

const ids = ['n1', 'n2', 'n3', 'n4', 'n5']

const maxRests = 10_000

/**
 * Five servers of the real streams in virtual time, with a leader, and with a log of another length on each follower.
 * The logs begin to differ as they do in practice: the leader's last entries did not reach every follower.
 */
export const elected = ({ electionTimeoutMs, preVote, delayMs, random }: ClusterOptions): Elected => {
  const scheduler = new VirtualScheduler()
  const network = memoryNetwork({ scheduler, random, delayMs })
  const heartbeatMs = Math.floor(electionTimeoutMs.min / 2) // "half of the minimum election timeout for all tests"
  /** The time for a request, its answer, and an answer to that. */
  const restMs = 4 * delayMs.max + 1
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)

  /** The index from which on entries are lost, and the followers that lose them. Heartbeats and answers arrive. */
  const firstLost = new Map<string, number>()
  const isLost = (message: Message): boolean =>
    message._tag === 'AppendEntries' &&
    message.entries.length > 0 &&
    message.prevLogIndex + message.entries.length >= (firstLost.get(message.to) ?? Number.POSITIVE_INFINITY)

  const states = new Map<string, Server>()
  const servers = ids.map((id): Raft => {
    const server = createRaft<Uint8Array, unknown>({
      id,
      network: (message$) => network.join(id)(message$.pipe(filter((message) => !isLost(message)))),
      storage: memoryStorage(ids),
      step: checkedStep,
      scheduler,
      random,
      electionTimeoutMs,
      heartbeatMs,
      preVote,
      checkQuorum: preVote,
      leaderNoop: false, // The elections before the first leader leave no entries in the logs.
    })
    server.state$.subscribe((state) => states.set(id, state))
    server.start()
    // Without randomness, servers that start together would never elect a first leader. So each request arrives before
    // the next timeout.
    run(delayMs.max + 1)
    return server
  })

  /** The server that all others follow in its term. */
  const leaderOfAll = (): Raft | undefined =>
    servers.find(({ id }) =>
      servers.every((server) => {
        const { currentTerm } = states.get(server.id)!
        return leaderOf(states.get(server.id)!) === id && currentTerm === states.get(id)!.currentTerm
      }),
    )

  let leader: Raft | undefined
  // Look twice in the same term, to be sure that no candidate of a later term is on its way.
  for (let rests = 0, term = -1; leader === undefined || states.get(leader.id)!.currentTerm !== term; rests++) {
    if (rests === maxRests) throw new Error(`no leader within ${maxRests * restMs} ms`)
    term = leader === undefined ? -1 : states.get(leader.id)!.currentTerm
    run(restMs)
    leader = leaderOfAll()
  }
  const { lastIndex } = states.get(leader.id)!.log
  const followers = shuffled(
    servers.filter((server) => server !== leader),
    random,
  )
  followers.forEach(({ id }, i) => firstLost.set(id, lastIndex + followers.length - i))
  for (let entry = 1; entry < followers.length; entry++) {
    // Some entries are still open at the crash, which the server would log in each trial.
    void leader.propose(new Uint8Array([entry])).catch(() => undefined)
    run(restMs)
  }
  const lengths = [leader, ...followers].map(({ id }) => states.get(id)!.log.lastIndex - lastIndex)
  if (leaderOfAll() !== leader || lengths.join() !== '3,3,2,1,0') throw new Error(`not the cluster that was wanted: logs ${lengths.join()}`)
  return { scheduler, heartbeatMs, leader, followers }
}

/** Shuffles; every order is equally likely (Fisher and Yates). */
const shuffled = <T>(values: ReadonlyArray<T>, random: () => number): ReadonlyArray<T> => {
  const result = [...values]
  for (let i = result.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1))
    const moved = result[i]!
    result[i] = result[j]!
    result[j] = moved
  }
  return result
}
