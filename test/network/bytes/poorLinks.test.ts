import { describe, expect, it } from '@jest/globals'
import { map, NEVER, timer } from 'rxjs'
import { createRaft, memoryStorage, scanMachine, VirtualScheduler } from '../../../streams/index.js'
import { defaultTuning } from '../../../streams/server/options/options.js'
import { networkConformance } from '../../../streams/testing.js'
import { seededRandom } from '../../virtualTime.js'
import { now } from '../../server/cluster.js'
import { Broker } from './broker.js'

interface Link {
  readonly delayMs: number
  /** True: `send` ends when its bytes have arrived. */
  readonly isAwaited?: boolean
  readonly loss?: number
}

const brokerOn = ({ delayMs, isAwaited = false, loss = 0 }: Link, seed = 1) => {
  const scheduler = new VirtualScheduler()
  const [broker, random] = [new Broker(scheduler), seededRandom(seed)]
  const carried = { bytes: 0 }
  broker.carry = (bytes) => {
    carried.bytes += bytes.length
    if (random() >= loss) scheduler.schedule(() => broker.wire$.next(bytes), delayMs)
    return isAwaited ? timer(delayMs, scheduler) : undefined
  }
  return { scheduler, broker, random, carried }
}

describe.each<[string, Link, number]>([
  ['whose send takes 30 ms', { delayMs: 30, isAwaited: true }, 1 << 20],
  ['that loses one in a hundred fragments of 1,400 bytes', { delayMs: 1, loss: 0.01 }, 1_400],
])('a network %s', (_, link, maxBytes) => {
  const isWhole = link.loss === undefined
  networkConformance(it, {
    make: () => {
      const { scheduler, broker } = brokerOn(link)
      return { join: (id) => broker.join(id, { maxBytes }), scheduler }
    },
    ...{
      keepsOrder: true,
      deliversAll: isWhole,
      deliversOnce: true,
      tellsUnreachable: false,
      tellsIncarnations: true,
      provesSenders: true,
    },
    limitMs: 20_000,
  })
})

const ignored = (): void => undefined
const ids = ['n1', 'n2', 'n3']
const stateMachine = scanMachine(
  (state: { count: number; kept: string }, text: string) => ({ count: state.count + 1, kept: text.startsWith('kept') ? text : state.kept }),
  { count: 0, kept: '' },
)

const clusterOn = (link: Link, maxBytes: number, options = {}) => {
  const all = brokerOn(link)
  const { scheduler, broker, random } = all
  const disks = ids.map((_, i) => memoryStorage(ids, { scheduler, incarnation: String(i + 1).repeat(32) }))
  const start = (i: number) => {
    const server = createRaft({
      id: ids[i]!,
      network: broker.join(ids[i]!, { maxBytes }),
      storage: disks[i]!,
      stateMachine,
      scheduler,
      random,
      forwardProposals: true,
      tolerateSlowness: true,
      ...options,
    })
    server.start()
    return server
  }
  const servers = [...ids.keys()].map(start)
  const pass = (ms: number) => scheduler.runUntil(scheduler.now() + ms)
  const leader = () => servers.find((one) => now(one.role$) === 'Leader')
  const until = (isSo: () => boolean, act = (): unknown => null) => {
    const began = scheduler.now()
    while (!isSo() && scheduler.now() - began < 30_000) {
      act()
      pass(10)
    }
    return scheduler.now() - began
  }
  pass(3_000)
  const counts = () => servers.map(({ value$ }) => now(value$)!.count)
  return { ...all, servers, start, pass, until, leader, counts }
}

it.each([
  [false, 60],
  [true, 106],
])('at 100 writes a second and 30 ms each way, with an awaited `send` or not (%s), the median write takes %d ms', (isAwaited, medianMs) => {
  const { scheduler, leader, pass } = clusterOn({ delayMs: 30, isAwaited }, 1 << 20)
  const times: number[] = []
  for (let i = 0; i < 500; i++) {
    const began = scheduler.now()
    leader()!
      .propose('x')
      .subscribe(({ _tag }) => _tag === 'Applied' && times.push(scheduler.now() - began))
    pass(10)
  }
  expect(times.toSorted((a, b) => a - b)[250]).toBeCloseTo(medianMs, -1)
})

it.each([
  ['hangs', () => NEVER],
  ['fails after a second', (scheduler: VirtualScheduler) => timer(1_000, scheduler).pipe(map(() => JSON.parse('') as unknown))],
])('the cluster serves within five seconds after an outage in which `send` %s', (_, send) => {
  for (const outageMs of [60_000, 61_100, 62_200]) {
    const { scheduler, broker, leader, pass, until, counts } = clusterOn({ delayMs: 30, isAwaited: true }, 1 << 20)
    const { carry } = broker
    broker.carry = () => send(scheduler)
    pass(outageMs)
    broker.carry = carry
    expect(
      until(
        () => counts().every(Boolean),
        () => leader()?.propose('x').catch(ignored),
      ),
    ).toBeLessThan(5_000)
  }
})

describe.each([1, 20])('with one fragment in a hundred lost, and %d ms each way,', (delayMs) => {
  const lossy = { delayMs, loss: 0.01 }
  const longest = 'x'.repeat(defaultTuning.maxCommandBytes - 100)

  it.each(['Leader', 'Follower'])('a command of the default limit commits from a %s, and few bytes are sent twice', (role) => {
    const { servers, until, counts, carried, leader } = clusterOn(lossy, 1_400)
    const first = leader()
    servers
      .find((one) => now(one.role$) === role)!
      .propose(longest)
      .catch(ignored)
    expect(until(() => counts().join() === '1,1,1')).toBeLessThan(2_000)
    expect([leader() === first, Math.round(carried.bytes / longest.length)]).toEqual([true, role === 'Leader' ? 2 : 3])
  })

  it.each([
    ['the log', {}],
    ['a snapshot', { snapshots: { everyEntries: 500 } }],
  ])('a follower catches up from %s', (_, options) => {
    const { servers, start, until, pass, leader, counts, carried } = clusterOn(lossy, 1_400, options)
    const behind = servers.findIndex((one) => one !== leader())
    servers[behind]!.kill()
    leader()!.propose('kept'.padEnd(1_500_000)).catch(ignored)
    for (let i = 1; i < 3_000; i++) {
      leader()!.propose('x'.repeat(1_000)).catch(ignored)
      pass(i % 100 === 0 ? 100 : 0)
    }
    pass(3_000)
    carried.bytes = 0
    servers[behind] = start(behind)
    expect(until(() => now(servers[behind]!.value$) !== undefined && counts()[behind] === 3_000)).toBeLessThan(5_000)
    expect(carried.bytes).toBeLessThan(20e6)
  })
})

it.each([
  [1_250, 1 << 20, 4e6, 0],
  [150, 1 << 16, 1e6, 0],
  [2_500, 1 << 16, 4e6, 1],
])(
  'fragments that wait in the buffer of a slow link are not sent twice: %d bytes a ms, %d a fragment',
  (bytesPerMs, maxBytes, length, lost) => {
    const { scheduler, broker, leader, until, counts, pass } = clusterOn({ delayMs: 1 }, maxBytes, {
      electionTimeoutMs: { min: 2_000, max: 4_000 },
    })
    pass(3_000)
    const first = leader()!
    const links = new Map(ids.map((id) => [id, { freeAt: 0, bytes: 0, fragments: 0 }]))
    broker.carry = (bytes, to) => {
      const link = links.get(to)!
      link.bytes += bytes.length
      link.freeAt = Math.max(link.freeAt, scheduler.now()) + bytes.length / bytesPerMs
      const isLost = bytes.length === maxBytes && ++link.fragments === 2 && lost > 0
      if (!isLost) scheduler.schedule(() => broker.wire$.next(bytes), link.freeAt - scheduler.now() + 1)
    }
    first.propose('x'.repeat(length)).catch(ignored)
    expect(until(() => counts().join() === '1,1,1')).toBeLessThan((1.2 * length) / bytesPerMs + 500)
    expect(Math.max(...[...links.values()].map(({ bytes }) => bytes))).toBeLessThan(1.1 * length)
    expect(leader()).toBe(first)
  },
)

it('a command of 1 MB commits although `send` fails for 1 % of the fragments', () => {
  const { broker, random, leader, until, counts } = clusterOn({ delayMs: 1 }, 1_400)
  const { carry } = broker
  broker.carry = (bytes, to) => (random() < 0.01 ? (JSON.parse('') as unknown) : carry(bytes, to))
  leader()!.propose('x'.repeat(1e6)).catch(ignored)
  expect(until(() => counts().join() === '1,1,1')).toBeLessThan(2_000)
})
