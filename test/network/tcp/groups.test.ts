import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { afterEach, describe, expect, it } from '@jest/globals'
import { BehaviorSubject, firstValueFrom, from, lastValueFrom, of, ReplaySubject, skip, Subject, type Subscription } from 'rxjs'
import { type Incarnation, nodeId } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import type { LastRun } from '../../../src/raft/state/runs.js'
import type { Message } from '../../../src/raft/messages.js'
import { replicaIn } from '../../../streams/storage/replica.js'
import type { NetworkEvent, NetworkUser } from '../../../streams/network/network.js'
import { frameType } from '../../../streams/network/tcp/frame.js'
import { keepAlive } from '../../../streams/network/tcp/keepAlive.js'
import {
  closeAll,
  connected,
  greeting,
  hello,
  host,
  incarnationOf,
  jsonFrame,
  messageFrame,
  named,
  nowhere,
  type Peer,
  call,
  raw,
  start,
  vote,
} from './cluster.js'
import { ignoreStalls } from '../../stalls.js'

ignoreStalls()

const joined: Subscription[] = []
afterEach(() => {
  for (const endpoint of joined.splice(0)) endpoint.unsubscribe()
  closeAll()
})

const run = { number: 1, nonce: 'b'.repeat(32), found: 3, written: 5, version: 9 }
const member: NetworkUser = { incarnation: null, configuration$: of(named({ n1: 'a', n2: 'a' })) }

/** Another server of the machine of `peer`. */
const join = ({ network }: Peer, group: number, user: NetworkUser = member) => {
  const message$ = new Subject<Message>()
  const events: NetworkEvent[] = []
  const event$ = new ReplaySubject<NetworkEvent>(1_000)
  event$.subscribe({ next: (event) => events.push(event), error: () => undefined })
  const endpoint = from(network.group(group)(message$, user)).subscribe(event$)
  joined.push(endpoint)
  return { events, event$, send: (message: Message) => message$.next(message), leave: () => endpoint.unsubscribe() }
}

type Joined = ReturnType<typeof join>

const until = async (holds: () => boolean): Promise<void> => {
  for (let tries = 0; !holds(); tries++) {
    if (tries === 800) throw new Error('it did not happen within 4 s')
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}

const pairOfMachines = async () => {
  const peersOfN1 = { n2: nowhere }
  const n1 = await start('n1', peersOfN1)
  const n2 = await start('n2', { n1: n1.address })
  peersOfN1.n2 = n2.address
  await Promise.all([n1, n2].map(connected))
  return [n1, n2] as const
}

const heard = ({ events }: { readonly events: ReadonlyArray<NetworkEvent> }) =>
  events.flatMap((event) => (event._tag === 'Received' && 're' in event.message ? [event.message.re] : []))

describe('the server of group 0 comes back to a machine', () => {
  const inRun = (number: number): NetworkUser => ({
    ...member,
    run: () => ({ ...run, number, nonce: `${number}`.repeat(32), found: run.written }),
  })

  it('and is heard with its later run, while the other groups keep their connections', async () => {
    const lastRuns$ = new BehaviorSubject<ReadonlyArray<LastRun>>([])
    const peers = { n2: nowhere }
    const n1 = await start('n1', peers)
    const n2 = await start('n2', { n1: n1.address }, {}, inRun(1))
    const [here, there] = [join(n1, 7), join(n2, 7)]
    n1.stop()
    const root = join(n1, 0, { ...member, lastRuns$ })
    root.event$.subscribe((event) => event._tag === 'RunHeard' && lastRuns$.next([event.heard]))
    peers.n2 = n2.address
    await Promise.all([n1, n2].map(connected))
    n2.stop()
    for (const number of [2, 3]) {
      await new Promise((resolve) => setTimeout(resolve, 50))
      const back = join(n2, 0, inRun(number))
      for (const one of [back, there]) one.send(vote('n2', 'n1', number))
      here.send(vote('n1', 'n2', number))
      await until(() => [root, here, there].every((one) => heard(one).at(-1) === number))
      expect(root.events.findLast(({ _tag }) => _tag === 'Received')).toMatchObject({ run: { number } })
      back.leave()
    }
    expect([...here.events, ...there.events].filter(({ _tag }) => _tag !== 'Received')).toEqual([])
  })

  it('as a later replica, which a new connection neither refuses as a copy nor takes for the first one', async () => {
    const first = incarnationOf('a') as Incarnation
    const later = replicaIn(first, 1)
    const lastRuns$ = of([{ id: nodeId('n2'), incarnation: first, run }])
    const peers = { n2: nowhere }
    const n1 = await start('n1', peers, {}, { ...member, lastRuns$ })
    const n2 = await start('n2', { n1: n1.address }, {}, { ...inRun(1), incarnation: later })
    peers.n2 = n2.address
    await Promise.all([n1, n2].map(connected))
    n2.send(vote('n2', 'n1', 1))
    await until(() => heard(n1).length > 0)
    expect(n1.events.find(({ _tag }) => _tag === 'Received')).toMatchObject({ incarnation: later })
  })

  it('and its greeting names the first run', async () => {
    const n1 = await start('n1', {}, {}, inRun(1))
    join(n1, 7)
    const welcome = () => {
      const n2 = call(n1.address)
      n2.write(hello(greeting))
      return n2.json(frameType.welcome)
    }
    await welcome()
    n1.stop()
    join(n1, 0, inRun(2))
    expect(await welcome()).toMatchObject({ run: { number: 2 }, since: 1 })
  })

  it('and the process has not ended for those who hear of the later run', async () => {
    const port = createServer().listen(0, host)
    await once(port, 'listening')
    const called$ = new ReplaySubject<Socket>(2)
    port.on('connection', (socket) => called$.next(socket))
    const n1 = await start('n1', { n2: { host, port: (port.address() as AddressInfo).port } })
    for (const number of [1, 2]) {
      const n2 = raw(await firstValueFrom(called$.pipe(skip(number - 1))))
      n2.write(jsonFrame(frameType.welcome, { ...greeting, run: inRun(number).run!(), since: 1 }))
      n2.write(messageFrame(vote('n2', 'n1', number)))
      await n1.received(number)
      if (number === 1) n2.socket.destroy()
    }
    port.close()
    expect(n1.events.filter(({ _tag }) => _tag === 'Ended')).toEqual([])
  })

  it('between a hello and its welcome', async () => {
    const port = createServer().listen(0, host)
    await once(port, 'listening')
    const called = once(port, 'connection') as Promise<[Socket]>
    const n1 = await start('n1', { n2: { host, port: (port.address() as AddressInfo).port } }, {}, inRun(1))
    const n2 = raw((await called)[0])
    port.close()
    await n2.frame(frameType.hello)
    join(n1, 7)
    n1.stop()
    join(n1, 0, inRun(2))
    n2.write(jsonFrame(frameType.welcome, greeting))
    expect(await n2.json(frameType.group)).toMatchObject({ group: 0, run: { number: 2 } })
  })

  it('with other constants, and is not heard', async () => {
    const [n1, n2] = await pairOfMachines()
    const [here, there] = [join(n1, 7), join(n2, 7)]
    n2.stop()
    join(n2, 0, { ...member, constants: { maxClockDrift: 0.1 } }).send(vote('n2', 'n1', 1))
    there.send(vote('n2', 'n1', 70))
    expect(await n1.event('Rejected')).toMatchObject({ reason: expect.stringMatching(/^group 0: .*maxClockDrift/) })
    await until(() => heard(here).length > 0)
    expect(heard(n1)).toEqual([])
  })
})

describe('several groups on one port', () => {
  it('hear their own messages, whenever they joined', async () => {
    const [n1, n2] = await pairOfMachines()
    const [here, there] = [join(n1, 7), join(n2, 7)]
    here.send(vote('n1', 'n2', 70))
    n1.send(vote('n1', 'n2', 1))
    await until(() => heard(there).length === 1 && heard(n2).length === 1)
    expect([heard(there), heard(n2)]).toEqual([[70], [1]])
  })

  it('share a frame for messages without content', async () => {
    const [n1, n2] = await pairOfMachines()
    const groups = [7, 8, 9]
    const [here, there] = [n1, n2].map((machine) => groups.map((group) => join(machine, group))) as [Joined[], Joined[]]
    n1.send(vote('n1', 'n2', 1))
    await until(() => heard(n2).length === 1)
    here.forEach(({ send }, i) => send(vote('n1', 'n2', groups[i]!)))
    await until(() => there.every((one) => heard(one).length === 1))
    expect(there.map(heard)).toEqual([[7], [8], [9]])
    expect((await n2.metrics(() => true)).peers).toMatchObject([{ framesIn: 2 }])
  })

  it('keep the port open as long as one of them uses it', async () => {
    const [n1, n2] = await pairOfMachines()
    const [here, there] = [join(n1, 7), join(n2, 7)]
    n1.stop()
    here.send(vote('n1', 'n2', 70))
    await until(() => heard(there).length === 1)
    here.leave()
    await until(() => there.events.some(({ _tag }) => _tag === 'Unreachable'))
    expect((await n2.metrics(({ peers }) => !peers[0]!.receiving)).peers).toMatchObject([{ receiving: false }])
  })

  it('have one server each', async () => {
    const [n1] = await pairOfMachines()
    join(n1, 7)
    await expect(lastValueFrom(join(n1, 7).event$)).rejects.toMatchObject({ _tag: 'AddressInUse' })
  })

  it('have constants of their own: only the group whose constants differ hears nothing', async () => {
    const [n1, n2] = await pairOfMachines()
    const slow = join(n1, 7, { ...member, constants: { electionTimeoutMinMs: 900 } })
    const fast = join(n2, 7, { ...member, constants: { electionTimeoutMinMs: 300 } })
    const [other, another] = [join(n1, 8), join(n2, 8)]
    slow.send(vote('n1', 'n2', 70))
    other.send(vote('n1', 'n2', 80))
    await until(() => heard(another).length === 1)
    expect(heard(fast)).toEqual([])
    expect(fast.events).toMatchObject([
      {
        _tag: 'Rejected',
        kind: 'handshake',
        reason: 'group 7: electionTimeoutMinMs is 300 at n2 and 900 at n1: give all servers of the cluster the same.',
      },
    ])
  })

  it('serve without a server of group 0, whose constants are then not compared', async () => {
    const peers = { n2: nowhere }
    const n1 = await start('n1', peers, {}, { ...member, constants: { electionTimeoutMinMs: 300 } })
    const here = join(n1, 7)
    const n2 = await start('n2', { n1: n1.address }, {}, member)
    const there = join(n2, 7)
    peers.n2 = n2.address
    n2.stop()
    there.send(vote('n2', 'n1', 71))
    await until(() => heard(here).length > 0)
    expect(heard(here)).toEqual([71])
  })

  it('are counted by the replica that their machine announces, and by its run', async () => {
    const n1 = await start('n1', {}, {}, member)
    const here = join(n1, 7)
    const n2 = call(n1.address)
    const replica = `${'a'.repeat(31)}b`
    n2.write(hello(greeting))
    n2.write(jsonFrame(frameType.group, { group: 7, incarnation: replica, constants: {}, run }))
    n2.write(messageFrame(vote('n2', 'n1', 72), 7))
    await until(() => heard(here).length > 0)
    expect(here.events).toMatchObject([{ _tag: 'RunHeard' }, { _tag: 'Received', incarnation: replica, run }])
  })

  it('hear of a run only what they do not know yet', async () => {
    const n1 = await start('n1', {}, {}, member)
    const incarnation = incarnationOf('a') as Incarnation
    const here = join(n1, 7, { ...member, lastRuns$: of([{ id: nodeId('n2'), incarnation, run }]) })
    const n2 = call(n1.address)
    n2.write(hello(greeting))
    n2.write(jsonFrame(frameType.group, { group: 7, incarnation, constants: {}, run }))
    for (const written of [5, 6]) n2.write(keepAlive([0, 7].map((group) => [group, written] as const)))
    n2.write(messageFrame(vote('n2', 'n1', 72), 7))
    await until(() => heard(here).length > 0)
    expect(here.events).toMatchObject([{ _tag: 'RunHeard', heard: { run: { written: 6 } } }, { _tag: 'Received' }])
  })

  it('each ask their own configuration whose messages count before the first leader', async () => {
    const nobodyNamed = of(votersOnly(['n1', 'n2'].map(nodeId)))
    const n1 = await start('n1', {}, {}, member)
    const [formed, unformed] = [join(n1, 7), join(n1, 8, { incarnation: null, configuration$: nobodyNamed })]
    const n2 = call(n1.address)
    n2.write(hello(greeting))
    for (const group of [8, 7]) {
      n2.write(jsonFrame(frameType.group, { group, incarnation: incarnationOf('a'), constants: {} }))
      n2.write(messageFrame(vote('n2', 'n1', group), group))
    }
    await until(() => heard(formed).length > 0)
    expect(heard(unformed)).toEqual([])
    expect((await n1.metrics()).peers).toMatchObject([{ peer: 'n2', unauthenticated: 1 }])
  })
})
