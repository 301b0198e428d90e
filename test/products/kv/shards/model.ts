import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { key } from '../../../../src/products/service/key.js'
import { type Acted, begin, divide, drain, join, leave, lose, move, regain } from '../../../../src/products/kv/shards/actions.js'
import { givenBy, isComplete, keptBy, membersChange } from '../../../../src/products/kv/shards/duties.js'
import { groupIn, noMap, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'

/** The log of a group, as far as the map cares. A member is a machine and its disk: a new disk is another member. */
interface Log {
  index: number
  led?: { readonly by: string; readonly term: number }
  members: ReadonlyArray<{ readonly machine: string; readonly disk: number }>
  /** The groups to which it gave keys. */
  readonly given: Set<number>
}

export const all = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6']

/** What must hold after every event, and what must be so in the end. */
export const checks = ['one birth', 'majority', 'copies', 'one owner', 'settled'] as const
type Check = (typeof checks)[number]

/**
 * Machines that do what follows from the map, each from a copy that may be old. Raft is a table here: what its leader
 * changes is committed. `broken` reports what did not hold.
 */
export class Model {
  readonly maps: ShardMap[]
  readonly broken = new Map<Check, string>()
  private readonly logs = new Map<number, Log>()
  private readonly disks = new Map<string, Map<number, number>>(all.map((machine) => [machine, new Map()]))
  private readonly seen = new Map(all.map((machine) => [machine, 0]))
  /** Reports that come late. */
  private readonly late: Report[] = []
  private disk = 0

  constructor(copies: number) {
    const machines = all.slice(0, 4)
    const begun = begin(noMap, { machines, copies }) as either.Right<ShardMap>
    this.maps = [begun.right]
    this.logs.set(0, { index: 1, members: machines.map((machine) => ({ machine, disk: this.make(machine, 0) })), given: new Set() })
  }

  get map(): ShardMap {
    return this.maps.at(-1)!
  }

  act(action: (map: ShardMap) => Acted): void {
    const next = action(this.map)
    if (either.isRight(next) && next.right !== this.map) this.maps.push(next.right)
  }

  /** The machine learns some of what is new. */
  learn(machine: string, steps: number): void {
    this.seen.set(machine, Math.min(this.maps.length - 1, this.seen.get(machine)! + steps))
  }

  /** A report arrives once more. */
  repeat(which: number): void {
    const report = this.late[which % Math.max(1, this.late.length)]
    if (report !== undefined) this.take(report)
  }

  /** The machine does everything that follows from what it knows. */
  work(machine: string): void {
    const map = this.maps[this.seen.get(machine)!]!
    const disks = this.disks.get(machine)!
    const kept = keptBy(map, machine)
    for (const { group, isFounder } of kept) {
      if (!disks.has(group)) {
        const disk = this.make(machine, group)
        if (isFounder && this.logs.has(group)) this.say('one birth', `group ${group} began twice`)
        if (isFounder) this.logs.set(group, { index: 1, members: [{ machine, disk }], given: new Set() })
      }
      if (!isFounder) this.report({ _tag: 'Ready', group, machine, epoch: map.epoch })
    }
    for (const group of [...disks.keys()]) if (!kept.some((one) => one.group === group)) disks.delete(group)
    for (const [group, log] of this.logs)
      if (this.living(group, log).some((one) => one.machine === machine)) this.lead(map, group, log, machine)
    for (const [group, log] of this.logs)
      if (groupIn(this.map, group) !== undefined && this.living(group, log).length * 2 <= log.members.length)
        this.say('majority', `group ${group} has lost its majority`)
  }

  /** Everyone learns the newest map and works, until nothing changes any more. */
  settle(): void {
    for (let round = 0; round < 30; round++)
      for (const machine of all) {
        this.learn(machine, Infinity)
        this.work(machine)
      }
    for (const group of this.map.groups) {
      const on = all.filter((machine) => this.disks.get(machine)!.has(group.group)).join()
      const members = this.logs.get(group.group)?.members.map(({ machine }) => machine) ?? []
      if (!isComplete(group) || group.keys !== 'Held' || on !== group.wanted.join() || members.sort().join() !== on)
        this.say('settled', `${JSON.stringify(group)} is on ${on}, and its members are ${members.join()}`)
    }
  }

  private say(check: Check, why: string): void {
    if (!this.broken.has(check)) this.broken.set(check, why)
  }

  /** The members whose disks are there. */
  private living(group: number, { members }: Log): Log['members'] {
    return members.filter(({ machine, disk }) => this.disks.get(machine)!.get(group) === disk)
  }

  private lead(map: ShardMap, group: number, log: Log, leader: string): void {
    const voters = log.members.map(({ machine }) => machine)
    if (log.led?.by !== leader) log.led = { by: leader, term: (log.led?.term ?? 0) + 1 }
    const settled: Report = { _tag: 'Settled', group, leader, term: log.led.term, index: log.index, members: voters, epoch: map.epoch }
    // As in leading.ts, a leader with news announces them, and changes no members until its own map has them.
    const hasNews = reported(map, settled) !== map
    if (hasNews) this.report(settled)
    if (hasNews) this.learn(leader, Infinity)
    const change = membersChange(this.maps[this.seen.get(leader)!]!, group, { voters, learners: [] })
    const added = (change?.add ?? []).map((machine) => ({ machine, disk: this.disks.get(machine)!.get(group) }))
    // Who has no disk never catches up, and then nothing changes.
    if (change !== null && added.every(({ disk }) => disk !== undefined)) {
      log.index++
      log.members = [...log.members.filter(({ machine }) => !change.remove.includes(machine)), ...(added as Log['members'])]
      if (log.members.length < Math.min(voters.length, groupIn(this.maps[this.seen.get(leader)!]!, group)!.wanted.length))
        this.say('copies', `group ${group} has ${log.members.length} members left of ${voters.length}`)
    }
    for (const { group: to } of givenBy(map, group)) {
      log.given.add(to)
      this.report({ _tag: 'Given', group: to })
    }
    const one = groupIn(map, group)
    if (one !== undefined && one.parent !== null && one.keys !== 'Wanted') {
      if (!this.logs.get(one.parent)!.given.has(group)) this.say('one owner', `group ${group} took keys that group ${one.parent} has`)
      this.report({ _tag: 'Held', group })
    }
  }

  private report(report: Report): void {
    this.late.push(report)
    this.take(report)
  }

  private take(report: Report): void {
    const next = reported(this.map, report)
    if (next !== this.map) this.maps.push(next)
  }

  private make(machine: string, group: number): number {
    this.disks.get(machine)!.set(group, ++this.disk)
    return this.disk
  }
}

const machine = fc.constantFrom(...all)
export const anAction: fc.Arbitrary<(map: ShardMap) => Acted> = fc.oneof(
  machine.map((one) => (map: ShardMap) => join(map, { id: one })),
  machine.map((one) => (map: ShardMap) => drain(map, one)),
  machine.map((one) => (map: ShardMap) => leave(map, one)),
  machine.map((one) => (map: ShardMap) => lose(map, one)),
  machine.map((one) => (map: ShardMap) => regain(map, one)),
  fc.record({ group: fc.integer({ min: 0, max: 4 }), to: machine }).map((to) => (map: ShardMap) => move(map, to)),
  fc.constantFrom('/a/', '/b/', '/a/b/', '/c/').map((prefix) => (map: ShardMap) => divide(map, key(prefix))),
)

/** An operator takes back the first move that is in flight. */
const giveUp = (map: ShardMap): Acted => {
  const [back] = map.groups.flatMap(({ group, wanted, replicas }) => {
    const from = wanted.find((one) => replicas[one] === 'Ready')
    const to = Object.keys(replicas).find((one) => !wanted.includes(one))
    return from === undefined || to === undefined ? [] : [{ group, from, to }]
  })
  return back === undefined ? either.right(map) : move(map, back)
}

const anEvent: fc.Arbitrary<(model: Model) => void> = fc.oneof(
  { weight: 2, arbitrary: anAction.map((act) => (model: Model) => model.act(act)) },
  { weight: 1, arbitrary: fc.constant((model: Model) => model.act(giveUp)) },
  { weight: 4, arbitrary: fc.tuple(machine, fc.integer({ min: 1, max: 5 })).map((to) => (model: Model) => model.learn(...to)) },
  { weight: 8, arbitrary: machine.map((one) => (model: Model) => model.work(one)) },
  { weight: 1, arbitrary: fc.nat().map((which) => (model: Model) => model.repeat(which)) },
)

/** A model to which random things have happened, and which has come to rest. */
export const aRun: fc.Arbitrary<Model> = fc
  .tuple(fc.integer({ min: 1, max: 3 }), fc.array(anEvent, { minLength: 20, maxLength: 80, size: 'max' }))
  .map(([copies, events]) => {
    const model = new Model(copies)
    for (const happen of events) happen(model)
    model.settle()
    return model
  })
