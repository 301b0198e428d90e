import { type Apply, type Effect, type Send } from '../../../src/raft/effect.js'
import { InvariantViolation } from '../../../src/raft/error.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { after, type LogIndex, logIndex, writeSeq } from '../../../src/raft/ids.js'
import type { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import { printEffect, printMessage } from '../../../src/raft/print.js'
import { type Recovered, restart, type Server } from '../../../src/raft/state/server.js'
import { type DiskRecord, isOnDisk, recordsOf, written } from '../disk.js'
import { rankOfSeq, withSeq } from './messages.js'
import { canonical, type SearchedHost } from './host.js'

/** The kinds of moves at one host. */
export type HostEvent =
  | { readonly _tag: 'Happens'; readonly event: RaftEvent }
  /** The disk has done the first `count` unacknowledged writes. */
  | { readonly _tag: 'Persists'; readonly count: number }
  /** The server crashes and starts again. The first `survive` unacknowledged records are on its disk. */
  | { readonly _tag: 'Crashes'; readonly survive: number }

/** The result of an event at a host. It depends only on values, so equal events are done only once. */
export interface HostStep {
  readonly host: SearchedHost
  readonly sent: ReadonlyArray<Message>
  /** As `host`, with the original numbers of the requests. */
  readonly server: Server
}

export interface SearchedHostOptions {
  readonly step: typeof checkedStep
  /**
   * True: a turn of the loop may hold several events, and `Flush` is an event that may come late. False: each event is
   * a turn of its own.
   */
  readonly longTurns: boolean
  /** The number of heartbeats without an answer up to which counts differ (`silencesOf`). */
  readonly silences: number
}

/** Does one event at a host while time stands still, and makes the result canonical. */
export const stepHost = (before: SearchedHost, event: HostEvent, options: SearchedHostOptions): HostStep => {
  const { host, sent } = takeTurn(before, event, options, 0)
  const { server } = host
  return { host: canonical(host, options.silences), sent: sent.map((message) => numbered(message, server, event)), server }
}

type TurnOptions = Pick<SearchedHostOptions, 'step' | 'longTurns'>

/**
 * Does one event at a host, at the time `at`. The state machine answers at once. Everything else that needs a call in
 * cluster.ts is an event here.
 */
export const takeTurn = (host: SearchedHost, event: HostEvent, options: TurnOptions, at: number): Pick<HostStep, 'host' | 'sent'> => {
  const turn = new HostTurn(host, options, at)
  switch (event._tag) {
    case 'Happens':
      turn.take(event.event)
      break
    case 'Persists':
      turn.persist(event.count)
      break
    case 'Crashes':
      turn.crash(event.survive)
      break
  }
  turn.end()
  const { server, disk, unsynced, waiting, flushDue, sent } = turn
  return { host: { server, disk, unsynced, waiting, flushDue }, sent }
}

/** A turn of a host: its server and its disk, while they do an event. */
class HostTurn {
  server: Server
  disk: Recovered
  unsynced: ReadonlyArray<DiskRecord>
  waiting: ReadonlyArray<Send>
  flushDue: boolean
  readonly sent: Message[] = []
  /** The last index that this run gave to the state machine. */
  private given: LogIndex

  constructor(
    { server, disk, unsynced, waiting, flushDue }: SearchedHost,
    private readonly options: TurnOptions,
    private readonly at: number,
  ) {
    this.server = server
    this.disk = disk
    this.unsynced = unsynced
    this.waiting = waiting
    this.flushDue = flushDue
    this.given = server.applyingIndex
  }

  take(event: RaftEvent): void {
    if (event._tag === 'Flush') this.flushDue = false
    this.happens(event)
  }

  /** The disk has done the first `count` unacknowledged writes. */
  persist(count: number): void {
    const seq = writeSeq(this.server.writeProgress.acknowledged + count)
    this.disk = this.unsynced.filter((record) => record.seq <= seq).reduce(written, this.disk)
    this.unsynced = this.unsynced.filter((record) => record.seq > seq)
    const free = this.waiting.filter((send) => send.after! <= seq)
    this.waiting = this.waiting.filter((send) => send.after! > seq)
    for (const send of free) this.leave(send)
    this.happens({ _tag: 'Persisted', seq })
  }

  /** The server crashes and starts again. The first `survive` unacknowledged records are on its disk. */
  crash(survive: number): void {
    const { id, settings } = this.server
    this.disk = this.unsynced.slice(0, survive).reduce(written, this.disk)
    this.server = restart(id, settings, this.disk)
    this.unsynced = []
    this.waiting = []
    this.flushDue = false
    this.given = this.server.applyingIndex
    this.happens({ _tag: 'Started' })
  }

  /** The turn ends with a flush, unless turns may hold several events. */
  end(): void {
    if (!this.flushDue || this.options.longTurns) return
    this.flushDue = false
    this.happens({ _tag: 'Flush' })
  }

  private happens(event: RaftEvent): void {
    const stepped = this.options.step(this.server, event, this.at)
    this.server = stepped.server
    for (const effect of stepped.effects) this.perform(effect)
  }

  private perform(effect: Effect): void {
    switch (effect._tag) {
      case 'Persist':
        this.unsynced = [...this.unsynced, ...recordsOf(effect)]
        return
      case 'Send':
        if (effect.after !== null && effect.after > this.server.writeProgress.acknowledged) this.waiting = [...this.waiting, effect]
        else this.leave(effect)
        return
      case 'Apply':
        checkApply(this.given, this.server, effect)
        this.given = logIndex(effect.firstIndex + effect.entries.length - 1)
        this.happens({ _tag: 'Applied', index: this.given })
        return
      case 'ScheduleFlush':
        this.flushDue = true
        return
      case 'ArmElectionTimer':
      case 'ArmHeartbeat':
      case 'Appended':
      case 'Refused':
      case 'Unanswered':
      case 'ReadConfirmed':
      case 'ReadRefused':
      case 'ConfigurationAppended':
      case 'MembershipRefused':
      case 'TransferStarted':
      case 'TransferRefused':
      case 'TransferTimedOut':
        return
      case 'Ignored':
        throw new InvariantViolation('every message of a server is believed', printEffect(effect))
      case 'Restore':
      case 'StoreSnapshot':
      case 'ReadChunk':
      case 'DiscardSnapshots':
        throw new Error(`the search takes no snapshots: ${effect._tag}`)
    }
  }

  private leave(send: Send): void {
    if (!isOnDisk(send.message, this.disk, this.server))
      throw new InvariantViolation('nothing is promised before it is on disk (Figure 2)', printMessage(send.message))
    this.sent.push(send.message)
  }
}

/**
 * A message with the number that it has in the search: for a request, its rank among the unanswered requests of its
 * leader. A refusal that only reports a newer term answers nothing in that term: 0.
 */
const numbered = (message: Message, sender: Server, event: HostEvent): Message => {
  if (message._tag === 'AppendEntries') return withSeq(message, rankOfSeq(message, sender))
  const asked = event._tag === 'Happens' && event.event._tag === 'Received' ? event.event.message : message
  return message._tag === 'AppendEntriesReply' && message.term !== asked.term ? withSeq(message, 0) : message
}

/**
 * Committed entries are applied in order, each once per run. Together with "all servers agree on committed entries",
 * this is State Machine Safety.
 */
const checkApply = (given: LogIndex, { id, log, commitIndex }: Server, { firstIndex, entries }: Apply): void => {
  const last = logIndex(firstIndex + entries.length - 1)
  let inOrder = firstIndex > given && last <= commitIndex
  for (let i = after(given); i < firstIndex; i = after(i)) inOrder &&= log.at(i)?.kind !== 'command'
  entries.forEach((entry, i) => {
    inOrder &&= log.at(after(firstIndex, i)) === entry
  })
  if (!inOrder) throw new InvariantViolation(onceInOrder, `${id} applies ${firstIndex}…${last} of ${commitIndex} committed`)
}

const onceInOrder = 'committed commands are applied in the order of the log, each once per run (§5.3)'
