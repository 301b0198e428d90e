import type { NodeId } from '../../../src/raft/ids.js'
import { type Configuration, membersOf, type Simple } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { createRaft, type Raft } from '../../server/createRaft.js'
import type { Membership } from '../../server/contract/membershipRequest.js'
import type { Storage } from '../../storage/storage.js'
import { allChecks } from '../checkers/all.js'
import { Checks } from '../checkers/checker.js'
import { isFollowed, newestLeader } from '../checkers/recovers.js'
import { seeded } from '../random.js'
import type { OperatorChange } from './change.js'
import type { SimulationContext, Startable } from './context.js'
import { oneOf } from './random.js'
import type { SimulatedGroup } from './group.js'
import { hashStep } from './hashStep.js'
import { hasLostDisk, latestMembers, leavesMajority } from './members.js'

/** A command is proposed at one of the servers about so often. */
const proposeEveryMs = 150
/** Its operator looks so often whether a disk is new. Else it takes a vote away in one case of twenty. */
const operateEveryMs = 250
const demotes = 0.05

/**
 * A group that runs on the machines of a simulation beside the first one: one crash, one disk, one clock and one link
 * for both. It has its own log, members and checks. It draws nothing from the random numbers of the first group.
 */
export class OtherGroup implements Startable, SimulatedGroup {
  private readonly checks = new Checks(allChecks)
  readonly observer = { checks: this.checks }
  readonly changes = new Set<Membership>()
  private readonly servers = new Map<NodeId, Raft>()
  private readonly random: () => number
  private proposed = 0

  constructor(
    readonly group: number,
    seed: number,
    private readonly context: SimulationContext,
  ) {
    this.random = seeded(seed)
    this.propose()
    this.operate()
  }

  get machines(): SimulatedGroup['machines'] {
    return this.context.machines
  }

  get firstSize(): number {
    return this.context.firstSize
  }

  get configuration(): Configuration | null {
    return newestLeader(this.running())?.log.configuration ?? this.checks.record.configuration?.configuration ?? null
  }

  start(id: NodeId, storage: Storage, options: Parameters<Startable['start']>[2]): Raft {
    const { observer, network, step } = this.context
    const random = seeded(Math.floor(this.random() * 2 ** 32))
    const raft = createRaft({ ...options, id, network: network.host(id).group(this.group), storage, random, step })
    raft.inspect$.subscribe((inspection) => observer.attempt(() => this.stepped(inspection)))
    raft.stopped$.subscribe(() => this.servers.delete(id))
    this.servers.set(id, raft)
    raft.start()
    return raft
  }

  /** True if a majority follows a leader, every server that runs has applied everything, and every disk is admitted. */
  get hasRecovered(): boolean {
    const running = this.running()
    const leader = newestLeader(running)
    if (leader === null || !isFollowed(leader, running)) return false
    const areAdmitted = !membersOf(leader.log.configuration).some((member) => hasLostDisk(this, member))
    return areAdmitted && running.every(({ lastApplied }) => lastApplied >= leader.commitIndex - 1)
  }

  private running(): ReadonlyArray<Server> {
    const { servers } = this.checks.record
    return [...this.servers.keys()].flatMap((id) => servers.get(id)?.now ?? [])
  }

  private stepped(step: Inspection): void {
    const { observer } = this.context
    if (observer.violation !== null) return
    hashStep(observer.hash, step)
    const broken = this.checks.see(step)
    if (broken !== null) observer.fail(broken.name, `group ${this.group}: ${broken.message}`)
  }

  /** What the operator asks for next: new disks are admitted, and learners vote again. */
  private nextChange({ voters, learners }: Simple): OperatorChange | null {
    const lost = [...voters, ...learners].find((member) => hasLostDisk(this, member))
    if (lost !== undefined) {
      const { id, incarnation } = this.machines.find((machine) => machine.id === lost.id)!
      return { remove: [id], add: [{ id, incarnation }] }
    }
    if (learners.length > 0) return { promote: learners.map(({ id }) => id) }
    return voters.length > 2 && this.random() < demotes ? { demote: [oneOf(this.random, voters).id] } : null
  }

  private operate(): void {
    this.context.scheduler.schedule(() => this.operate(), operateEveryMs)
    const leader = newestLeader(this.running())
    const members = latestMembers(this)
    const change = leader === null || members === null || this.changes.size > 0 ? null : this.nextChange(members)
    if (change === null || !leavesMajority(this, change)) return
    this.changes.add(change)
    this.servers
      .get(leader!.id)!
      .changeMembership(change)
      .progress$.subscribe({ complete: () => this.changes.delete(change) })
  }

  private propose(): void {
    const servers = [...this.servers.values()]
    if (servers.length > 0)
      oneOf(this.random, servers)
        .propose(Uint8Array.of(this.group, this.proposed++ & 255))
        .receive()
    this.context.scheduler.schedule(() => this.propose(), proposeEveryMs)
  }
}
