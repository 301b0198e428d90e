import { membersOf, voterSets } from '../../../src/raft/state/configuration.js'
import { present } from '../../../streams/base/rx/present.js'
import { findings, spread, type Violation } from '../../mutations/scenarios/scenario.js'
import { type Machine, World, writes } from './world.js'
import { Promises } from './promises.js'
import { Jobs } from './jobs.js'

/*
 * Clusters from nothing, under faults. Faults come at random times, and right after the steps of founding, joining and
 * healing. At most a minority of the founders' and of the voters' disks is lost at a time.
 */

export const checks = [
  'one cluster',
  'one leader',
  'no write lost',
  'no stop',
  'heals',
  'ready',
  'stays out',
  'no copy',
  'tick once',
  'every tick',
  'rising tokens',
] as const

export interface Report {
  readonly violations: ReadonlyArray<Violation>
  /** The faults that had an effect, and the events of the replicas, by their kinds. */
  readonly counts: Readonly<Record<string, number>>
  readonly world: World
}

export const simulateReplicas = (seed: number): Report => {
  const world = new World(spread(seed))
  const { say, violations } = findings()
  const counts: Record<string, number> = {}
  const count = (kind: string): void => void (counts[kind] = (counts[kind] ?? 0) + 1)
  const promises = new Promises(world, say)
  const nemesis = new Nemesis(world, count, promises)
  const acknowledged = new Map<string, string>()
  const leaders = new Map<string, string>()
  const clusterOf = ({ disk }: Machine): string => disk.record.founding?.clusterId ?? 'none'

  world.onEvent = ({ _tag }, machine) => {
    count(_tag)
    if (_tag !== 'Waiting' && _tag !== 'Rejected') nemesis.after(machine)
  }
  const configurations = new WeakSet<object>()
  world.onState = (server, machine) => {
    const { role, currentTerm, log } = server
    if (role._tag === 'Candidate' && log.lastIndex === 0 && world.random() < 0.2) nemesis.after(machine)
    if (role._tag !== 'Leader') return
    const term = `term ${currentTerm} of ${clusterOf(machine)}`
    if ((leaders.get(term) ?? machine.disk.incarnation) !== machine.disk.incarnation) say('one leader', `two leaders in ${term}`)
    leaders.set(term, machine.disk.incarnation)
    if (configurations.has(log.configuration)) return
    promises.appended(server)
    nemesis.after(machine)
    configurations.add(log.configuration)
  }

  const jobs = new Jobs(world, say)
  let tokens = 0
  const write = (machine: Machine): void => {
    const token = `w${++tokens}`
    machine.store?.dispatch(writes.made(token)).subscribe(({ _tag }) => {
      if (_tag !== 'Reduced') return
      acknowledged.set(token, clusterOf(machine))
      promises.written.set(token, world.now)
    })
  }

  const look = (): void => {
    promises.judge()
    for (const machine of world.machines) {
      const stopped = machine.store === null ? null : present(machine.store.stopped$)
      if (stopped !== null && !nemesis.replaceDismissed(machine)) say('no stop', `${machine.id}: ${JSON.stringify(stopped)}`)
    }
  }

  for (let n = 1, size = [3, 3, 4, 5, 5, 6][world.whole(0, 5)]!; n <= size; n++) {
    const machine = world.add(`n${n}`)
    world.scheduler.schedule(() => world.start(machine), world.whole(0, n <= 3 ? 1_500 : 5_000))
  }
  // Some clusters are spared until they have five voters. Else few would come as far as a demotion.
  if (world.machines.length >= 5 && world.random() < 0.5) {
    nemesis.isOver = true
    world.until(() => world.voters().length === 5)
    nemesis.isOver = false
    if (world.random() < 0.7) {
      nemesis.strike(nemesis.any(), 'shrink')
      world.run(4_900)
    } else nemesis.strike(nemesis.any(), 'dismiss')
  }
  const endMs = world.now + world.whole(2_000, 16_000)
  while (world.now < endMs) {
    write(nemesis.any())
    if (world.random() < nemesis.rate) nemesis.strike(nemesis.any())
    look()
    world.run(world.whole(100, 700))
  }
  nemesis.end()

  const names = new Set(world.machines.map(({ id }) => id))
  const members = (): ReadonlyArray<Machine> => world.machines.filter((machine) => world.isMember(machine))
  const wanted = names.size >= 5 ? 5 : 3
  const isWhole = (): boolean =>
    members().length === names.size &&
    members().every((machine) => world.isReady(machine)) &&
    world.voters().length >= wanted &&
    ['n1', 'n2', 'n3'].every((id) => world.voters().includes(id))
  if (world.until(() => (look(), isWhole()), 60_000) === null)
    say('heals', `after a minute without faults the voters are [${world.voters().join()}]`)
  else {
    const last = `w${tokens + 1}`
    write(members()[0]!)
    const stateOf = ({ store }: Machine): string => store!.getState().writes
    const isSame = (): boolean => acknowledged.has(last) && members().every((machine) => stateOf(machine) === stateOf(members()[0]!))
    if (world.until(isSame) === null) say('heals', 'a write does not reach all members')
    const all = stateOf(members()[0]!).split(' ')
    const lost = [...acknowledged.keys()].filter((token) => all.filter((one) => one === token).length !== 1)
    if (lost.length > 0) say('no write lost', `${lost.join()} are not in the state once`)
    jobs.judge()
  }
  if (new Set(acknowledged.values()).size > 1)
    say('one cluster', `${[...new Set(acknowledged.values())].join(' and ')} acknowledged writes`)
  counts['ticks'] = jobs.begun.size
  counts['acknowledged'] = acknowledged.size
  for (const machine of world.machines) world.crash(machine)
  return { violations: violations(), counts, world }
}

class Nemesis {
  readonly rate: number
  isOver = false
  private readonly kinds: ReadonlyArray<keyof Nemesis['faults']>
  /** The lost disks that had taken part in an election. */
  private readonly lost: { readonly id: string; readonly incarnation: string }[] = []
  /** The disks whose removal an operator has asked for. */
  private readonly dismissed = new Set<string>()
  private cuts: ReadonlyArray<(from: Machine, to: Machine) => boolean> = []
  private lastAt = 0

  constructor(
    private readonly world: World,
    private readonly count: (kind: string) => void,
    private readonly promises: Promises,
  ) {
    this.rate = 0.05 + 0.3 * world.random()
    this.kinds = (Object.keys(this.faults) as (keyof Nemesis['faults'])[]).filter((kind) => kind === 'wipe' || world.random() < 0.6)
    world.isCut = (from, to) => this.cuts.some((isCut) => isCut(from, to))
    world.maySpeak = (machine) => world.machines.includes(machine) // The network refuses clones.
  }

  any(): Machine {
    return this.world.machines[this.world.whole(0, this.world.machines.length - 1)]!
  }

  /** A step has just happened at this machine. */
  after(machine: Machine): void {
    const { world } = this
    if (world.random() < this.rate)
      world.scheduler.schedule(() => this.strike(world.random() < 0.5 ? machine : this.any()), world.whole(0, 30))
  }

  strike(machine: Machine, kind = this.kinds[this.world.whole(0, this.kinds.length - 1)]!): void {
    if (this.isOver || !this.faults[kind](machine)) return
    this.count(kind)
    this.lastAt = this.world.now
  }

  end(): void {
    const { world } = this
    this.isOver = true
    this.cuts = []
    world.slowness = 0
    world.wrongNames.clear()
    for (const machine of world.machines) world.start(machine)
  }

  /** A replica that has stopped because it was removed gets an empty disk. False for any other. */
  replaceDismissed(machine: Machine): boolean {
    if (!this.dismissed.has(machine.disk.incarnation) || this.world.isMember(machine)) return false
    this.world.wipe(machine)
    return Boolean(this.world.start(machine))
  }

  /** Each returns false if it could do nothing. */
  private readonly faults = {
    crash: (machine: Machine) => this.restart(machine),
    crashAll: () => this.world.machines.map((machine) => this.restart(machine)).includes(true),
    shrink: () => {
      const { world } = this
      const further = world.machines.filter(({ id, store }) => id > 'n3' && store !== null)
      for (const machine of further) {
        world.crash(machine)
        world.scheduler.schedule(() => world.start(machine), world.whole(5_000, 12_000))
      }
      return further.length > 0
    },
    wipe: (machine: Machine) => this.wipe(machine),
    twin: ({ id }: Machine) => {
      const { world } = this
      if (world.machines.length > new Set(world.machines.map((machine) => machine.id)).size || !this.mayLose(id)) return false
      return Boolean(world.start(world.add(id)))
    },
    dismiss: () => this.world.machines.toReversed().some((machine) => this.dismiss(machine)),
    clone: (machine: Machine) => {
      const { world } = this
      if (!world.isReady(machine)) return false
      const clone = world.clone(machine)
      return this.later(() => {
        this.promises.clones.add(world.start(clone))
        this.later(() => world.crash(clone))
      })
    },
    hang: ({ disk }: Machine) => Boolean((disk.hangsUntil = this.world.now + this.world.whole(100, 6_000))),
    isolate: (machine: Machine) => this.cut((from, to) => (from === machine) !== (to === machine)),
    oneWay: (machine: Machine) => this.cut((_, to) => to === machine),
    partition: () => {
      const side = new Set(this.world.machines.filter(() => this.world.random() < 0.5))
      return this.cut((from, to) => side.has(from) !== side.has(to))
    },
    wrongName: ({ id }: Machine) => {
      const { world } = this
      world.wrongNames.set(`${id}.example`, world.random() < 0.5 ? null : this.any().ip)
      return this.later(() => world.wrongNames.delete(`${id}.example`))
    },
    slow: () => {
      this.world.slowness = 0.3
      return this.later(() => (this.world.slowness = 0))
    },
  }

  private later(undo: () => void): true {
    const { world } = this
    world.scheduler.schedule(undo, world.random() < 0.5 ? world.whole(1, 500) : world.whole(500, 9_000))
    return true
  }

  private cut(isCut: (from: Machine, to: Machine) => boolean): true {
    this.cuts = [...this.cuts, isCut]
    return this.later(() => (this.cuts = this.cuts.filter((other) => other !== isCut)))
  }

  /** It comes back later, often at a new address. Its name may lead to the old one for a while. */
  private restart(machine: Machine): boolean {
    const { world } = this
    if (machine.store === null) return false
    world.crash(machine)
    if (world.random() < 0.5) {
      const name = `${machine.id}.example`
      if (world.random() < 0.5) world.wrongNames.set(name, machine.ip)
      this.later(() => world.wrongNames.delete(name))
      machine.ip = world.newIp()
    }
    return this.later(() => world.start(machine))
  }

  /** An operator removes a further replica. The leader may die as it acknowledges that. */
  private dismiss(machine: Machine): boolean {
    const { world } = this
    const { id, disk } = machine
    const leader = world.leader()
    if (leader === undefined || id <= 'n3' || !world.isMember(machine) || !this.mayLose(id)) return false
    this.lost.push({ id, incarnation: disk.incarnation })
    this.dismissed.add(disk.incarnation)
    leader.store!.raft.changeMembership({ remove: [id] }).subscribe(({ _tag }) => {
      if (_tag !== 'Committed') return
      this.promises.removed.add(disk.incarnation)
      if (world.random() < 0.5) world.scheduler.schedule(() => this.strike(leader, 'crash'))
    })
    return true
  }

  private wipe(machine: Machine): boolean {
    const { world } = this
    const { id, disk } = machine
    const hasVoted = Math.max(disk.storage.stored().currentTerm, world.stateOf(machine)?.currentTerm ?? 0) > 0
    if (machine.store === null || (hasVoted && !this.mayLose(id))) return false
    if (hasVoted) this.lost.push({ id, incarnation: disk.incarnation })
    this.restart(machine)
    machine.disk = world.newDisk()
    return true
  }

  /**
   * A second disk may be lost beside a first only where five voters are well, and only one of the two is a founder's.
   */
  private mayLose(id: string): boolean {
    const { world } = this
    const configuration = world.committed?.configuration
    const isFounder = (name: string): boolean => ['n1', 'n2', 'n3'].includes(name)
    const named = configuration === undefined ? [] : membersOf(configuration).map(({ incarnation }): string | null => incarnation)
    const missing = this.lost.filter((one) => named.includes(one.incarnation) || (isFounder(one.id) && !world.voters().includes(one.id)))
    // To the cluster, a second process under a name looks like a lost disk whenever the first is silent.
    const twins = world.machines.filter((one) => world.machines.some((other) => other !== one && other.id === one.id))
    const others = [...new Set([...missing, ...twins].map((one) => one.id))].filter((other) => other !== id)
    if (others.length === 0) return true
    const isFive = configuration?._tag === 'Simple' && voterSets(configuration)[0]!.length === 5
    const isCalm = this.cuts.length === 0 && world.wrongNames.size === 0 && world.slowness === 0 && world.now - this.lastAt < 1_000
    const areUp = world.machines.every((machine) => machine.id === others[0] || world.isReady(machine))
    return others.length === 1 && isFive && isCalm && areUp && !(isFounder(id) && isFounder(others[0]!))
  }
}
