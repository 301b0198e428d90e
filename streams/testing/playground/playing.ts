import type { Message } from '../../../src/raft/messages.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { memberOf } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { type MemoryNetwork, memoryNetwork } from '../../network/memory/memoryNetwork.js'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { allChecks } from '../checkers/all.js'
import { Checks, type Violation } from '../checkers/checker.js'
import { newestLeader } from '../checkers/recovers.js'
import { ask } from '../scenario/asking.js'
import type { Happening, Seen } from '../scenario/happening.js'
import { crash, type Stage, start } from '../scenario/player.js'
import { hashStep } from '../simulate/hashStep.js'
import { nameOf } from '../simulate/names.js'
import { TraceHash } from '../simulate/traceHash.js'
import { PlaygroundMachine } from './machine.js'
import { type Action, type Deed, maxActions, maxRunMs, type Script } from './script.js'
import { actionText } from './text.js'

/** A message in flight. A lost one never arrives. */
export interface InFlight {
  readonly message: Message
  readonly fromMs: number
  readonly untilMs: number
}

/** The name of a link, whichever way. */
const linkOf = (a: string, b: string): string => [a, b].sort().join(' ')

/** The servers of a group, if there are several groups. */
const copies = 3

/** The machines on which a group begins: all for a single one, else three in a row. */
const machinesOf = ({ servers, groups }: Script, group: number): ReadonlyArray<NodeId> =>
  Array.from({ length: groups === 1 ? servers : Math.min(copies, servers) }, (_, i) => nameOf(((group + i) % servers) + 1)).sort()

/** The distance between the seeds of two groups. */
const seedsBetween = 1_000

/** The most happenings that are kept for a picture. The older half goes first. */
const maxHappenings = 20_000

/**
 * A run of a script: real servers in virtual time. It goes to a later time with `runUntil`; for an earlier one, make
 * another `Playing` of the same script. The size of these steps changes nothing.
 *
 *     const playing = new Playing(script)
 *     playing.runUntil(500)
 *     playing.hash // covers every step and every action up to 500 ms
 */
export class Playing {
  private readonly scheduler = new VirtualScheduler()
  private readonly network: MemoryNetwork
  private readonly stage: Stage
  private readonly byName = new Map<NodeId, PlaygroundMachine>()
  private readonly checks = new Checks(allChecks)
  private readonly history = new TraceHash()
  /** Those of the script, and what was done by hand. The first `done` of them have run. */
  private readonly actions: Action[]
  private done = 0
  private readonly cutLinks = new Set<string>()
  /** In the order of their departure. All take the same time. */
  private readonly messages = new Map<Message, InFlight>()
  /** The last things that happened, for a picture. */
  happenings: Happening[] = []
  /** Why an action has failed so far, such as `NotLeader`, by its place among the actions. */
  readonly failures = new Map<number, string>()
  /** The first property that did not hold. The run goes on. */
  violation: Violation | null = null
  steps = 0

  /** `group` gives each of several groups timeouts of its own. */
  constructor(
    private readonly given: Script,
    private readonly group = 0,
  ) {
    const { delayMs, heartbeatMs, electionTimeoutMs, rules, actions } = given
    const { scheduler } = this
    this.actions = [...actions]
    this.network = memoryNetwork({ scheduler, delayMs: { min: delayMs, max: delayMs } })
    const tuning = { ...(rules === 'paper' ? figure2Settings : {}), heartbeatMs, electionTimeoutMs }
    this.stage = { tuning, snapshotEvery: null, network: this.network, scheduler }
    const members = machinesOf(given, group)
    for (const id of members) this.enter(id, members)
  }

  get nowMs(): number {
    return this.scheduler.now()
  }

  /** A hash of all that happened so far. */
  get hash(): string {
    return this.history.hex
  }

  get machines(): ReadonlyArray<PlaygroundMachine> {
    return [...this.byName.values()]
  }

  /** The state of a server, also of one that is down: its last one. */
  stateOf(id: NodeId): Server | null {
    return this.checks.record.servers.get(id)?.now ?? null
  }

  /** The server that leads in the newest term. */
  get leader(): PlaygroundMachine | null {
    const running = this.machines.flatMap(({ id, running }) => (running === null ? [] : (this.stateOf(id) ?? [])))
    const leader = newestLeader(running)
    return leader === null ? null : this.byName.get(leader.id)!
  }

  get inFlight(): ReadonlyArray<InFlight> {
    return [...this.messages.values()].filter(({ untilMs }) => untilMs > this.nowMs)
  }

  /** True if no message passes between the two. */
  isCut(a: NodeId, b: NodeId): boolean {
    return this.hasCutLink(a, b) || this.byName.get(a)?.isCutOff !== this.byName.get(b)?.isCutOff
  }

  /** True if the link between the two is cut, whether or not one of them is cut off. */
  hasCutLink(a: NodeId, b: NodeId): boolean {
    return this.cutLinks.has(linkOf(a, b))
  }

  /** The script that gives this run, up to now. Actions that are still to come stay in it. */
  get script(): Script {
    return { ...this.given, untilMs: this.nowMs, actions: [...this.actions] }
  }

  /**
   * Does something by hand, and runs the millisecond in which it is done. All actions that were still to come are
   * dropped: the run is a fork of the old one now. False if the run is too long for it.
   */
  act(deed: Deed, server: NodeId, detail = ''): boolean {
    const atMs = this.nowMs + 1
    if (this.done >= maxActions || atMs > maxRunMs) return false
    this.actions.splice(this.done, Number.POSITIVE_INFINITY, { atMs, deed, server, detail })
    this.runUntil(atMs)
    return true
  }

  /** Runs up to and including `timeMs`, with all actions until then. */
  runUntil(timeMs: number): void {
    for (let next = this.actions[this.done]; next !== undefined && next.atMs <= timeMs; next = this.actions[this.done]) {
      const place = this.done++
      if (next.atMs > this.nowMs) {
        this.scheduler.runUntil(next.atMs - 1)
        this.scheduler.moveTo(next.atMs)
      }
      this.history.text(actionText(next))
      this.perform(next, (tag) => this.failures.set(place, tag))
    }
    this.scheduler.runUntil(timeMs)
  }

  private enter(id: NodeId, members: ReadonlyArray<NodeId>): PlaygroundMachine {
    const script = { ...this.given, seed: this.given.seed + this.group * seedsBetween }
    const machine = new PlaygroundMachine(id, members, script, this.scheduler, (seen) => this.saw(id, seen))
    this.byName.set(id, machine)
    this.wire()
    this.start(machine)
    return machine
  }

  private wire(): void {
    for (const a of this.byName.keys()) {
      for (const b of this.byName.keys()) {
        if (this.isCut(a, b)) this.network.cutOneWay(a, b)
        else this.network.mend(a, b)
      }
    }
  }

  private start(machine: PlaygroundMachine): void {
    if (machine.running !== null) return
    const running = start(machine, this.stage, machine.randomForRun())
    running.stopped$.subscribe((reason) => {
      if (machine.running !== running || reason._tag === 'Killed') return
      machine.running = null
      machine.emit({ _tag: 'Stopped' })
      const message = 'message' in reason ? reason.message : reason._tag
      this.violation ??= { name: 'no server stops by itself', at: this.nowMs, message: `${machine.id}: ${message}` }
    })
  }

  private saw(id: NodeId, seen: Seen): void {
    const at = this.nowMs
    if (this.happenings.length >= maxHappenings) this.happenings = this.happenings.slice(maxHappenings / 2)
    this.happenings.push({ ...seen, at, id })
    if (seen._tag === 'Stepped') this.stepped(seen.step)
    if (seen._tag === 'Arrived') this.messages.delete(seen.message)
    if (seen._tag === 'Sent') this.sent(seen.message, at)
  }

  private sent(message: Message, fromMs: number): void {
    for (const [lost, { untilMs }] of this.messages) {
      if (untilMs >= fromMs) break
      this.messages.delete(lost)
    }
    this.messages.set(message, { message, fromMs, untilMs: fromMs + this.given.delayMs })
  }

  private stepped(step: Inspection): void {
    this.steps++
    hashStep(this.history, step)
    const violation = this.checks.see(step)
    this.violation ??= violation
  }

  private perform({ deed, server, detail }: Action, onFailure: (tag: string) => void): void {
    const machine = this.byName.get(server)
    if (deed === 'add') return this.add(server, onFailure)
    if (machine === undefined) return
    switch (deed) {
      case 'crash':
        if (machine.running !== null) crash(machine)
        return
      case 'restart':
        return this.start(machine)
      case 'wipe':
        if (machine.running !== null) crash(machine)
        machine.wipe()
        return this.start(machine)
      case 'cut':
        if (detail === '') machine.isCutOff = true
        else this.cutLinks.add(linkOf(server, detail))
        return this.wire()
      case 'heal':
        if (detail === '') machine.isCutOff = false
        else this.cutLinks.delete(linkOf(server, detail))
        return this.wire()
      case 'slow':
        machine.fsyncMs = Number(detail)
        return
      case 'remove':
        return ask(this.leader ?? machine, { what: `remove ${server}`, sign: '−' }, onFailure)
      case 'lead':
        return ask(this.leader ?? machine, { what: `transfer ${server}`, sign: '→' }, onFailure)
      case 'propose':
        return ask(machine, { what: 'propose', sign: detail }, onFailure)
    }
  }

  private add(server: NodeId, onFailure: (tag: string) => void): void {
    if (this.given.groups > 1 && !this.byName.has(server)) return
    const machine = this.byName.get(server) ?? this.enter(server, [])
    this.start(machine)
    const leader = this.leader ?? machine
    const configuration = this.stateOf(leader.id)?.log.configuration
    const isMember = configuration !== undefined && memberOf(configuration, server) !== undefined
    // A member that lost its disk is replaced by itself with its new one.
    ask(leader, { what: `${isMember ? `remove ${server} ` : ''}add ${server}`, sign: '+' }, onFailure)
  }
}
