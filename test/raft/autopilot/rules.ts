import { deepStrictEqual as equal, match, ok } from 'node:assert'
import { defaultHealing } from '../../../src/raft/autopilot/healing.js'
import { nodeId } from '../../../src/raft/ids.js'
import { memberOf, members, noMembers, versionOf, votersOnly } from '../../../src/raft/state/configuration.js'
import { newestVersion } from '../../../src/raft/state/version.js'
import { present } from '../../../streams/base/rx/present.js'
import type { AutopilotOptions } from '../../../streams/raft/autopilot/autopilot.js'
import { type Machine, peersOf, type World, writes } from './world.js'

/* The rules of docs/replicas.md, each as a short history. A rule that is broken throws. */

const founders = ['n1', 'n2', 'n3']
const five = [...founders, 'n4', 'n5']

const startAll = (world: World, ids: ReadonlyArray<string>, options: Partial<AutopilotOptions> = {}) =>
  ids.map((id) => world.start(world.add(id, options)))

/** An operator removes n4, and adds it again. When healing has removed it for its silence, it may return. */
const expectReturn = (world: World): void => {
  const [n4] = startAll(world, ['n4']) as [Machine]
  ok(world.until(() => world.isReady(n4)) !== null)
  const { raft } = world.leader()!.store!
  const { id, incarnation, peerAddress } = memberOf(world.committed!.configuration, nodeId('n4'))!
  raft.changeMembership({ remove: [id] })
  world.run(5_000)
  world.crash(n4)
  raft.changeMembership({ add: [{ id, incarnation: incarnation!, peerAddress: peerAddress!, learner: true }] })
  ok(world.until(() => world.isMember(n4)) !== null, 'it is not added')
  ok(world.until(() => !world.isMember(n4)) !== null, 'it is not removed')
  world.run(3_000)
  world.start(n4)
  ok(world.until(() => world.isMember(n4) && world.isReady(n4)) !== null, 'it does not return')
}

/** The voters become these within `ms`, and are ready. */
const expectVoters = (world: World, ids: ReadonlyArray<string>, ms = 15_000): void => {
  const isSo = (): boolean =>
    world.voters().join() === ids.join() &&
    world.machines.every((one) => !ids.includes(one.id) || !world.isMember(one) || world.isReady(one))
  ok(world.until(isSo, ms) !== null, `the voters are [${world.voters().join()}], not [${ids.join()}]`)
}

const expectWrite = (world: World, machine: Machine, token: string): void => {
  const end$ = machine.store!.dispatch(writes.made(token))
  world.until(() => present(end$) !== null, 5_000)
  equal(present(end$)?._tag, 'Reduced')
}

/** A cluster that has the write `a`. */
const running = (world: World, ids = founders, options: Partial<AutopilotOptions> = {}) => {
  const machines = startAll(world, ids, options)
  expectVoters(world, ids)
  expectWrite(world, machines[0]!, 'a')
  world.run(300)
  world.events.length = 0
  return machines as [Machine, Machine, Machine, Machine, Machine]
}

const said = ({ events }: World, tag: string): ReadonlyArray<string> =>
  events.filter(({ _tag }) => _tag === tag).map(({ message }) => message)
const changes = (world: World): ReadonlyArray<string> =>
  ['Readmitted', 'Added', 'Promoted', 'Demoted', 'Removed'].flatMap((tag) => said(world, tag))
const stateOf = ({ store }: Machine): string => store!.getState().writes

const replace = (world: World, ...machines: ReadonlyArray<Machine>): void => {
  for (const machine of machines) world.wipe(machine)
  for (const machine of machines) world.start(machine)
}

/** Lets time pass, and looks every 100 ms that this holds. */
const expectAlways = (world: World, ms: number, isSo: () => boolean): void =>
  equal(
    world.until(() => !isSo(), ms),
    null,
  )

const hasLeft = ({ store }: Machine): boolean => JSON.stringify(present(store!.stopped$)).includes('An operator has removed')

/** Three replicas that an operator has made, at this cluster version. */
const madeByHand = (world: World, version: number, options: Partial<AutopilotOptions> = {}): ReadonlyArray<Machine> => {
  world.versionOf = () => version
  const machines = founders.map((id) => world.add(id, options))
  for (const machine of machines) {
    machine.disk = world.newDisk({ ...votersOnly(founders.map(nodeId)), version })
    machine.disk.record = { founding: { clusterId: 'made-by-hand', founders: [] }, expelled: [] }
    world.start(machine)
  }
  expectVoters(world, founders)
  return machines
}

export const rules: Readonly<Record<string, (world: World) => void>> = {
  'silence never means that there is no cluster': (world) => {
    startAll(world, ['n1', 'n2'])
    world.run(10_000)
    equal(said(world, 'Founding'), [])
    match(said(world, 'Waiting')[0]!, /has none of n3\. n3 at n3\.example:7501/)
    startAll(world, ['n3'])
    expectVoters(world, founders)
    equal(said(world, 'Founding').length, 3)
  },

  'founders need the same list': (world) => {
    startAll(world, ['n1', 'n2'])
    startAll(world, ['n3'], { peers: peersOf(...five) })
    world.run(5_000)
    equal(said(world, 'Founding'), [])
    match(said(world, 'Waiting').join(), /n3 has the peers n1, n2, n3, n4 and n5/)
  },

  'only a replica in peers founds': (world) => {
    startAll(world, founders, { mayFound: false })
    startAll(world, ['n4'])
    world.run(5_000)
    equal(said(world, 'Founding'), [])
    match(said(world, 'Waiting').join(), /n4 is empty, and waits: no replica with data has answered, and only those/)
  },

  'founding can be forbidden, and joining goes on': (world) => {
    const machines = running(world)
    for (const machine of machines) machine.options = { mayFound: false }
    replace(world, machines[2])
    expectVoters(world, founders)
    replace(world, ...machines)
    world.run(10_000)
    equal([said(world, 'Founding'), world.leader()], [[], undefined])
  },

  'empty disks never outvote one with data, also when it falls silent': (world) => {
    const [n1, n2, n3, n4, n5] = running(world, five)
    replace(world, n1, n2, n3)
    world.crash(n5)
    ok(world.until(() => said(world, 'Joining').length === 3) !== null)
    world.crash(n4)
    world.run(10_000)
    equal(said(world, 'Founding'), [])
    equal(
      [n1, n2, n3].filter((one) => world.stateOf(one)!.log.lastIndex > 0).map(({ id }) => id),
      [],
    )
  },

  'two foundings never exchange an entry, and a directory with data stays in its own': (world) => {
    const [n1, n2, n3, n4, n5] = running(world, five)
    for (const machine of [n4, n5]) world.crash(machine)
    replace(world, n1, n2, n3)
    ok(world.until(() => world.isReady(n1)) !== null)
    expectWrite(world, n1, 'b')
    const before = n4.disk.storage.stored().log.lastIndex
    world.start(n4)
    world.run(8_000)
    equal([stateOf(n1), n4.disk.storage.stored().log.lastIndex, said(world, 'Added')], [' b', before, []])
    match(said(world, 'Rejected').join(), /They never mix/)
  },

  'a founder that has voted does not return to an earlier founding': (world) => {
    // n3 alone has the first entry of a founding. Then a second n3 founds anew, and n2 alone has that first entry.
    const [n1, n2, n3] = startAll(world, founders) as [Machine, Machine, Machine]
    const twin = world.add('n3')
    const apart = new Set<Machine>()
    const leadsNext = (wanted: Machine): void => {
      world.onState = ({ role }, machine) => {
        if (role._tag === 'Leader') apart.add(machine)
      }
      world.mayStand = (machine) => machine === wanted
      ok(world.until(() => apart.has(wanted)) !== null)
    }
    world.isCut = (from, to) => apart.has(from) || apart.has(to)
    leadsNext(n3)
    world.start(twin)
    leadsNext(n2)
    world.mayStand = () => true
    world.onState = () => undefined
    const side = new Set([n1, n3])
    world.isCut = (from, to) => side.has(from) !== side.has(to)
    const ends = [n3, n2].map((machine) => machine.store!.dispatch(writes.made(machine.id)))
    world.run(15_000)
    equal(
      ends.map((end$) => present(end$)?._tag),
      [undefined, 'Reduced'],
    )
  },

  'a founder that has joined founds anew if the first entry is lost': (world) => {
    const machines = founders.map((id) => world.add(id))
    for (const machine of machines) machine.disk = world.newDisk(noMembers, 'lost')
    const [n1, n2, n3] = machines as [Machine, Machine, Machine]
    // n1 wins the first election. Its first entry reaches no disk, and no other replica.
    world.mayStand = (machine) => machine === n1
    world.onState = ({ role, currentTerm }, machine) => {
      if (machine === n1 && role._tag === 'Candidate' && n1.disk.storage.stored().currentTerm === currentTerm)
        n1.disk.hangsUntil = world.now + 5_000
      if (role._tag === 'Leader') world.isCut = (from, to) => from === n1 && (to === n2 || world.stateOf(to)?.currentTerm === currentTerm)
    }
    for (const machine of machines) world.start(machine)
    ok(world.until(() => world.stateOf(n1)!.log.lastIndex > 0) !== null)
    replace(world, n3)
    ok(world.until(() => said(world, 'Joining').length > 0) !== null)
    world.run(100)
    world.crash(n1)
    world.crash(n3)
    equal(
      machines.map(({ disk }) => disk.storage.stored().log.lastIndex),
      [0, 0, 0],
    )
    Object.assign(world, { mayStand: () => true, onState: () => undefined, isCut: () => false })
    for (const machine of machines) world.start(machine)
    expectVoters(world, founders, 20_000)
  },

  'a learner whose disk hangs is not promoted, and holds up no other remedy': (world) => {
    const [n1, n2] = running(world)
    const [n4, n5] = ['n4', 'n5'].map((id) => world.add(id)) as [Machine, Machine]
    n5.disk.hangsUntil = world.now + 40_000
    for (const machine of [n4, n5]) world.start(machine)
    world.run(10_000)
    equal([world.voters(), world.isMember(n5)], [founders, true])
    replace(world, n2)
    ok(world.until(() => said(world, 'Readmitted').length > 0, 8_000) !== null)
    expectVoters(world, five, 40_000)
    expectWrite(world, n1, 'b')
  },

  'a learner whose disk begins to hang is promoted neither by healing nor by an operator': (world) => {
    const [n1] = running(world)
    const [n4] = startAll(world, ['n4']) as [Machine]
    ok(world.until(() => world.isReady(n4)) !== null)
    const [n5] = startAll(world, ['n5']) as [Machine]
    ok(world.until(() => world.isMember(n5)) !== null)
    world.run(200)
    n4.disk.hangsUntil = world.now + 30_000
    expectWrite(world, n1, 'b')
    world.run(5_000)
    equal(world.voters(), founders)
    const stage$ = world.leader()!.store!.raft.changeMembership({ promote: ['n4'] })
    startAll(world, ['n6'])
    expectVoters(world, [...founders, 'n5', 'n6'], 8_000)
    equal(present(stage$)?._tag, 'CatchingUp')
  },

  'one founder takes no second voter until all lists have three names': (world) => {
    const [n1] = running(world, ['n1'], { peers: peersOf('n1') })
    startAll(world, ['n2', 'n3'])
    world.run(8_000)
    equal(world.voters(), ['n1'])
    match(said(world, 'Waiting').join(), /n1 stays the only voter/)
    world.crash(n1)
    n1.options = {}
    world.start(n1)
    expectVoters(world, founders)
    world.run(300) // The joint configuration has these voters already.
    equal([said(world, 'Promoted').length, world.machines.map(stateOf)], [1, [' a', ' a', ' a']])
  },

  'a wiped replica votes again within ten seconds, also the leader, and after a snapshot': (world) => {
    running(world)
    for (let i = 0; i < 25; i++) expectWrite(world, world.leader()!, 'b')
    const leader = world.leader()!
    replace(world, leader)
    expectVoters(world, founders, 10_000)
    equal(stateOf(leader), ` a${' b'.repeat(25)}`)
  },

  'two processes with one name do not take turns': (world) => {
    running(world)
    const follower = world.machines.find((machine) => machine !== world.leader())!
    startAll(world, [follower.id])
    world.run(15_000)
    equal(changes(world), [])
    match(said(world, 'Waiting').join(), /A second process has the name/)
  },

  'from three to five, to three and to five, with kept volumes': (world) => {
    running(world)
    const [n4] = startAll(world, ['n4'])
    world.run(8_000)
    equal([world.voters(), world.isReady(n4!)], [founders, true])
    const further = [n4!, ...startAll(world, ['n5'])]
    expectVoters(world, five)
    for (const machine of further) world.crash(machine)
    expectVoters(world, founders)
    equal(members(world.committed!.configuration), five)
    world.crash(world.machines[0]!)
    expectWrite(world, world.machines[1]!, 'b')
    for (const machine of world.machines) world.start(machine)
    expectVoters(world, five)
  },

  'at most five vote, and a founder has its vote back before a further replica gets it': (world) => {
    const [n1] = running(world, five)
    startAll(world, ['n6', 'n7'])
    world.run(8_000)
    equal(world.voters(), five)
    replace(world, n1)
    world.run(12_000)
    equal(world.voters(), five)
  },

  'a readmission beside a learner ends with three voters': (world) => {
    const [n1] = running(world)
    startAll(world, ['n4'])
    world.run(5_000)
    replace(world, n1)
    world.run(12_000)
    equal([world.voters(), said(world, 'Waiting')], [founders, []])
  },

  'the first three founders are never demoted': (world) => {
    const [n1] = running(world, five)
    world.crash(n1)
    world.run(15_000)
    equal(changes(world), [])
    equal(
      world.machines.slice(1).map(({ autopilot }) => autopilot!.failureTolerance()),
      [1, 1, 1, 1],
    )
  },

  'a learner that is silent for long is removed, and asks again': (world) => {
    running(world, founders, { healing: { ...defaultHealing, removeAfterMs: 8_000 } })
    const [n4] = startAll(world, ['n4']) as [Machine]
    world.until(() => world.isReady(n4))
    world.crash(n4)
    world.run(6_000)
    ok(world.isMember(n4))
    world.run(4_000)
    ok(!world.isMember(n4))
    world.start(n4)
    ok(world.until(() => world.isMember(n4) && world.isReady(n4)) !== null)
  },

  'a replica that an operator has removed learns it, and stays out under the next leader': (world) => {
    running(world)
    const [n4] = startAll(world, ['n4']) as [Machine]
    world.until(() => world.isReady(n4))
    const leader = world.leader()!
    leader.store!.raft.changeMembership({ remove: ['n4'] })
    const reason = (): string => JSON.stringify(present(n4.store!.stopped$))
    world.run(5_000)
    match(reason(), /An operator has removed n4/)
    for (const machine of world.machines) world.crash(machine)
    for (const machine of world.machines) if (machine !== leader) world.start(machine)
    world.run(8_000)
    match(reason(), /An operator has removed n4/)
    ok(!world.isMember(n4))
  },

  'a removal stays if the leader dies as it acknowledges it, also its own': (world) => {
    running(world, five)
    for (const isOwn of [false, true]) {
      const leader = world.leader()!
      const gone = isOwn ? leader : world.machines.findLast((one) => one !== leader && world.isMember(one))!
      const stage$ = leader.store!.raft.changeMembership({ remove: [gone.id] })
      stage$.subscribe(({ _tag }) => _tag === 'Committed' && (world.isCut = (from, to) => from === leader || to === leader))
      ok(world.until(() => present(stage$)?._tag === 'Committed') !== null)
      world.crash(leader)
      leader.disk.record = { ...leader.disk.record, expelled: [] } // The crash may come before that write.
      world.isCut = () => false
      world.start(leader)
      world.run(8_000)
      equal([said(world, 'Added'), world.isMember(gone), hasLeft(gone)], [[], false, true])
    }
  },

  'before cluster version 3, statuses spread a removal, and the operator is warned': (world) => {
    madeByHand(world, 2, { heals: true, healing: { ...defaultHealing, removeAfterMs: 4_000 } })
    const [n4] = startAll(world, ['n4']) as [Machine]
    ok(world.until(() => world.isReady(n4)) !== null)
    world.crash(n4)
    ok(world.until(() => !world.isMember(n4)) !== null)
    world.start(n4)
    ok(world.until(() => world.isReady(n4)) !== null)
    world.leader()!.store!.raft.changeMembership({ remove: ['n4'] })
    world.run(5_000)
    const { configuration } = world.committed!
    equal([hasLeft(n4), versionOf(configuration), 'expelled' in configuration], [true, 2, false])
    match(said(world, 'Notice').join(), /^The log cannot record that n4 must stay out, because n\d, n\d and n4 did not report/)
  },

  'a replica that an operator has added again is no longer expelled': (world) => {
    running(world, founders, { healing: { ...defaultHealing, removeAfterMs: 8_000 } })
    expectReturn(world)
  },

  'before cluster version 3, a replica that an operator has added again is no longer expelled': (world) => {
    madeByHand(world, 2, { heals: true, healing: { ...defaultHealing, removeAfterMs: 8_000 } })
    expectReturn(world)
  },

  'a former directory that healing has replaced is not expelled': (world) => {
    const [, , n3] = running(world)
    const { disk } = n3
    replace(world, n3)
    expectVoters(world, founders)
    world.crash(n3)
    n3.disk = disk
    world.start(n3)
    expectVoters(world, founders)
  },

  'a refused clone neither moves the member nor keeps its next directory out': (world) => {
    running(world)
    const original = world.machines.find((machine) => machine !== world.leader())!
    const clone = world.clone(original)
    for (const token of ['b', 'c']) expectWrite(world, original, token)
    world.run(300)
    world.start(clone)
    expectAlways(world, 15_000, () => world.isReady(original))
    equal(said(world, 'Moved'), [])
    replace(world, original)
    expectVoters(world, founders)
    world.crash(clone)
  },

  'machines can be replaced one by one, each as soon as all are ready': (world) => {
    const machines = running(world)
    for (const machine of machines) {
      replace(world, machine)
      ok(world.until(() => machines.every((one) => world.isReady(one))) !== null)
      equal(world.voters(), founders)
    }
    equal(machines.map(stateOf), [' a', ' a', ' a'])
  },

  'a learner stays ready when a second one comes, which is ready when both vote': (world) => {
    running(world)
    const [n4] = startAll(world, ['n4']) as [Machine]
    ok(world.until(() => world.isReady(n4), 1_500) !== null)
    const [n5] = startAll(world, ['n5']) as [Machine]
    expectAlways(world, 6_000, () => world.isReady(n4) && (!world.isReady(n5) || world.voters().length === 5))
    ok(world.isReady(n5))
    const [n6] = startAll(world, ['n6']) as [Machine]
    ok(world.until(() => world.isReady(n6), 1_500) !== null)
  },

  'a learner does not wait for another one that is down': (world) => {
    const [, , , n4, n5] = running(world, five)
    for (const machine of [n4, n5]) world.crash(machine)
    expectVoters(world, founders)
    world.start(n4)
    ok(world.until(() => world.isReady(n4), 3_000) !== null)
  },

  'learners are ready if the leader wants fewer voters than they expect': (world) => {
    running(world, founders, { healing: { ...defaultHealing, maxVoters: 3 } })
    const further = startAll(world, ['n4', 'n5'])
    ok(world.until(() => further.every((one) => world.isReady(one)), 7_000) !== null)
    equal(world.voters(), founders)
  },

  'a replica that serves no read is not ready, and the others stay ready': (world) => {
    running(world)
    const leader = world.leader()!
    const [ill, well] = world.machines.filter((machine) => machine !== leader) as [Machine, Machine]
    const faults = [() => (world.maySpeak = (machine) => machine !== ill), () => (ill.disk.hangsUntil = world.now + 4_000)]
    for (const fault of faults) {
      fault()
      expectWrite(world, well, 'b')
      expectAlways(world, 3_000, () => world.isReady(leader) && world.isReady(well))
      ok(!world.isReady(ill))
      world.maySpeak = () => true
      ok(world.until(() => world.isReady(ill), 5_000) !== null)
    }
  },

  'all stop, and return at new addresses without a leader': (world) => {
    const [n1, n2, , n4, n5] = running(world, five)
    for (const machine of [n1, n2]) world.crash(machine)
    expectWrite(world, n4, 'b')
    for (const machine of world.machines) world.crash(machine)
    for (const machine of world.machines) machine.ip = world.newIp()
    // n1 lacks the last write. So n4 or n5 must lead, and they can find each other only through n1.
    for (const machine of [n5, n4, n1]) world.start(machine)
    expectWrite(world, n1, 'c')
    equal(stateOf(n1), ' a b c')
  },

  'a rolling restart changes no members': (world) => {
    for (const machine of running(world, five)) {
      machine.store!.close()
      world.run(1_500)
      world.crash(machine)
      world.start(machine)
      ok(world.until(() => world.isReady(machine), 5_000) !== null)
    }
    equal(changes(world), [])
  },

  'a cluster that an operator made keeps its members, unless healing is asked for': (world) => {
    const machines = madeByHand(world, newestVersion)
    const [n4] = startAll(world, ['n4']) as [Machine]
    world.run(8_000)
    equal([said(world, 'Founding'), changes(world)], [[], []])
    for (const machine of machines) {
      world.crash(machine)
      machine.options = { heals: true }
      world.start(machine)
    }
    ok(world.until(() => world.isReady(n4)) !== null)
  },
}
