import { deepStrictEqual as equal, match, ok } from 'node:assert'
import { nodeId } from '../../../src/raft/ids.js'
import { memberOf, members, votersOnly } from '../../../src/raft/state/configuration.js'
import { present } from '../../../streams/base/rx/present.js'
import type { ReplicaOptions } from '../../../streams/replica/options.js'
import { slice } from '../../../streams/store.js'
import type { AppMachine as Machine } from '../../../streams/products/store/simulate/cluster/machine.js'
import { copyOf } from '../../../streams/products/store/simulate/cluster/volume.js'
import { type ClusterByHand, isReady, writes } from './byHand.js'
import { startAlone } from './growing.js'

/* The rules of docs/production.md, each as a short history. A rule that is broken throws. */

const founders = ['n1', 'n2', 'n3']
const five = [...founders, 'n4', 'n5']

const start = (machine: Machine): Machine => (machine.start(), machine)
const kill = (machine: Machine): void => machine.crash('lost', 0)
const storeOf = ({ running }: Machine) => running!.store
const configure = (machine: Machine, options: Partial<ReplicaOptions>): unknown => Object.assign(machine.options, options)

const startAll = (cluster: ClusterByHand, ids: ReadonlyArray<string>, options: Partial<ReplicaOptions> = {}) =>
  ids.map((id) => start(cluster.machine(id, options)))

/** An operator removes n4, and adds it again. When healing has removed it for its silence, it may return. */
const expectReturn = async (cluster: ClusterByHand): Promise<void> => {
  const [n4] = startAll(cluster, ['n4']) as [Machine]
  ok(await cluster.until(() => isReady(n4)))
  const { raft } = storeOf(cluster.leader()!)
  const { id, incarnation, peerAddress } = memberOf(cluster.committed!.configuration, nodeId('n4'))!
  raft.changeMembership({ remove: [id] })
  await cluster.wait(5_000)
  kill(n4)
  raft.changeMembership({ add: [{ id, incarnation: incarnation!, peerAddress: peerAddress!, learner: true }] })
  ok(await cluster.until(() => cluster.isMember(n4)), 'it is not added')
  ok(await cluster.until(() => !cluster.isMember(n4)), 'it is not removed')
  await cluster.wait(3_000)
  start(n4)
  ok(await cluster.until(() => cluster.isMember(n4) && isReady(n4)), 'it does not return')
}

/** The voters become these within `ms`, and are ready. */
const expectVoters = async (cluster: ClusterByHand, ids: ReadonlyArray<string>, ms = 15_000): Promise<void> => {
  const isSo = (): boolean =>
    cluster.voters().join() === ids.join() &&
    cluster.machines.every((one) => !ids.includes(one.name) || !cluster.isMember(one) || isReady(one))
  ok(await cluster.until(isSo, ms), `the voters are [${cluster.voters().join()}], not [${ids.join()}]`)
}

const expectWrite = async (cluster: ClusterByHand, machine: Machine, token: string): Promise<void> => {
  await cluster.until(() => machine.running !== null)
  const end$ = storeOf(machine).dispatch(writes.made(token))
  await cluster.until(() => present(end$) !== null, 5_000)
  equal(present(end$)?._tag, 'Reduced')
}

/** A cluster that has the write `a`. */
const running = async (cluster: ClusterByHand, ids = founders, options: Partial<ReplicaOptions> = {}) => {
  const machines = startAll(cluster, ids, options)
  await expectVoters(cluster, ids)
  await expectWrite(cluster, machines[0]!, 'a')
  await cluster.wait(300)
  cluster.events.length = 0
  return machines as [Machine, Machine, Machine, Machine, Machine]
}

/** The same with the voters b1 and b2, which lack the slice of the others. Returns n1. */
const runningWithBilling = async (cluster: ClusterByHand) => {
  const [n1] = await running(cluster)
  cluster.turnChecksOff()
  const slices = { billing: slice({ name: 'billing', initial: 0, reducers: {} }) }
  for (const id of ['b1', 'b2']) start(Object.assign(cluster.machine(id), { release: { slices } }))
  await expectVoters(cluster, ['b1', 'b2', ...founders])
  await cluster.wait(1_000)
  return n1
}

const said = ({ events }: ClusterByHand, tag: string): ReadonlyArray<string> =>
  events.filter(({ _tag }) => _tag === tag).map(({ message }) => message)
const changes = (cluster: ClusterByHand): ReadonlyArray<string> =>
  ['Readmitted', 'Added', 'Promoted', 'Demoted', 'Removed'].flatMap((tag) => said(cluster, tag))
const stateOf = (machine: Machine): unknown => storeOf(machine).getState()['writes']

/** Gives the number of terms that a machine has entered since this call. */
const countTerms = (cluster: ClusterByHand, machine: Machine): (() => number) => {
  const terms = new Set([machine.server!.currentTerm])
  cluster.onState = ({ currentTerm }, at) => void (at === machine && terms.add(currentTerm))
  return () => terms.size - 1
}

const replace = (...machines: ReadonlyArray<Machine>): void => {
  for (const machine of machines) machine.wipe()
  for (const machine of machines) start(machine)
}

/** Lets time pass, and looks every 100 ms that this holds. */
const expectAlways = async (cluster: ClusterByHand, ms: number, isSo: () => boolean): Promise<void> =>
  ok(!(await cluster.until(() => !isSo(), ms)))

const hasLeft = (cluster: ClusterByHand, { name, isUp }: Machine): boolean =>
  !isUp && said(cluster, 'Stopped').some((message) => message.includes(`An operator has removed ${name}`))

/** Three replicas that an operator has made. */
const madeByHand = async (cluster: ClusterByHand): Promise<ReadonlyArray<Machine>> => {
  const machines = founders.map((id) => cluster.machine(id))
  for (const machine of machines) {
    await cluster.init(machine, votersOnly(founders.map(nodeId)))
    start(machine)
  }
  await expectVoters(cluster, founders)
  return machines
}

/** Takes back the simulator's `mayFound: true`. */
const byDefault = { mayFound: undefined }

/** The replicas are empty, and stay so. Each names both ways. */
const expectWaiting = async (cluster: ClusterByHand, machines: ReadonlyArray<Machine>): Promise<void> => {
  cluster.events.length = 0
  await cluster.wait(10_000)
  equal([said(cluster, 'Founding'), said(cluster, 'Leader')], [[], []])
  for (const machine of machines) match(machine.whyNotReady()!, /run `rxraft found --replicas n1=n1:7501.*` once.*`rxraft restore`/)
}

/** The founders wait for the command, obey it once, and wait again when all their volumes are lost. */
const expectOneFounding = async (cluster: ClusterByHand, peers: ReadonlyArray<string>): Promise<void> => {
  const machines = startAll(cluster, peers, { ...byDefault, peers })
  await expectWaiting(cluster, machines)
  equal(cluster.found(machines.at(-1)!), 'Possible')
  await expectVoters(cluster, peers)
  await expectWrite(cluster, machines[0]!, 'a')
  equal([cluster.found(machines[0]!), stateOf(machines[0]!)], ['Exists', ' a'])
  cluster.turnChecksOff()
  replace(...machines)
  await expectWaiting(cluster, machines)
}

export const rules: Readonly<Record<string, (cluster: ClusterByHand) => Promise<void>>> = {
  'silence never means that there is no cluster': async (cluster) => {
    startAll(cluster, ['n1', 'n2'])
    await cluster.wait(10_000)
    equal(said(cluster, 'Founding'), [])
    match(said(cluster, 'Waiting')[0]!, /has none of n3\. n3 at n3:7501/)
    startAll(cluster, ['n3'])
    await expectVoters(cluster, founders)
    equal(said(cluster, 'Founding').length, 3)
  },

  'founders need the same list': async (cluster) => {
    startAll(cluster, ['n1', 'n2'])
    startAll(cluster, ['n3'], { peers: five })
    await cluster.wait(5_000)
    equal(said(cluster, 'Founding'), [])
    match(said(cluster, 'Waiting').join(), /n3 has the peers n1, n2, n3, n4 and n5/)
  },

  'only a replica in peers founds': async (cluster) => {
    startAll(cluster, founders, { mayFound: false })
    const [n4] = startAll(cluster, ['n4']) as [Machine]
    await cluster.wait(5_000)
    equal(said(cluster, 'Founding'), [])
    match(said(cluster, 'Waiting').join(), /n4 is empty, and waits: no replica with data has answered, and only those/)
    equal(cluster.found(n4), 'Impossible')
  },

  'founding can be forbidden, and joining goes on': async (cluster) => {
    const machines = await running(cluster)
    for (const machine of machines) configure(machine, { mayFound: false })
    replace(machines[2])
    await expectVoters(cluster, founders)
    replace(...machines)
    await cluster.wait(10_000)
    equal([said(cluster, 'Founding'), cluster.leader()], [[], null])
  },

  'three founders found once, at the command': (cluster) => expectOneFounding(cluster, founders),

  'a single founder founds once, at the command': (cluster) => expectOneFounding(cluster, ['n1']),

  'a command that misses a founder leaves no permission behind': async (cluster) => {
    const two = startAll(cluster, ['n1', 'n2'], byDefault)
    await cluster.wait(1_000)
    equal(cluster.found(two[0]!), 'Impossible')
    await expectWaiting(cluster, [...two, ...startAll(cluster, ['n3'], byDefault)])
  },

  'a permission ends with a directory of its founding, and the command finishes that founding': async (cluster) => {
    const [n1, n2, n3] = startAll(cluster, founders, byDefault) as [Machine, Machine, Machine]
    await cluster.wait(3_000)
    cluster.passes = (_from, _to, message) => message === undefined
    equal(cluster.found(n1), 'Possible')
    ok(await cluster.until(() => said(cluster, 'Founding').length === 3))
    replace(n3)
    cluster.passes = () => true
    await expectWaiting(cluster, [n1, n2, n3])
    equal(cluster.found(n2), 'Possible')
    await expectVoters(cluster, founders)
  },

  'a founding goes on after a crash of all founders': async (cluster) => {
    const machines = startAll(cluster, founders, byDefault)
    await cluster.wait(3_000)
    cluster.passes = () => false
    equal(cluster.found(machines[0]!), 'Possible')
    await cluster.wait(500)
    for (const machine of machines) kill(machine)
    cluster.passes = () => true
    await expectWaiting(cluster, machines.map(start).slice(1))
    equal(cluster.found(machines[0]!), 'Possible')
    await expectVoters(cluster, founders)
  },

  'a founder with mayFound does not permit the founding for the others': async (cluster) => {
    startAll(cluster, ['n1'])
    const others = startAll(cluster, ['n2', 'n3'], { mayFound: false })
    await cluster.wait(5_000)
    await expectWaiting(cluster, others)
  },

  'the command is refused beside a replica that has seen data, until its directory is deleted': async (cluster) => {
    const [n1, n2, n3] = await running(cluster, founders)
    for (const machine of [n1, n2, n3]) configure(machine, byDefault)
    cluster.turnChecksOff()
    kill(n2)
    replace(n1)
    await cluster.wait(5_000)
    replace(n2, n3)
    await cluster.wait(15_000)
    equal([cluster.found(n1), cluster.found(n2)], ['Impossible', 'Impossible'])
    match(n1.whyNotReady()!, /n1 has seen data.*restore a backup.*delete its data directory/)
    replace(n1)
    await cluster.wait(15_000)
    equal(cluster.found(n2), 'Possible')
    ok(await cluster.until(() => [n1, n2, n3].every(isReady)))
  },

  'the command founds nothing at empty replicas beside one with data': async (cluster) => {
    const [n1, n2, n3] = await running(cluster, founders)
    for (const machine of [n1, n2]) configure(machine, byDefault)
    replace(n1, n2)
    await expectAlways(cluster, 5_000, () => cluster.found(n1) !== 'Possible')
    equal([cluster.found(n1), said(cluster, 'Founding'), stateOf(n3)], ['Exists', [], ' a'])
  },

  'empty disks never outvote one with data, also when it falls silent': async (cluster) => {
    const [n1, n2, n3, n4, n5] = await running(cluster, five)
    replace(n1, n2, n3)
    kill(n5)
    ok(await cluster.until(() => said(cluster, 'Joining').length === 3))
    kill(n4)
    await cluster.wait(10_000)
    equal(said(cluster, 'Founding'), [])
    equal(
      [n1, n2, n3].filter((one) => one.server!.log.lastIndex > 0).map(({ id }) => id),
      [],
    )
  },

  'two foundings never exchange an entry, and a directory with data stays in its own': async (cluster) => {
    const [n1, n2, n3, n4, n5] = await running(cluster, five)
    const before = n4.server!.log.lastIndex
    cluster.turnChecksOff()
    for (const machine of [n4, n5]) kill(machine)
    replace(n1, n2, n3)
    ok(await cluster.until(() => isReady(n1)))
    await expectWrite(cluster, n1, 'b')
    start(n4)
    await cluster.wait(8_000)
    equal([stateOf(n1), n4.server!.log.lastIndex, said(cluster, 'Added')], [' b', before, []])
    match(said(cluster, 'Rejected').join(), /They never mix/)
  },

  'a founder that has voted does not return to an earlier founding': async (cluster) => {
    // n3 alone has the first entry of a founding. Then a second n3 founds anew, and n2 alone has that first entry.
    const [n1, n2, n3] = startAll(cluster, founders) as [Machine, Machine, Machine]
    const twin = cluster.machine('n3')
    const apart = new Set<Machine | undefined>()
    const leadsNext = async (wanted: Machine): Promise<void> => {
      cluster.onState = ({ role }, machine) => void (role._tag === 'Leader' && apart.add(machine))
      cluster.passes = (from, to, message) => !apart.has(from) && !apart.has(to) && (message?._tag !== 'PreVote' || from === wanted)
      ok(await cluster.until(() => apart.has(wanted)))
    }
    cluster.turnChecksOff()
    await leadsNext(n3)
    start(twin)
    await leadsNext(n2)
    const side = new Set<Machine | undefined>([n1, n3])
    cluster.passes = (from, to) => side.has(from) === side.has(to)
    const ends = [n3, n2].map((machine) => storeOf(machine).dispatch(writes.made(machine.id)))
    await cluster.wait(15_000)
    equal(
      ends.map((end$) => present(end$)?._tag),
      [undefined, 'Reduced'],
    )
  },

  'a founder that has joined founds anew if the first entry is lost': async (cluster) => {
    const machines = startAll(cluster, founders)
    const [n1, n2, n3] = machines as [Machine, Machine, Machine]
    // n1 wins the first election. Its first entry reaches no disk, and no other replica.
    cluster.passes = (from, _, message) => message?._tag !== 'PreVote' || from === n1
    cluster.onState = ({ role }) => {
      if (role._tag !== 'Leader') return
      n1.disk.setFaults({ hung: true })
      cluster.passes = (from, to, message) => from !== n1 || (to !== n2 && message === undefined)
    }
    cluster.turnChecksOff()
    ok(await cluster.until(() => (n1.server?.log.lastIndex ?? 0) > 0))
    replace(n3)
    ok(await cluster.until(() => said(cluster, 'Joining').length > 0))
    await cluster.wait(100)
    equal([n2.server!.log.lastIndex, n3.server!.log.lastIndex, n1.server!.writeProgress.index], [0, 0, 0])
    kill(n1)
    kill(n3)
    n1.disk.setFaults({ hung: false })
    Object.assign(cluster, { passes: () => true, onState: () => undefined })
    for (const machine of machines) start(machine)
    await expectVoters(cluster, founders, 20_000)
  },

  'a learner whose disk hangs is not promoted, and holds up no other remedy': async (cluster) => {
    const [n1, n2] = await running(cluster)
    const [n4, n5] = ['n4', 'n5'].map((id) => cluster.machine(id)) as [Machine, Machine]
    // Its directory is made, and its log is still empty.
    cluster.onState = () => {
      if (!members(cluster.leader()!.server!.log.configuration).includes(n5.name)) return
      cluster.onState = () => undefined
      cluster.hangDisk(n5, 40_000)
    }
    for (const machine of [n4, n5]) start(machine)
    await cluster.wait(10_000)
    equal([cluster.voters(), cluster.isMember(n5)], [founders, true])
    replace(n2)
    ok(await cluster.until(() => said(cluster, 'Readmitted').length > 0, 8_000))
    await expectVoters(cluster, five, 40_000)
    await expectWrite(cluster, n1, 'b')
  },

  'a learner whose disk begins to hang is promoted neither by healing nor by an operator': async (cluster) => {
    const [n1] = await running(cluster)
    const [n4] = startAll(cluster, ['n4']) as [Machine]
    ok(await cluster.until(() => isReady(n4)))
    const [n5] = startAll(cluster, ['n5']) as [Machine]
    ok(await cluster.until(() => cluster.isMember(n5)))
    await cluster.wait(200)
    cluster.hangDisk(n4, 30_000)
    await expectWrite(cluster, n1, 'b')
    await cluster.wait(5_000)
    equal(cluster.voters(), founders)
    const stage$ = storeOf(cluster.leader()!).raft.changeMembership({ promote: ['n4'] })
    startAll(cluster, ['n6'])
    await expectVoters(cluster, [...founders, 'n5', 'n6'], 8_000)
    equal(present(stage$)?._tag, 'CatchingUp')
  },

  'one founder takes no second voter until all lists have three names': async (cluster) => {
    const [n1] = await running(cluster, ['n1'], { peers: ['n1'] })
    startAll(cluster, ['n2', 'n3'])
    await cluster.wait(8_000)
    equal(cluster.voters(), ['n1'])
    match(said(cluster, 'Waiting').join(), /n1 stays the only voter/)
    kill(n1)
    configure(n1, { peers: founders })
    start(n1)
    await expectVoters(cluster, founders)
    await cluster.wait(300) // The joint configuration has these voters already.
    equal([said(cluster, 'Promoted').length, cluster.machines.map(stateOf)], [1, [' a', ' a', ' a']])
  },

  'a wiped replica votes again within ten seconds, also the leader, and after a snapshot': async (cluster) => {
    await running(cluster)
    for (let i = 0; i < 25; i++) await expectWrite(cluster, cluster.leader()!, 'b')
    const leader = cluster.leader()!
    replace(leader)
    await expectVoters(cluster, founders, 10_000)
    equal(stateOf(leader), ` a${' b'.repeat(25)}`)
  },

  'two processes with one name do not take turns': async (cluster) => {
    await running(cluster)
    const follower = cluster.machines.find((machine) => machine !== cluster.leader())!
    startAll(cluster, [follower.id])
    await cluster.wait(15_000)
    equal(changes(cluster), [])
    match(said(cluster, 'Waiting').join(), /A second process has the name/)
  },

  'from three to five, to three and to five, with kept volumes': async (cluster) => {
    await running(cluster)
    const [n4] = startAll(cluster, ['n4'])
    await cluster.wait(8_000)
    equal([cluster.voters(), isReady(n4!)], [founders, true])
    const further = [n4!, ...startAll(cluster, ['n5'])]
    await expectVoters(cluster, five)
    for (const machine of further) kill(machine)
    await expectVoters(cluster, founders)
    equal(members(cluster.committed!.configuration), five)
    kill(cluster.machines[0]!)
    await expectWrite(cluster, cluster.machines[1]!, 'b')
    for (const machine of cluster.machines) start(machine)
    await expectVoters(cluster, five)
  },

  'at most five vote, and a founder has its vote back before a further replica gets it': async (cluster) => {
    const [n1] = await running(cluster, five)
    startAll(cluster, ['n6', 'n7'])
    await cluster.wait(8_000)
    equal(cluster.voters(), five)
    replace(n1)
    await cluster.wait(12_000)
    equal(cluster.voters(), five)
  },

  'a readmission beside a learner ends with three voters': async (cluster) => {
    const [n1] = await running(cluster)
    startAll(cluster, ['n4'])
    await cluster.wait(5_000)
    replace(n1)
    await cluster.wait(12_000)
    equal([cluster.voters(), said(cluster, 'Waiting')], [founders, []])
  },

  'the first three founders are never demoted': async (cluster) => {
    const [n1] = await running(cluster, five)
    kill(n1)
    await cluster.wait(15_000)
    equal(changes(cluster), [])
    equal(
      cluster.machines.slice(1).map((machine) => storeOf(machine).health().failureTolerance),
      [1, 1, 1, 1],
    )
  },

  'a learner that is silent for long is removed, and asks again': async (cluster) => {
    await running(cluster, founders, { heal: { removeAfterMs: 8_000 } })
    const [n4] = startAll(cluster, ['n4']) as [Machine]
    await cluster.until(() => isReady(n4))
    kill(n4)
    await cluster.wait(6_000)
    ok(cluster.isMember(n4))
    await cluster.wait(4_000)
    ok(!cluster.isMember(n4))
    start(n4)
    ok(await cluster.until(() => cluster.isMember(n4) && isReady(n4)))
  },

  'a replica that an operator has removed learns it, and stays out under the next leader': async (cluster) => {
    await running(cluster)
    const [n4] = startAll(cluster, ['n4']) as [Machine]
    await cluster.until(() => isReady(n4))
    const leader = cluster.leader()!
    storeOf(leader).raft.changeMembership({ remove: ['n4'] })
    await cluster.wait(5_000)
    ok(hasLeft(cluster, n4))
    cluster.events.length = 0
    for (const machine of cluster.machines) kill(machine)
    for (const machine of cluster.machines) if (machine !== leader) start(machine)
    await cluster.wait(8_000)
    ok(hasLeft(cluster, n4))
    ok(!cluster.isMember(n4))
  },

  'a removal stays if the leader dies as it acknowledges it, also its own': async (cluster) => {
    await running(cluster, five)
    for (const isOwn of [false, true]) {
      const leader = cluster.leader()!
      const gone = isOwn ? leader : cluster.machines.findLast((one) => one !== leader && cluster.isMember(one))!
      const stage$ = storeOf(leader).raft.changeMembership({ remove: [gone.id] })
      stage$.subscribe(({ _tag }) => _tag === 'Committed' && cluster.network.isolate(leader.id))
      ok(await cluster.until(() => present(stage$)?._tag === 'Committed'))
      kill(leader)
      await cluster.forgetExpelled(leader) // The crash may come before that write.
      cluster.network.rejoin(leader.id)
      start(leader)
      await cluster.wait(8_000)
      equal([said(cluster, 'Added'), cluster.isMember(gone), hasLeft(cluster, gone)], [[], false, true])
    }
  },

  'a replica that an operator has added again is no longer expelled': async (cluster) => {
    await running(cluster, founders, { heal: { removeAfterMs: 8_000 } })
    await expectReturn(cluster)
  },

  'a former directory that healing has replaced is not expelled': async (cluster) => {
    const [, , n3] = await running(cluster)
    const { volume } = n3
    cluster.turnChecksOff()
    replace(n3)
    await expectVoters(cluster, founders)
    kill(n3)
    n3.volume = volume
    start(n3)
    await expectVoters(cluster, founders)
  },

  'a refused clone neither moves the member nor keeps its next directory out': async (cluster) => {
    await running(cluster)
    const original = cluster.machines.find((machine) => machine !== cluster.leader())!
    const clone = Object.assign(cluster.machine(original.name), { volume: copyOf(original.volume) })
    for (const token of ['b', 'c']) await expectWrite(cluster, original, token)
    await cluster.wait(300)
    start(clone)
    await expectAlways(cluster, 15_000, () => isReady(original))
    equal(said(cluster, 'Moved'), [])
    replace(original)
    ok(await cluster.until(() => cluster.isMember(original) && isReady(original), 15_000))
  },

  'machines can be replaced one by one, each as soon as all are ready': async (cluster) => {
    const machines = await running(cluster)
    for (const machine of machines) {
      replace(machine)
      ok(await cluster.until(() => machines.every((one) => isReady(one))))
      equal(cluster.voters(), founders)
    }
    equal(machines.map(stateOf), [' a', ' a', ' a'])
  },

  'a learner stays ready when a second one comes, which is ready when both vote': async (cluster) => {
    await running(cluster)
    const [n4] = startAll(cluster, ['n4']) as [Machine]
    ok(await cluster.until(() => isReady(n4), 1_500))
    const [n5] = startAll(cluster, ['n5']) as [Machine]
    await expectAlways(cluster, 6_000, () => isReady(n4) && (!isReady(n5) || cluster.voters().length === 5))
    ok(isReady(n5))
    const [n6] = startAll(cluster, ['n6']) as [Machine]
    ok(await cluster.until(() => isReady(n6), 1_500))
  },

  'a learner does not wait for another one that is down': async (cluster) => {
    const [, , , n4, n5] = await running(cluster, five)
    for (const machine of [n4, n5]) kill(machine)
    await expectVoters(cluster, founders)
    start(n4)
    ok(await cluster.until(() => isReady(n4), 3_000))
  },

  'learners are ready if the leader wants fewer voters than they expect': async (cluster) => {
    await running(cluster, founders, { heal: { maxVoters: 3 } })
    const further = startAll(cluster, ['n4', 'n5'])
    ok(await cluster.until(() => further.every((one) => isReady(one)), 7_000))
    equal(cluster.voters(), founders)
  },

  'a replica that serves no read is not ready, and the others stay ready': async (cluster) => {
    await running(cluster)
    const leader = cluster.leader()!
    const [ill, well] = cluster.machines.filter((machine) => machine !== leader) as [Machine, Machine]
    const faults = [
      () => (cluster.passes = (from, _, message) => from !== ill || message === undefined),
      () => cluster.hangDisk(ill, 4_000),
    ]
    for (const fault of faults) {
      fault()
      await expectWrite(cluster, well, 'b')
      await expectAlways(cluster, 3_000, () => isReady(leader) && isReady(well))
      ok(!isReady(ill))
      cluster.passes = () => true
      ok(await cluster.until(() => isReady(ill), 5_000))
    }
  },

  'all stop, and return at new addresses without a leader': async (cluster) => {
    const [n1, n2, , n4, n5] = await running(cluster, five)
    for (const machine of [n1, n2]) kill(machine)
    await expectWrite(cluster, n4, 'b')
    for (const machine of cluster.machines) kill(machine)
    cluster.turnChecksOff()
    const moved = [n5, n4].map(({ name, volume }) => Object.assign(cluster.machine(name), { volume }))
    // n1 lacks the last write. So n4 or n5 must lead, and they can find each other only through n1.
    for (const machine of [...moved, n1]) start(machine)
    await expectWrite(cluster, n1, 'c')
    equal(stateOf(n1), ' a b c')
  },

  'a rolling restart changes no members': async (cluster) => {
    for (const machine of await running(cluster, five)) {
      storeOf(machine).close()
      await cluster.wait(1_500)
      kill(machine)
      start(machine)
      ok(await cluster.until(() => isReady(machine), 5_000))
    }
    equal(changes(cluster), [])
  },

  'a cluster that an operator made keeps its members, unless healing is asked for': async (cluster) => {
    const machines = await madeByHand(cluster)
    const [n4] = startAll(cluster, ['n4']) as [Machine]
    await cluster.wait(8_000)
    equal([said(cluster, 'Founding'), changes(cluster)], [[], []])
    for (const machine of machines) {
      kill(machine)
      configure(machine, { heal: true })
      start(machine)
    }
    ok(await cluster.until(() => isReady(n4)))
  },

  'two learners that do not hear each other are not both ready beside the only voter': async (cluster) => {
    const n1 = await startAlone(cluster)
    cluster.passes = (from, to) => from === n1 || to === n1
    const learners = startAll(cluster, ['n2', 'n3'])
    await expectAlways(cluster, 10_000, () => !learners.every((one) => isReady(one)) || cluster.voters().length === 3)
    await expectVoters(cluster, founders)
  },

  'a ready learner that stood still asks again, so not all are ready beside the only voter': async (cluster) => {
    await startAlone(cluster)
    const n2 = start(cluster.machine('n2'))
    ok(await cluster.until(() => isReady(n2)))
    n2.stop(30_000)
    const n3 = start(cluster.machine('n3'))
    ok(await cluster.until(() => isReady(n3), 10_000))
    n2.goOn()
    await expectAlways(cluster, 6_000, () => !isReady(n2) || cluster.voters().length === 3)
    await expectVoters(cluster, founders)
  },

  'a new leader counts on a silent learner for as long as it may be ready': async (cluster) => {
    const n1 = await startAlone(cluster)
    const n2 = start(cluster.machine('n2'))
    ok(await cluster.until(() => isReady(n2)))
    await cluster.wait(1_000)
    n2.stop(3_600) // n1 leads again only after its probe of n2 has failed, which takes two seconds.
    kill(n1)
    const all = [start(n1), n2, start(cluster.machine('n3'))]
    await expectAlways(cluster, 7_000, () => !all.every((one) => isReady(one)) || cluster.voters().length === 3)
    await expectVoters(cluster, founders)
  },

  'a learner waits for the word of its leader, though its last probes have failed': async (cluster) => {
    await startAlone(cluster)
    const n2 = start(cluster.machine('n2'))
    ok(await cluster.until(() => isReady(n2)))
    kill(n2)
    const n3 = start(cluster.machine('n3'))
    ok(await cluster.until(() => isReady(n3), 10_000))
    cluster.passes = (from, to) => from !== n2 && to !== n2
    start(n2)
    await cluster.wait(6_000)
    cluster.passes = (from, to, message) => message !== undefined || (from !== n2 && to !== n2)
    await expectAlways(cluster, 2_000, () => !isReady(n2) || cluster.voters().length === 3)
    cluster.passes = () => true
    await expectVoters(cluster, founders)
  },

  'a leader counts on a ready learner whose statuses are lost': async (cluster) => {
    await startAlone(cluster)
    const n2 = start(cluster.machine('n2'))
    ok(await cluster.until(() => isReady(n2)))
    cluster.passes = (from, _, message) => from !== n2 || message !== undefined
    await cluster.wait(6_000)
    const n3 = start(cluster.machine('n3'))
    cluster.passes = (from) => from !== n2
    await expectAlways(cluster, 3_000, () => !isReady(n2) || !isReady(n3))
    ok(await cluster.until(() => isReady(n3), 3_000))
  },

  'a leader lets no learner be ready before it knows that its reads are prompt': async (cluster) => {
    await startAlone(cluster)
    await cluster.wait(6_000)
    const n2 = start(cluster.machine('n2'))
    cluster.passes = (from, _, message) => from !== n2 || message !== undefined || !cluster.isMember(n2)
    ok(await cluster.until(() => cluster.isMember(n2)))
    await expectAlways(cluster, 15_000, () => !isReady(n2))
    cluster.passes = () => true
    ok(await cluster.until(() => isReady(n2), 5_000))
  },

  'a learner with a hung disk and lost statuses holds up another one for at most 30 seconds': async (cluster) => {
    await startAlone(cluster)
    const n2 = start(cluster.machine('n2'))
    ok(await cluster.until(() => isReady(n2)))
    cluster.hangDisk(n2, 60_000)
    cluster.passes = (from, _, message) => from !== n2 || message !== undefined
    const n3 = start(cluster.machine('n3'))
    ok(await cluster.until(() => cluster.isMember(n3)))
    ok(await cluster.until(() => isReady(n3), 30_000))
    ok(!isReady(n2))
  },

  'the word of a leader outlasts an election': async (cluster) => {
    await running(cluster, founders, { heal: { promoteAfterMs: 15_000 } })
    const n4 = start(cluster.machine('n4'))
    ok(await cluster.until(() => isReady(n4)))
    const n5 = start(cluster.machine('n5'))
    await cluster.wait(2_000)
    kill(cluster.leader()!)
    await expectAlways(cluster, 2_000, () => !isReady(n5))
    await expectAlways(cluster, 8_000, () => isReady(n4) && !isReady(n5))
  },

  'replicas without a vote dispatch, are never promoted, and hold up no learner': async (cluster) => {
    await running(cluster)
    const further = [...startAll(cluster, ['b1', 'b2'], { mayVote: false }), ...startAll(cluster, ['n4'])]
    ok(await cluster.until(() => further.every((one) => isReady(one)), 2_000))
    await expectWrite(cluster, further[0]!, 'b')
    equal(stateOf(further[0]!), ' a b')
    await cluster.wait(3_000)
    // A leader that has never heard their statuses must not take them for ordinary learners.
    cluster.passes = (from, _, message) => !further.includes(from) || message !== undefined
    await cluster.wait(8_000)
    equal(said(cluster, 'Promoted'), [])
  },

  'a voter that returns with mayVote: false loses its vote': async (cluster) => {
    const [, , , n4, n5] = await running(cluster, five)
    for (const machine of [n4, n5]) {
      kill(machine)
      configure(machine, { mayVote: false })
      start(machine)
    }
    await expectVoters(cluster, founders, 4_000)
  },

  'a voter that lacks a slice is no successor, and gives the lead back with a warning': async (cluster) => {
    const n1 = await runningWithBilling(cluster)
    storeOf(cluster.leader()!).raft.transferLeadership()
    await cluster.wait(1_000)
    ok(said(cluster, 'Leader').every((message) => message.startsWith('n')))
    storeOf(cluster.leader()!).raft.transferLeadership('b1')
    await cluster.wait(300)
    match(said(cluster, 'Notice').join(), /b1 leads, and its code lacks slices of the state \(writes\)/)
    await expectWrite(cluster, n1, 'b')
    const leader = cluster.leader()
    await expectAlways(cluster, 5_000, () => cluster.leader() === leader)
  },

  'a leader that lacks a slice pauses its hand-overs while no other voter can win': async (cluster) => {
    const n1 = await runningWithBilling(cluster)
    const termsPassed = countTerms(cluster, n1)
    const others = ['b2', ...founders]
    for (const one of others) for (const other of others) if (one < other) cluster.network.cut(one, other)
    await cluster.wait(12_000)
    equal(cluster.leader()?.id, 'b1')
    ok(termsPassed() < 15, `${termsPassed()} terms have passed`)
    cluster.network.heal()
    await cluster.until(() => founders.includes(cluster.leader()?.id ?? ''), 10_000)
    await expectWrite(cluster, n1, 'b')
  },

  'a leader that lacks a slice pauses its hand-overs while its successors hand back': async (cluster) => {
    const n1 = await runningWithBilling(cluster)
    const termsPassed = countTerms(cluster, n1)
    for (let ms = 0; ms < 2_000; ms += 20) {
      const leader = cluster.leader()
      if (leader !== null && leader.id !== 'b1') storeOf(leader).raft.transferLeadership('b1')
      await cluster.wait(20)
    }
    const terms = termsPassed()
    ok(terms >= 3 && terms <= 5, `${terms} terms have passed`)
    ok(await cluster.until(() => founders.includes(cluster.leader()?.id ?? ''), 3_000))
    await expectWrite(cluster, n1, 'b')
  },

  'a leader that lacks a slice hands over at once if its successor has crashed': async (cluster) => {
    await runningWithBilling(cluster)
    // The first lead of b1 adds its slice. Until the statuses show that, one founder may hand over to another.
    storeOf(cluster.leader()!).raft.transferLeadership('b1')
    await cluster.wait(61_000) // By then b1 has forgotten its hand-over.
    const leaders = new Map<number, string>()
    cluster.onState = ({ id, role, currentTerm }) => void (role._tag === 'Leader' && leaders.set(currentTerm, id))
    cluster.passes = (from, _, message) => message?._tag !== 'PreVote' || from?.id === 'b1'
    storeOf(cluster.leader()!).raft.transferLeadership('b1')
    await cluster.wait(150)
    const successor = cluster.leader()!
    kill(successor)
    start(successor) // So its silence cannot end the pause.
    await cluster.wait(750)
    match([...leaders.values()].join(' '), /b1 n\d b1 n\d$/)

    // The next successor wins, and crashes before any replica has heard of that.
    const { passes } = cluster
    const last = cluster.leader()!
    const term = last.server!.currentTerm
    leaders.clear()
    cluster.passes = (from, to, message) =>
      passes(from, to, message) && (message?._tag !== 'AppendEntries' || from.id === 'b1' || message.term <= term)
    storeOf(last).raft.transferLeadership('b1')
    const later = (): ReadonlyArray<string> => [...leaders].flatMap(([its, id]) => (its > term ? id : []))
    ok(await cluster.until(() => later().length >= 2))
    kill(cluster.machines.find(({ id }) => id === later()[1])!)
    cluster.passes = passes
    await cluster.wait(1_500)
    match([...leaders.values()].join(' '), /b1 n\d b1 n\d$/)
  },

  'a follower catches up after one snapshot, though the next ones are due': async (cluster) => {
    const machines = founders.map((id) => cluster.machine(id))
    for (const machine of machines) start(Object.assign(machine, { release: { ...machine.release, maxSnapshotChunkBytes: 16 } }))
    await expectVoters(cluster, founders)
    const leader = cluster.leader()!
    const late = machines.find((machine) => machine !== leader)!
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) await storeOf(leader).dispatch(writes.made('a long token')).result()
    }
    kill(late)
    await write(50)
    const sent = new Set<number>()
    cluster.passes = (_from, _to, message) => (message?._tag === 'InstallSnapshot' && sent.add(message.lastIncludedIndex), true)
    start(late)
    await write(300)
    // The first one may be that which the leader began to send while the follower was down.
    ok(sent.size > 0 && sent.size <= 2, `${sent.size} snapshots were sent`)
    ok(leader.server!.commitIndex - leader.server!.log.base.index < 40, 'the leader compacts no more')
  },
}
