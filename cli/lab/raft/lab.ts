import type { ApplyMsg, LabRaft, MemoryPersister, Rf } from '../../../streams/lab.js'
import { Cluster, type ClusterSetup } from '../cluster.js'
import type { Script } from '../script.js'
import { expectFields, misfit } from '../shape.js'
import type { Command, Setting } from '../subject.js'
import { Services, show } from './service.js'

export interface LabSetup extends ClusterSetup {
  /** True: every server's service takes a snapshot at 9, 19, 29 … */
  readonly snapshots: boolean
}

const snapshotInterval = 10

/** What these functions must return. */
const returns = {
  make: { start: 'function', getState: 'function', snapshot: 'function', kill: 'function', receive: 'function' },
  start: { index: 'number', term: 'number', isLeader: 'boolean' },
  getState: { term: 'number', isLeader: 'boolean' },
} as const

/** A cluster as the Raft lab sets it up, and the questions that its tests ask. */
export class Lab extends Cluster<LabRaft<Command>> {
  private readonly services: Services
  private readonly snapshots: boolean
  /** How often each server has started. */
  private readonly starts: number[] = []

  constructor(setting: Setting, { snapshots, ...setup }: LabSetup) {
    super(setting, setup)
    this.snapshots = snapshots
    this.services = new Services(this.servers)
    for (const i of this.all) this.start(i)
  }

  protected launch(i: number, persister: MemoryPersister): LabRaft<Command> {
    const { make, scheduler, random } = this.setting
    const startNumber = (this.starts[i] = (this.starts[i] ?? 0) + 1)
    const snapshot = persister.readSnapshot()
    this.judge(this.services.restart(i, this.snapshots && snapshot.length > 0 ? snapshot : null))
    const applyCh = {
      // Ignore a late message from before a restart.
      next: (msg: ApplyMsg<Command>) => {
        if (this.starts[i] === startNumber) this.apply(i, msg)
      },
      error: (error: unknown) => this.breaks(`\`applyCh\` of server ${i} failed: ${String(error)}`),
      complete: () => undefined,
    }
    const raft = this.asking('make', i, () => make(this.endsOf(i), i, persister, applyCh, { scheduler, random }))
    ;(raft as Partial<Rf>).stopped$?.subscribe((why) => {
      if (why._tag !== 'Killed' && why._tag !== 'Closed') this.breaks(`server ${i} stopped: ${why.message}`)
    })
    return this.logged(i, raft)
  }

  override crash(i: number): void {
    this.starts[i]!++
    super.crash(i)
  }

  get commits(): number {
    return this.services.lastIndex
  }

  rf(i: number): LabRaft<Command> {
    return this.server(i)
  }

  /** A random command, different from all others. */
  command(): number {
    return this.below(2 ** 30)
  }

  // The checks of a test.

  /**
   * The leader among the connected servers. If an old leader does not know the new one yet, it is the one of the
   * highest term.
   */
  *oneLeader(): Script<number> {
    for (let look = 0; look < 10; look++) {
      yield 450 + this.below(100)
      const leaderOfTerm = new Map<number, number>()
      for (const i of this.all) {
        if (!this.isConnected(i) || !this.isUp(i)) continue
        const { term, isLeader } = this.rf(i).getState()
        if (!isLeader) continue
        if (leaderOfTerm.has(term)) this.fail(`term ${term} has two leaders, ${leaderOfTerm.get(term)!} and ${i}`)
        leaderOfTerm.set(term, i)
      }
      if (leaderOfTerm.size > 0) return leaderOfTerm.get(Math.max(...leaderOfTerm.keys()))!
      this.log(`no leader: ${this.all.map((i) => this.describe(i)).join(', ')}`)
    }
    return this.fail('expected one leader, got none')
  }

  /** Fails if a connected server believes that it leads. */
  noLeader(): void {
    for (const i of this.all) {
      if (this.isConnected(i) && this.rf(i).getState().isLeader) this.fail(`expected no leader, but server ${i} claims to be one`)
    }
  }

  /** The term of all connected servers. */
  agreedTerm(): number {
    const terms = new Set(this.all.filter((i) => this.isConnected(i)).map((i) => this.rf(i).getState().term))
    if (terms.size > 1) this.fail(`the servers do not agree on a term: ${[...terms].join(', ')}`)
    return [...terms][0] ?? 0
  }

  /** The number of servers that applied something at `index`. */
  countApplied(index: number): number {
    return this.services.countAt(index)
  }

  /** The command that was applied at `index`. */
  appliedAt(index: number): Command | undefined {
    return this.services.commandAt(index)
  }

  noneApplied(index: number, why: string): void {
    const count = this.countApplied(index)
    if (count > 0) this.fail(`${count} applied index ${index} ${why}`)
  }

  /**
   * Proposes `command` to the connected servers until one accepts, and waits until at least `servers` have applied it
   * at the leader's index. Returns that index. With `retry`, it proposes the command again after 2 s.
   */
  *one(command: Command, servers: number, retry: boolean): Script<number> {
    const sinceMs = this.now()
    let offered = 0
    while (this.now() - sinceMs < 10_000) {
      let index = -1
      for (let tried = 0; tried < this.servers && index === -1; tried++) {
        offered = this.next(offered)
        if (!this.isConnected(offered) || !this.isUp(offered)) continue
        const started = this.rf(offered).start(command)
        if (started.isLeader) index = started.index
      }
      if (index === -1) {
        yield 50
        continue
      }
      const acceptedMs = this.now()
      while (this.now() - acceptedMs < 2_000) {
        if (this.countApplied(index) >= servers && this.appliedAt(index) === command) return index
        yield 20
      }
      if (!retry) this.fail(`one(${show(command)}) failed to reach agreement: ${this.countApplied(index)} of ${servers} at index ${index}`)
    }
    return this.fail(`one(${show(command)}) failed to reach agreement on ${servers} servers in 10 s`)
  }

  /**
   * Waits until at least `servers` have applied `index`, and returns the command. Returns undefined if a server's term
   * moves beyond `term` first.
   */
  *wait(index: number, servers: number, term: number | null = null): Script<Command | undefined> {
    let pauseMs = 10
    for (let look = 0; look < 30 && this.countApplied(index) < servers; look++) {
      yield pauseMs
      if (pauseMs < 1_000) pauseMs *= 2
      if (term !== null && this.all.some((i) => this.isUp(i) && this.rf(i).getState().term > term)) return undefined
    }
    const count = this.countApplied(index)
    if (count < servers) this.fail(`only ${count} of ${servers} applied index ${index}`)
    return this.appliedAt(index)
  }

  private describe(i: number): string {
    if (!this.isUp(i)) return `${i} is crashed`
    const { term, isLeader } = this.rf(i).getState()
    return `${i} ${isLeader ? 'leads' : 'follows'} in term ${term}${this.isConnected(i) ? '' : ', cut off'}`
  }

  // The services.

  /** The calls of server `i`. They log the commands that it accepts. */
  private logged(i: number, raft: LabRaft<Command>): LabRaft<Command> {
    return {
      start: (command) => {
        const started = this.asking('start', i, () => raft.start(command))
        if (started.isLeader) this.log(`server ${i} accepts ${show(command)} at index ${started.index} in term ${started.term}`)
        return started
      },
      getState: () => this.asking('getState', i, () => raft.getState()),
      snapshot: (index, snapshot) => this.calling('snapshot', i, () => raft.snapshot(index, snapshot)),
      kill: () => raft.kill(),
      receive: (request) => raft.receive(request),
    }
  }

  /** Calls the code that is judged, and refuses an answer of the wrong kind. */
  private asking<A>(call: keyof typeof returns, i: number, act: () => A): A {
    return expectFields(this.calling(call, i, act), returns[call], `\`${call}\``)
  }

  private judge(wrong: string | null): void {
    if (wrong !== null) this.breaks(wrong)
  }

  private apply(i: number, msg: ApplyMsg<Command>): void {
    const isSnapshot = (msg as ApplyMsg | undefined)?.snapshotValid === true
    const unfit = misfit(msg, isSnapshot ? { snapshotIndex: 'number' } : { commandIndex: 'number' })
    if (unfit !== null) return this.breaks(`\`applyCh\` takes { commandValid, command, commandIndex }, and server ${i} gave it ${unfit}`)
    this.log(
      `server ${i} applies ${msg.snapshotValid ? `a snapshot of ${msg.snapshotIndex}` : `${show(msg.command)} at index ${msg.commandIndex}`}`,
    )
    const wrong = this.services.take(i, msg)
    this.judge(wrong)
    if (wrong !== null || msg.snapshotValid || !this.snapshots) return
    const { commandIndex: index } = msg
    if ((index + 1) % snapshotInterval === 0) this.server(i).snapshot(index, this.services.snapshotAt(i, index))
  }
}
