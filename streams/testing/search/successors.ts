import { votersOnly } from '../../../src/raft/state/configuration.js'
import { InvariantViolation } from '../../../src/raft/error.js'
import { logIndex, type NodeId, nodeId, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { fresh, restart } from '../../../src/raft/state/server.js'
import type { Settings } from '../../../src/raft/settings.js'
import { type MoveKind, pack, type SearchBounds, unpack, type Used } from './bounds.js'
import { Canonical, sort, type StateNumbers } from './canonical.js'
import type { Outlook } from './spent.js'
import { type SearchedHostOptions, stepHost } from './hostStep.js'
import { type MoveOutcome, Tables } from './tables.js'

/** A move, as numbers. During `visit`, it is the move that leads to the new state. */
export interface Move {
  kind: MoveKind
  server: number
  argument: number
  /** The messages that are lost after the move, because the network is full. */
  lost: ReadonlyArray<number>
  /** The permutation of the servers that made the state canonical. */
  permutation: number
}

export interface ExploreOptions extends SearchedHostOptions {
  readonly bounds: SearchBounds
  readonly settings: Settings
  /** True: states that differ only in the names of the servers count as one. */
  readonly symmetry: boolean
  /**
   * True: messages that can change nothing any more are left out; see spent.ts. Otherwise the search reaches the same
   * states of servers and disks through many more states.
   */
  readonly forget: boolean
}

/** Finds the states that may follow a state. */
export class Successors {
  readonly ids: ReadonlyArray<NodeId>
  readonly stride: number
  readonly tables: Tables
  /** The new state during `visit`, and the move that led to it. */
  readonly next: StateNumbers
  readonly move: Move = { kind: 'timeout', server: 0, argument: 0, lost: [], permutation: 0 }
  private readonly canonical: Canonical
  private readonly servers: number
  private onState: () => void = () => undefined

  constructor(private readonly options: ExploreOptions) {
    const { servers, messages } = options.bounds
    this.servers = servers
    this.ids = Array.from({ length: servers }, (_, i) => nodeId(`n${i + 1}`))
    this.stride = servers + messages + 2
    this.tables = new Tables(this.ids, options, options.symmetry)
    this.next = new Int32Array(this.stride)
    this.canonical = new Canonical(this.tables, servers, this.stride)
  }

  /** The first state: all servers have started, with empty disks. */
  initial(): StateNumbers {
    const { ids, tables, stride, options } = this
    const disk = fresh(logFrom({ index: logIndex(0), term: term(0), configuration: votersOnly(ids) }))
    const hosts = ids.map((id) => {
      const host = { server: restart(id, options.settings, disk), disk, unsynced: [], waiting: [], flushDue: false }
      return tables.host(stepHost(host, { _tag: 'Crashes', survive: 0 }, options).host)
    })
    const state = new Int32Array(stride)
    state.set(hosts)
    state[stride - 1] = 1
    return state
  }

  /**
   * Calls `visit` for each state that may follow the one at `at` in `states`. The state is then in `next`, and the move
   * that leads to it in `move`. Throws the `InvariantViolation` of a move that breaks an invariant.
   */
  from(states: StateNumbers, at: number, visit: () => void): void {
    const { bounds, forget } = this.options
    const { tables, servers, move } = this
    this.onState = visit
    const used = unpack(states[at + this.stride - 2]!)
    for (let server = 0; server < servers; server++) {
      const host = states[at + server]!
      const { server: now, unsynced, flushDue } = tables.hosts.at(host)
      const act = (kind: MoveKind, argument: number, using: Used = used): void => {
        move.kind = kind
        move.server = server
        move.argument = argument
        this.happens(states, at, tables.outcome(host, kind, argument), using, -1)
      }
      if (now.role._tag === 'Leader') {
        if (used.heartbeats < bounds.heartbeats) act('heartbeat', 0, { ...used, heartbeats: used.heartbeats + 1 })
        if (used.changes < bounds.changes) {
          // Skip a change that is refused: it leaves the leader as it was.
          for (let removed = 0; removed < servers; removed++)
            if (tables.outcome(host, 'change', removed).host !== host) act('change', removed, { ...used, changes: used.changes + 1 })
        }
        if (used.entries < bounds.entries) act('propose', used.entries + 1, { ...used, entries: used.entries + 1 })
      } else if (now.currentTerm < bounds.terms && (now.role._tag !== 'PreCandidate' || now.role.votes.length === 0)) {
        // A server that has asked once and got no answer would ask the same again.
        act('timeout', 0)
      }
      if (flushDue) act('flush', 0)
      for (let count = 1; count <= now.writeProgress.pending.length; count++) act('persist', count)
      if (used.crashes < bounds.crashes) {
        for (let survive = 0; survive <= unsynced.length; survive++) act('crash', survive, { ...used, crashes: used.crashes + 1 })
      }
    }
    const hosts = states.subarray(at, at + servers)
    for (let slot = servers; slot < servers + bounds.messages; slot++) {
      const message = states[at + slot]!
      // Equal messages stand side by side, because they are sorted: deliver only one of them.
      if (message === 0 || (slot > servers && states[at + slot - 1] === message)) continue
      const server = tables.receiver(message)
      const host = states[at + server]!
      const outcome = tables.outcome(host, 'deliver', message)
      // Skip a message that changes nothing: all that can follow without it can follow with it.
      if (forget && tables.leadsNowhere(host, outcome, hosts, this.outlook(used))) continue
      move.kind = 'deliver'
      move.server = server
      move.argument = message
      this.happens(states, at, outcome, used, slot)
      if (used.duplicates === bounds.duplicates) continue
      move.kind = 'duplicate'
      this.happens(states, at, outcome, { ...used, duplicates: used.duplicates + 1 }, -1)
    }
  }

  private readonly pool: number[] = []

  outlookOf(state: StateNumbers): Outlook {
    return this.outlook(unpack(state[this.stride - 2]!))
  }
  private outlook({ heartbeats, crashes }: Used): Outlook {
    const { bounds, silences } = this.options
    return {
      lastTerm: bounds.terms,
      silenceMatters: silences > 0 && heartbeats < bounds.heartbeats,
      crashes: crashes < bounds.crashes,
    }
  }

  private happens(states: StateNumbers, at: number, outcome: MoveOutcome, used: Used, arrived: number): void {
    const { next, stride, servers, move, tables, pool, ids } = this
    if (outcome.violation !== null) throw outcome.violation
    for (let i = 0; i < servers; i++) next[i] = states[at + i]!
    const before = next[move.server]!
    next[move.server] = outcome.host
    shorten(pool, 0)
    for (let slot = servers; slot < stride - 2; slot++) {
      let message = states[at + slot]!
      if (message === 0 || slot === arrived) continue
      for (const renumbering of outcome.renumberings) message = tables.renumberedMessage(message, renumbering)
      pool.push(message)
    }
    for (const renumbering of outcome.renumberings) {
      const follower = ids.indexOf(renumbering.follower)
      next[follower] = tables.renumberedHost(next[follower]!, renumbering)
    }
    for (const message of outcome.sent) pool.push(message)
    let history = states[at + stride - 1]!
    if (tables.view(before) !== tables.view(outcome.host))
      history = tables.observe(
        history,
        ids.map((_, i) => next[i]!),
      )
    next[stride - 2] = pack(used)
    next[stride - 1] = history
    const outlook = this.outlook(used)
    if (!outlook.crashes) for (let i = 0; i < servers; i++) next[i] = tables.afterLastRestart(next[i]!)
    if (this.options.forget) {
      // Drop a crash or a duplicate that changed nothing: the same states follow from the state before it.
      if (move.kind === 'crash' && next[move.server] === (outlook.crashes ? before : tables.afterLastRestart(before))) return
      const now = (message: number): number =>
        outcome.renumberings.reduce((it, renumbering) => tables.renumberedMessage(it, renumbering), message)
      if (move.kind === 'duplicate' && !this.matters(now(move.argument), outlook)) return
      this.forget(outlook)
    }
    this.fitMessages(pool)
  }

  /** Drops the messages in flight that can change nothing any more. */
  private forget(outlook: Outlook): void {
    const { pool } = this
    sort(pool, 0, pool.length)
    let kept = 0
    for (const message of pool) if (this.matters(message, outlook, kept > 0 && pool[kept - 1] === message)) pool[kept++] = message
    shorten(pool, kept)
  }

  private matters(message: number, outlook: Outlook, again = false): boolean {
    const { tables, next } = this
    return !tables.isSpent(message, next, outlook) && !(again && tables.onceIsEnough(message, next, outlook))
  }

  /** Goes on with the messages in flight. If there are too many, it goes on once for each choice that fits. */
  private fitMessages(inFlight: ReadonlyArray<number>): void {
    const capacity = this.options.bounds.messages
    const tooMany = inFlight.length - capacity
    if (tooMany <= 0) {
      this.move.lost = none
      this.visit(inFlight)
      return
    }
    const hosts = this.next.slice()
    eachLoss(inFlight, tooMany, (kept, lost) => {
      this.next.set(hosts)
      this.move.lost = lost
      this.visit(kept)
    })
  }

  private visit(inFlight: ReadonlyArray<number>): void {
    const { next, servers, move, stride } = this
    for (let i = servers; i < stride - 2; i++) next[i] = inFlight[i - servers] ?? 0
    sort(next, servers, stride - 2)
    move.permutation = this.canonical.rename(next)
    this.onState()
  }
}

/** Setting `length` leaves the compiled code, and gives the array's memory away. */
const shorten = (numbers: number[], length: number): void => {
  while (numbers.length > length) numbers.pop()
}

const none: ReadonlyArray<number> = []

export const isViolation = (error: unknown): error is InvariantViolation => error instanceof InvariantViolation

/**
 * Calls `visit` with every different way to lose `count` of these messages. It gets the kept ones and the lost ones.
 */
const eachLoss = (
  messages: ReadonlyArray<number>,
  count: number,
  visit: (kept: ReadonlyArray<number>, lost: ReadonlyArray<number>) => void,
): void => {
  const ordered = [...messages].sort((a, b) => a - b)
  const choose = (from: number, kept: ReadonlyArray<number>, lost: ReadonlyArray<number>): void => {
    if (lost.length === count) visit([...kept, ...ordered.slice(from)], lost)
    if (lost.length === count || from === ordered.length) return
    const message = ordered[from]!
    choose(from + 1, kept, [...lost, message])
    // Of equal messages, lose the first ones: any other choice leaves the same messages.
    let equal = from + 1
    while (ordered[equal] === message) equal++
    choose(equal, [...kept, ...ordered.slice(from, equal)], lost)
  }
  choose(0, [], [])
}
