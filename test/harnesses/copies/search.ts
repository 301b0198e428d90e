import { voterSets } from '../../../src/raft/state/configuration.js'
import type { Log } from '../../../src/raft/state/log.js'
import type { Inspection } from '../../../streams/loop/run.js'
import { seeded } from '../../../streams/testing/random.js'
import { oneOf, whole } from '../../../streams/testing/simulate/random.js'
import { utf8 } from '../../../streams/wire/codec.js'
import { overlookedIn } from './comparisons.js'
import { type Copy, ids, type Machine, Machines } from './machines.js'
import { isPrefix, type Process } from './process.js'

/*
 * Puts back copies of any disks, or of whole machines with their memory, at any moment, among kills and cuts. Such a
 * fault may lose acknowledged writes, so the checkers of `simulate` do not hold. These rules do (docs/guarantees.md).
 */

export const rules = {
  sameStates: 'no two ready servers have different states',
  named: 'a server with another state is named',
  keepsCommitted: 'no snapshot replaces what a server has committed',
  compares: 'no follower passes over a differing entry that it and its leader both hold',
  stepsDown: 'a leader steps down when it hears of a commit that it has forgotten',
  asksPeers: 'an only voter leads only when one of its peers has answered',
  noFalseAlarm: 'without copies, all servers get ready and report nothing',
  noCrash: 'no server breaks an invariant',
} as const

/** What is put back. */
export const kinds = ['disks', 'memory', 'nothing'] as const
export type Kind = (typeof kinds)[number]

export interface Violation {
  readonly rule: (typeof rules)[keyof typeof rules]
  readonly why: string
}

export interface Searched {
  readonly violations: ReadonlyArray<Violation>
  /** True if the servers end with different states, so that the rules had something to find. */
  readonly hasForked: boolean
  /** True if ready servers differ within the documented limit of reverts with memory. */
  readonly hasMetLimit: boolean
  readonly story: ReadonlyArray<string>
}

/** After this time without faults, every server has heard of every other one. */
const calmMs = 5_000

class Search {
  readonly story: string[] = []
  readonly violations = new Map<Violation['rule'], string>()
  readonly machines: Machines
  hasMetLimit = false
  /** The term of each word that a server has applied. */
  private readonly terms = new Map<string, number>()
  /** The words that a follower has overlooked at an election. */
  private readonly overlooked = new Set<string>()
  /** The logs at the end of the last tick, when the packets left that arrive now. */
  private logs = new Map<string, Log | undefined>()
  private readonly random: () => number
  private readonly copies = new Map<Machine, Copy[]>()
  private words = 0

  constructor(
    seed: number,
    private readonly kind: Kind,
  ) {
    this.random = seeded(Math.imul(seed, 0x9e3779b1) + kinds.indexOf(kind))
    this.machines = new Machines(this.random)
    this.machines.onTick = () => {
      const { processes } = this.machines
      for (const process of processes) this.checkProcess(process)
      this.logs = new Map(processes.map(({ origin, server }) => [origin.id, server?.log]))
    }
  }

  run(): void {
    const { machines, random } = this
    const grows = random() < 0.25
    if (grows) this.beginAlone()
    for (const machine of machines.all) machine.start()
    this.busy(grows ? 4_000 : 3_000)
    for (let rounds = whole(random, { min: 1, max: 2 }); rounds > 0; rounds--) {
      this.faults(() => this.take(this.some()))
      this.faults(() => undefined)
      this.faults(() => this.putBack(this.some()))
    }
    this.tell('all is healed')
    for (const machine of machines.all) machine.isCutOff = false
    for (let ms = 0; ms < calmMs; ms += 1_000) {
      for (const machine of machines.all) machine.start()
      this.busy(1_000, 400)
    }
    machines.pass(1_500)
    this.checkEnd()
  }

  /** The cluster grows from one replica, of which there is a copy. */
  private beginAlone(): void {
    const first = this.machines.all[0]!
    first.peers = [first.id]
    first.start()
    this.busy(500)
    first.kill()
    first.peers = ids
    this.take([first])
  }

  /** Does `act` once or twice, among other faults. */
  private faults(act: () => void): void {
    const { random, machines } = this
    for (let count = whole(random, { min: 1, max: 2 }); count > 0; count--) {
      act()
      for (const machine of machines.all) this.disturb(machine)
      this.busy(whole(random, { min: 50, max: oneOf(random, [500, 2_500]) }))
    }
  }

  private disturb(machine: Machine): void {
    const { id, running, isCutOff } = machine
    const chance = this.random()
    if (running === null ? chance < 0.7 : chance < 0.1) {
      this.tell(`${id} ${running === null ? 'starts' : 'is killed'}`)
      machine[running === null ? 'start' : 'kill']()
    }
    machine.isCutOff = this.random() < 0.15
    if (machine.isCutOff !== isCutOff) this.tell(`${id} is ${isCutOff ? 'connected' : 'cut off'}`)
  }

  private some(): ReadonlyArray<Machine> {
    const { all } = this.machines
    const chosen = all.filter(() => this.random() < 0.65)
    return chosen.length > 0 ? chosen : [oneOf(this.random, all)]
  }

  private take(machines: ReadonlyArray<Machine>): void {
    for (const machine of machines) {
      this.copies.set(machine, [...(this.copies.get(machine) ?? []), machine.copy(this.kind === 'memory')])
      this.tell(`${machine.id} is copied`)
    }
  }

  private putBack(machines: ReadonlyArray<Machine>): void {
    for (const machine of this.kind === 'nothing' ? [] : machines) {
      const copies = this.copies.get(machine) ?? []
      if (copies.length === 0) continue
      const copy = oneOf(this.random, copies)
      machine.putBack(copy)
      this.tell(`${machine.id} gets its copy ${copies.indexOf(copy) + 1} of ${'memory' in copy ? 'disk and memory' : 'the disk'}`)
    }
  }

  /** Clients write at any server. */
  private busy(ms: number, pauseMs = oneOf(this.random, [60, 200, 600])): void {
    const { machines, random } = this
    for (const until = machines.nowMs + ms; machines.nowMs < until;) {
      oneOf(random, machines.all).running?.take(`w${++this.words}`)
      machines.pass(Math.min(until - machines.nowMs, whole(random, { min: 1, max: pauseMs })))
    }
  }

  private checkProcess(process: Process): void {
    const { origin, server, stopReason, hasLostWords } = process
    const { id, peers } = origin
    for (const { command, term } of process.commits.splice(0)) this.terms.set(command, term)
    if (stopReason !== undefined && stopReason !== 'NetworkFailed') this.fail(rules.noCrash, process.reports.at(-1)!)
    // After a revert with memory, a snapshot of the same term may replace committed entries.
    if (hasLostWords && this.kind !== 'memory') this.fail(rules.keepsCommitted, `${id} has lost words that it had applied`)
    for (const step of process.steps.splice(0)) this.checkStep(step)
    const leadsAlone = server?.role._tag === 'Leader' && voterSets(server.log.configuration).flat().length === 1
    if (leadsAlone && peers.length === 3 && !process.hasHeardOthers) this.fail(rules.asksPeers, `${id} leads, and has heard nobody`)
  }

  private checkStep(step: Inspection): void {
    const { id, log } = step.before
    if (overhearsCommit(step)) this.fail(rules.stepsDown, `${id} leads on`)
    const overlooked = overlookedIn(step, (leader) => this.logs.get(leader))
    if (overlooked === null) return
    const word = utf8.decode(log.at(overlooked.index)!.command)
    if (overlooked.isAtElection && this.kind === 'memory') this.overlooked.add(word)
    if (!this.overlooked.has(word)) this.fail(rules.compares, `${id} accepts another entry ${overlooked.index} by its term`)
  }

  private checkEnd(): void {
    const { processes } = this.machines
    const ready = processes.filter(({ health }) => health.isReady)
    const reports = processes.flatMap(reportsOf)
    for (const process of processes) this.tell(`${process.origin.id}: ${process.health.reason ?? 'ready'}`)
    for (const one of processes) {
      const other = ready.find((other) => differ(one, other))
      if (other === undefined) continue
      const at = one.words.findIndex((word, i) => word !== other.words[i])
      const why = `word ${at + 1} is ${one.words[at]} at ${one.origin.id}, and ${other.words[at]} at ${other.origin.id}`
      if (!ready.includes(one) && reports.length > 0) continue
      if (this.isWithinLimit(one, other, at)) this.hasMetLimit = true
      else this.fail(ready.includes(one) ? rules.sameStates : rules.named, why)
    }
    if (this.kind === 'nothing' && (ready.length < ids.length || reports.length > 0))
      this.fail(rules.noFalseAlarm, reports[0] ?? `only ${ready.length} are ready`)
  }

  /**
   * The limit in docs/guarantees.md: a reverted leader has appended a second word at one index of its old term. The
   * rule `compares` leaves two ways for that to pass: a log was compacted, or the logs met at an election.
   */
  private isWithinLimit(one: Process, other: Process, at: number): boolean {
    const [a, b] = [one, other].map(({ words }) => this.terms.get(words[at]!))
    const isOverlooked = [one, other].some(({ words }) => words.slice(at).some((word) => this.overlooked.has(word)))
    return this.kind === 'memory' && a !== undefined && a === b && (isOverlooked || one.origin.snapshotEvery < one.words.length)
  }

  private fail(rule: Violation['rule'], why: string): void {
    if (!this.violations.has(rule)) this.violations.set(rule, why)
  }

  private tell(what: string): void {
    const states = this.machines.all.map(({ running }) => {
      const { role, currentTerm, commitIndex, log } = running?.server ?? {}
      return role === undefined ? '-' : `${role._tag[0]} T${currentTerm} ${log!.base.index}/${commitIndex}/${log!.lastIndex}`
    })
    this.story.push(`${String(this.machines.nowMs).padStart(6)}  ${what.padEnd(44)}  ${states.join('  ')}`)
  }
}

/** True if a leader leads on, although an answer names a commit of its term that it does not know. */
const overhearsCommit = ({ event, after, effects }: Inspection): boolean => {
  if (event._tag !== 'Received' || event.message._tag !== 'AppendEntriesReply' || after.role._tag !== 'Leader') return false
  const { conflict } = event.message
  return conflict?.term === after.currentTerm && conflict.index > after.commitIndex && !effects.some(({ _tag }) => _tag === 'Ignored')
}

const reportsOf = ({ reports, health }: Process): ReadonlyArray<string> => [
  ...reports,
  ...health.conditions.flatMap(({ _tag, message }) => (_tag.startsWith('OtherHistory') ? message : [])),
]

const differ = (a: Process, b: Process): boolean => !isPrefix(a.words, b.words) && !isPrefix(b.words, a.words)

/** One run. The same seed gives the same run. */
export const searchCopies = (seed: number, kind: Kind): Searched => {
  const search = new Search(seed, kind)
  search.run()
  const { processes } = search.machines
  return {
    violations: [...search.violations].map(([rule, why]) => ({ rule, why })),
    hasForked: processes.some((one) => processes.some((other) => differ(one, other))),
    hasMetLimit: search.hasMetLimit,
    story: search.story,
  }
}
