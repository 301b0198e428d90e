import { describe, expect, it } from '@jest/globals'
import { labNetwork, makeShardCtrlerClerk, memoryPersister, type ShardConfig, startShardCtrler } from '../../../streams/lab.js'
import { noGroups } from '../../../streams/products/lab/shards/config.js'
import {
  departed,
  forgetOf,
  type GroupCommand,
  groupMachine,
  type GroupState,
  installOf,
} from '../../../streams/products/lab/shards/group.js'
import { seeded } from '../../../streams/testing.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'

const groups = (...gids: ReadonlyArray<number>): ShardConfig['groups'] => Object.fromEntries(gids.map((gid) => [gid, [`${gid}-0`]]))

/** A group without a Raft: it takes commands, and says how it answers. */
class Group {
  private readonly machine
  state: GroupState

  constructor(gid: number) {
    this.machine = groupMachine(gid)
    this.state = this.machine.initial
  }

  take(command: GroupCommand): string {
    const [state, { err, value }] = this.machine.step(this.state, command)
    // A restart from a snapshot changes nothing.
    this.state = this.machine.codec.decode(this.machine.codec.encode(state))
    return value ?? err
  }

  follow(...configs: ReadonlyArray<ShardConfig>): void {
    for (const config of configs) this.take({ op: 'Configure', config })
  }

  get(key = 'k'): string {
    return this.take({ op: 'Get', key, value: '', clerk: 0, serial: 1 })
  }

  append(value: string, serial: number): string {
    return this.take({ op: 'Append', key: 'k', value, clerk: 7, serial })
  }

  /** Hands over the shards that belong to `next`. Returns how it answers. */
  handTo(next: Group): ReadonlyArray<string> {
    const answers = departed(this.state).map((stay) => {
      const answer = next.take(installOf(stay))
      if (answer === '') this.take(forgetOf(stay))
      return answer
    })
    return [...new Set(answers)]
  }
}

/** Configuration `num`, in which one group has all shards. */
const allAt = (num: number, gid: number): ShardConfig => ({ num, shards: noGroups.shards.map(() => gid), groups: groups(1, 2, 3) })

describe('a shard', () => {
  it('is served until the next group gets it, and there once it has arrived, with the memory of clients', () => {
    const [one, two] = [new Group(1), new Group(2)]
    one.follow(allAt(1, 1))
    expect([one.get(), one.append('a', 1), one.get()]).toEqual(['ErrNoKey', '', 'a'])
    one.follow(allAt(2, 2))
    expect([one.get(), one.append('b', 2)]).toEqual(['ErrWrongGroup', 'ErrWrongGroup'])

    expect(one.handTo(two)).toEqual(['ErrWrongGroup']) // It does not know yet that it gets the shards.
    two.follow(allAt(1, 1), allAt(2, 2))
    expect(two.get()).toBe('ErrWrongGroup')
    const [stay] = departed(one.state)
    expect(one.handTo(two)).toEqual([''])
    expect(departed(one.state)).toEqual([])
    expect([two.append('a', 1), two.append('b', 2), two.get()]).toEqual(['', '', 'ab'])
    expect([two.take(installOf(stay!)), two.get()]).toEqual(['', 'ab']) // It came twice.
  })

  it('goes on to the group after, though it arrives late', () => {
    const [one, two, three] = [new Group(1), new Group(2), new Group(3)]
    one.follow(allAt(1, 1))
    one.append('a', 1)
    for (const group of [one, two, three]) group.follow(allAt(1, 1), allAt(2, 2), allAt(3, 3))
    expect(two.handTo(three)).toEqual([])
    one.handTo(two)
    expect(two.get()).toBe('ErrWrongGroup')
    two.handTo(three)
    expect(three.get()).toBe('a')
  })

  it('stays with its last group while it has none, and is not served', () => {
    const [one, two] = [new Group(1), new Group(2)]
    one.follow(allAt(1, 1))
    one.append('a', 1)
    one.follow(allAt(2, 0))
    expect([one.get(), departed(one.state)]).toEqual(['ErrWrongGroup', []])
    one.follow(allAt(3, 2))
    two.follow(allAt(1, 1), allAt(2, 0), allAt(3, 2))
    one.handTo(two)
    expect(two.get()).toBe('a')
  })
})

it('the configurations are a stream: all of them, in order, each as soon as it is there', () => {
  const scheduler = new VirtualScheduler()
  const options = { scheduler, random: seeded(1) }
  const network = labNetwork({ servers: 4, ...options })
  for (const me of [0, 1, 2]) {
    const server = startShardCtrler(network.ends(me).slice(0, 3), me, memoryPersister(), options)
    network.serve(me, (request) => server.receive(request))
  }
  const ctrler = makeShardCtrlerClerk(network.ends(3).slice(0, 3), options)
  const [all, later]: [number[], number[]] = [[], []]
  ctrler.configs(0).subscribe(({ num }) => all.push(num))
  for (const gid of [1, 2, 3]) {
    ctrler.join(groups(gid)).subscribe()
    scheduler.runUntil(scheduler.now() + 2_000)
    if (gid === 2) ctrler.configs().subscribe(({ num }) => later.push(num))
  }
  expect([all, later]).toEqual([
    [0, 1, 2, 3],
    [2, 3],
  ])
  expect(() => ctrler.join({ 0: ['a'] })).toThrow('gids')
  expect(() => ctrler.move(10, 1)).toThrow('shard')
})
