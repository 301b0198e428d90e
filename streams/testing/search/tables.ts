import { InvariantViolation } from '../../../src/raft/error.js'
import { byCodeUnit, type NodeId } from '../../../src/raft/ids.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { Message } from '../../../src/raft/messages.js'
import type { ClusterHistory } from '../properties.js'
import { keyOfHistory, noHistory, observed, renamedHistory, viewOf } from './history.js'
import { type MoveKind, moveKinds } from './bounds.js'
import { Interner } from './interner.js'
import { channelOf, keyOfMessage, rankAmongUnanswered, renamedMessage, type Renaming, withSeq } from './messages.js'
import { afterLastRestart, keyOfHost, renamedHost, renumbered, type SearchedHost } from './host.js'
import { isSpent, onceIsEnough, type Outlook } from './spent.js'
import { type HostEvent, type SearchedHostOptions, stepHost } from './hostStep.js'

/** A new numbering of the requests that `leader` sent to `follower`: `numbers[old]` is the new number. */
export interface Renumbering {
  readonly leader: NodeId
  readonly follower: NodeId
  readonly term: number
  readonly numbers: ReadonlyArray<number>
  /** The results of this renumbering so far. */
  readonly known: { readonly hosts: Map<number, number>; readonly messages: Map<number, number> }
}

/** The result of an event at a host, by numbers; or the invariant that it broke. */
export interface MoveOutcome {
  readonly host: number
  readonly sent: ReadonlyArray<number>
  readonly renumberings: ReadonlyArray<Renumbering>
  readonly violation: InvariantViolation | null
}

/**
 * Every host, message and history of the search, by number, with the facts about each. So a state of the search is a
 * handful of numbers, `step` runs once for each different host and event, and the properties are checked once for each
 * different view of the cluster.
 */
export class Tables {
  readonly hosts = new Interner<SearchedHost>()
  readonly messages = new Interner<Message>()
  readonly histories = new Interner<ClusterHistory>()
  /** Every order of the servers: `permutations[p][i]` replaces `i`. */
  readonly permutations: ReadonlyArray<ReadonlyArray<number>>
  private readonly renumberings = new Interner<Renumbering>()
  private readonly views = new Interner<string>()
  private readonly colors = new Interner<string>()
  private readonly outcomes: Map<number, MoveOutcome>[] = []
  private readonly observations = new Map<string, number>()
  private readonly receivers: number[] = []
  private readonly senders: number[] = []
  private readonly viewOfHost: number[] = []
  private readonly colorOfHost: number[] = []
  private readonly afterLastRestarts: number[] = []
  private readonly renamedHosts: number[][]
  private readonly renamedMessages: number[][]
  private readonly renamedHistories: number[][]

  constructor(
    readonly ids: ReadonlyArray<NodeId>,
    private readonly options: SearchedHostOptions,
    symmetry: boolean,
  ) {
    this.permutations = symmetry ? permutationsOf(ids.length) : [ids.map((_, i) => i)]
    this.renamedHosts = this.permutations.map(() => [])
    this.renamedMessages = this.permutations.map(() => [])
    this.renamedHistories = this.permutations.map(() => [])
    this.history(noHistory)
  }

  host(host: SearchedHost): number {
    const key = keyOfHost(host)
    return this.hosts.intern(key, () => {
      this.viewOfHost.push(this.views.intern(viewOf(host), () => ''))
      // Take the words of the host's key in sorted order, without names.
      const words = key.replaceAll(/n\d/g, (id) => (id === host.server.id ? 'self' : 'other')).split(/[ ,|>]/)
      this.colorOfHost.push(this.colors.intern(words.sort(byCodeUnit).join(' '), () => ''))
      return host
    })
  }
  message(message: Message): number {
    return this.messages.intern(keyOfMessage(message), () => {
      this.receivers.push(this.ids.indexOf(message.to))
      this.senders.push(this.ids.indexOf(message.from))
      return message
    })
  }
  /** The server at which the message arrives. */
  receiver(message: number): number {
    return this.receivers[message - 1]!
  }
  history(history: ClusterHistory): number {
    return this.histories.intern(keyOfHistory(history), () => history)
  }

  /** Equal for hosts that differ only in names, and rarely for others. */
  color(host: number): number {
    return this.colorOfHost[host - 1]!
  }
  view(host: number): number {
    return this.viewOfHost[host - 1]!
  }

  /**
   * The result of a move at `host`. `argument` is the message that arrives, the number of the command, the position of
   * the server that is removed, or the number of writes or records.
   */
  outcome(host: number, kind: MoveKind, argument: number): MoveOutcome {
    const known = (this.outcomes[host] ??= new Map())
    const key = argument * moveKinds.length + moveKinds.indexOf(kind)
    let outcome = known.get(key)
    if (outcome === undefined) known.set(key, (outcome = this.stepped(this.hosts.at(host), this.eventOf(kind, argument))))
    return outcome
  }

  private eventOf(kind: MoveKind, argument: number): HostEvent {
    const happens = (event: RaftEvent): HostEvent => ({ _tag: 'Happens', event })
    switch (kind) {
      case 'timeout':
        return happens({ _tag: 'ElectionTimedOut', generation: 0 })
      case 'heartbeat':
        return happens({ _tag: 'HeartbeatDue', generation: 0 })
      case 'propose':
        return happens({ _tag: 'Proposed', request: argument, commands: [commandOf(argument)] })
      case 'change':
        return happens({ _tag: 'MembershipRequested', request: 0, change: { remove: [this.ids[argument]!], force: true } })
      case 'flush':
        return happens({ _tag: 'Flush' })
      case 'persist':
        return { _tag: 'Persists', count: argument }
      case 'crash':
        return { _tag: 'Crashes', survive: argument }
      case 'deliver':
      case 'duplicate':
        return happens({ _tag: 'Received', message: this.messages.at(argument) })
    }
  }

  private stepped(before: SearchedHost, event: HostEvent): MoveOutcome {
    try {
      const { host, sent, server } = stepHost(before, event, this.options)
      return {
        host: this.host(host),
        sent: sent.map((message) => this.message(message)),
        renumberings: this.renumberingsOf(before, server),
        violation: null,
      }
    } catch (violation) {
      if (violation instanceof InvariantViolation) return { host: 0, sent: [], renumberings: [], violation }
      throw violation
    }
  }

  /**
   * The new numbers of a leader's requests to each follower; of all its requests if it does not lead that term any
   * more.
   */
  private renumberingsOf({ server }: SearchedHost, after: SearchedHost['server']): ReadonlyArray<Renumbering> {
    const { role, id: leader, currentTerm: term } = server
    if (role._tag !== 'Leader') return []
    return role.followers.flatMap(({ id: follower, inflight }) => {
      const numbers = [0, ...inflight.map(({ seq }) => rankAmongUnanswered({ follower, seq, term }, after))]
      if (numbers.every((number, i) => number === i)) return []
      const key = `${leader} ${follower} ${term} ${numbers.join()}`
      const known = { hosts: new Map<number, number>(), messages: new Map<number, number>() }
      return [this.renumberings.at(this.renumberings.intern(key, () => ({ leader, follower, term, numbers, known })))]
    })
  }

  /** True if a message can change nothing any more among these hosts; see spent.ts. */
  isSpent(message: number, hosts: ArrayLike<number>, outlook: Outlook): boolean {
    const m = this.messages.at(message)
    const receiver = hosts[this.receivers[message - 1]!]!
    const sender = hosts[this.senders[message - 1]!]!
    return (
      isSpent(m, this.hosts.at(receiver), this.hosts.at(sender), outlook) &&
      this.leadsNowhere(receiver, this.outcome(receiver, 'deliver', message), hosts, outlook)
    )
  }
  /** True if one of several equal messages is as good as all; see spent.ts. */
  onceIsEnough(message: number, hosts: ArrayLike<number>, outlook: Outlook): boolean {
    return onceIsEnough(this.messages.at(message), this.hosts.at(hosts[this.receivers[message - 1]!]!), outlook)
  }
  /** True if its only results are messages without a further effect. */
  leadsNowhere(host: number, { host: next, sent, violation }: MoveOutcome, hosts: ArrayLike<number>, outlook: Outlook): boolean {
    return next === host && violation === null && sent.every((message) => this.isSpent(message, hosts, outlook))
  }

  renumberedHost(host: number, { leader, numbers, known }: Renumbering): number {
    let number = known.hosts.get(host)
    if (number === undefined) {
      number = this.host(renumbered(this.hosts.at(host), leader, (seq) => numbers[seq] ?? 0))
      known.hosts.set(host, number)
    }
    return number
  }
  /** The message with the present number of its request. */
  renumberedMessage(message: number, renumbering: Renumbering): number {
    let number = renumbering.known.messages.get(message)
    if (number === undefined) {
      number = this.renumber(message, renumbering)
      renumbering.known.messages.set(message, number)
    }
    return number
  }
  private renumber(number: number, { leader, follower, term, numbers }: Renumbering): number {
    const message = this.messages.at(number)
    const channel = channelOf(message)
    if (channel?.leader !== leader || channel.follower !== follower || message.term !== term) return number
    return this.message(withSeq(message, numbers[channel.seq] ?? 0))
  }

  /** The history after a look at the hosts. Throws if a property does not hold. */
  observe(history: number, hosts: ReadonlyArray<number>): number {
    let key = `${history}`
    for (const host of hosts) key += `,${this.view(host)}`
    let next = this.observations.get(key)
    if (next === undefined) {
      const seen = observed(
        this.histories.at(history),
        hosts.map((host) => this.hosts.at(host)),
      )
      this.observations.set(key, (next = this.history(seen)))
    }
    return next
  }

  afterLastRestart(host: number): number {
    return (this.afterLastRestarts[host] ??= this.host(afterLastRestart(this.hosts.at(host))))
  }

  renamedHost(p: number, host: number): number {
    return (this.renamedHosts[p]![host] ??= this.host(renamedHost(this.hosts.at(host), this.renaming(p))))
  }
  renamedMessage(p: number, message: number): number {
    return (this.renamedMessages[p]![message] ??= this.message(renamedMessage(this.messages.at(message), this.renaming(p))))
  }
  renamedHistory(p: number, history: number): number {
    return (this.renamedHistories[p]![history] ??= this.history(renamedHistory(this.histories.at(history), this.renaming(p))))
  }

  private renaming(p: number): Renaming {
    const { ids, permutations } = this
    return (id) => ids[permutations[p]![ids.indexOf(id)]!]!
  }
}

/** The commands that are proposed: `1`, `2`, …, as text. */
export const commandOf = (number: number): Uint8Array => Uint8Array.from(`${number}`, (digit) => digit.charCodeAt(0))

const permutationsOf = (length: number): ReadonlyArray<ReadonlyArray<number>> =>
  length === 0
    ? [[]]
    : permutationsOf(length - 1).flatMap((rest) => Array.from({ length }, (_, at) => [...rest.slice(0, at), length - 1, ...rest.slice(at)]))
