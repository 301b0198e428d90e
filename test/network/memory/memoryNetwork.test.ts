import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { from, NEVER, Subject, throwError } from 'rxjs'
import { type Incarnation, messageSeq, nodeId, term } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { Fates, type Faults, noFaults } from '../../../streams/network/memory/faults.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import type { MemoryNetworkOptions } from '../../../streams/network/memory/options.js'
import { incarnationOf } from '../tcp/cluster.js'

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]

const message = (sender: Id, to: Id, re: number): Message => ({
  _tag: 'RequestVoteReply',
  from: nodeId(sender),
  to: nodeId(to),
  re: messageSeq(re),
  term: term(1),
  voteGranted: true,
})

/** Three servers that only listen, and the messages that each has heard, such as `n1>n2 7`. */
const cluster = (options: MemoryNetworkOptions = {}) => {
  const scheduler = new VirtualScheduler()
  const network = memoryNetwork({ scheduler, ...options })
  const heard: string[] = []
  const senders = new Map(ids.map((id) => [id, new Subject<Message>()] as const))
  for (const [id, message$] of senders) {
    from(network.join(id)(message$)).subscribe((event) => {
      heard.push(
        event._tag === 'Received' ? `${event.message.from}>${id} ${'re' in event.message ? event.message.re : ''}` : `${id}: ${event._tag}`,
      )
    })
  }
  let re = 0
  const send = (sender: Id, to: Id): void => senders.get(sender)!.next(message(sender, to, re++))
  /** Every server sends to all others. Gives the pairs that hear each other. */
  const pairs = (): string => {
    heard.length = 0
    for (const a of ids) for (const b of ids) if (a !== b) send(a, b)
    scheduler.runUntil(scheduler.now() + 100)
    return heard.map((line) => line.split(' ')[0]).join(' ')
  }
  return { network, scheduler, heard, send, pairs }
}

describe('cuts', () => {
  const everyone = 'n1>n2 n1>n3 n2>n1 n2>n3 n3>n1 n3>n2'

  it('all servers hear each other until a link is cut', () => {
    expect(cluster().pairs()).toBe(everyone)
  })

  it('a cut stops both directions, a one-way cut only one', () => {
    const { network, pairs } = cluster()
    network.cut('n1', 'n2')
    expect(pairs()).toBe('n1>n3 n2>n3 n3>n1 n3>n2')
    network.heal()
    network.cutOneWay('n1', 'n2')
    expect(pairs()).toBe('n1>n3 n2>n1 n2>n3 n3>n1 n3>n2')
  })

  it('an isolated server neither sends nor receives, until it rejoins', () => {
    const { network, pairs } = cluster()
    network.isolate('n2')
    expect(pairs()).toBe('n1>n3 n3>n1')
    network.cut('n1', 'n3')
    network.rejoin('n2')
    expect(pairs()).toBe('n1>n2 n2>n1 n2>n3 n3>n2')
  })

  it('heal ends all cuts', () => {
    const { network, pairs } = cluster()
    network.isolate('n2')
    network.cut('n1', 'n3')
    network.heal()
    expect(pairs()).toBe(everyone)
  })
})

describe('faults', () => {
  const options = fc.record({
    delayMs: fc.tuple(fc.nat(1), fc.nat(3)).map(([min, more]) => ({ min, max: min + more })),
    loss: fc.constantFrom(0, 0.3),
    duplication: fc.constantFrom(0, 0.3),
    reordering: fc.constantFrom(0, 0.3),
    seed: fc.nat(),
  })
  const random = (seed: number) => {
    let state = seed
    return () => (state = (Math.imul(state, 48_271) + 11) >>> 0) / 2 ** 32
  }
  /** Messages at certain times, with waiting in between. */
  const script = fc.array(
    fc.tuple(fc.constantFrom(...ids), fc.constantFrom(...ids), fc.nat(2)).filter(([a, b]) => a !== b),
    { maxLength: 60 },
  )

  const run = ({ seed, ...faults }: MemoryNetworkOptions & { readonly seed: number }, steps: ReadonlyArray<readonly [Id, Id, number]>) => {
    const { network, scheduler, heard, send } = cluster({ ...faults, random: random(seed) })
    for (const [a, b, waitMs] of steps) {
      send(a, b)
      scheduler.runUntil(scheduler.now() + waitMs)
    }
    scheduler.runUntil(scheduler.now() + 100)
    return { heard, stats: network.stats }
  }

  it('the same seed gives the same run', async () => {
    await fc.assert(
      fc.property(options, script, (given, steps) => {
        expect(run(given, steps)).toEqual(run(given, steps))
      }),
    )
  })

  it('every message that was sent is accounted for', async () => {
    await fc.assert(
      fc.property(options, script, (given, steps) => {
        const { heard, stats } = run(given, steps)
        expect(stats.delivered).toBe(heard.length)
        expect(stats.sent).toBe(steps.length)
        expect(stats.delivered).toBe(stats.sent - stats.lost + stats.duplicated)
      }),
      { numRuns: 300 },
    )
  })

  it('without reordering, the messages between two servers stay in order', async () => {
    await fc.assert(
      fc.property(options, script, (given, steps) => {
        const { heard } = run({ ...given, reordering: 0 }, steps)
        for (const a of ids) {
          for (const b of ids) {
            const numbers = heard.filter((line) => line.startsWith(`${a}>${b} `)).map((line) => Number(line.split(' ')[1]))
            expect(numbers).toEqual([...numbers].sort((x, y) => x - y))
          }
        }
      }),
    )
  })

  it('can change in the middle of a run without breaking the order', () => {
    const { network, scheduler, heard, send } = cluster({ delayMs: { min: 9, max: 9 } })
    send('n1', 'n2')
    network.setFaults({ delayMs: { min: 0, max: 0 } })
    send('n1', 'n2')
    send('n3', 'n2')
    scheduler.runUntil(20)
    expect(heard).toEqual(['n3>n2 2', 'n1>n2 0', 'n1>n2 1'])
  })

  it('draws no random numbers without faults', () => {
    const { pairs } = cluster({
      random: () => {
        throw new Error('cast')
      },
    })
    expect(pairs()).not.toBe('')
  })
})

describe('single links', () => {
  it('a cut of one direction is mended, and no other', () => {
    const { network, pairs } = cluster()
    network.cut('n1', 'n2')
    network.mend('n1', 'n2')
    expect(pairs()).toBe('n1>n2 n1>n3 n2>n3 n3>n1 n3>n2')
  })

  it('a slow one is slow in one direction, until that ends', () => {
    const { network, send, scheduler, heard } = cluster()
    network.slow('n1', 'n2', { min: 50, max: 50 })
    send('n1', 'n2')
    send('n2', 'n1')
    scheduler.runUntil(49)
    expect(heard).toEqual(['n2>n1 1'])
    scheduler.runUntil(50)
    expect(heard).toEqual(['n2>n1 1', 'n1>n2 0'])
    network.slow('n1', 'n2', null)
    send('n1', 'n2')
    scheduler.runUntil(51)
    expect([heard[2], network.stats.slowed]).toEqual(['n1>n2 2', 1])
  })

  it('a reset loses the messages in flight, notifies both ends, and lets later ones pass', () => {
    const { network, send, scheduler, heard } = cluster({ delayMs: { min: 10, max: 10 } })
    send('n1', 'n2')
    send('n1', 'n3')
    network.reset('n1', 'n2')
    send('n1', 'n2')
    scheduler.runUntil(20)
    expect(heard).toEqual(['n1: Unreachable', 'n2: Unreachable', 'n1>n3 1', 'n1>n2 2'])
    expect(network.stats.reset).toBe(1)
  })
})

describe('a process that is stopped', () => {
  it('gets the waiting messages when it goes on, in their order, and they count against the bound', () => {
    const { network, send, scheduler, heard } = cluster({ maxInFlight: 2 })
    network.hold('n2')
    send('n1', 'n2')
    send('n3', 'n2')
    send('n1', 'n2')
    send('n1', 'n2')
    scheduler.runUntil(10)
    expect(heard).toEqual(['n1: Unreachable'])
    network.release('n2')
    expect(heard).toEqual(['n1: Unreachable', 'n1>n2 0', 'n3>n2 1', 'n1>n2 2'])
    expect(network.stats).toMatchObject({ held: 3, overflowed: 1, delivered: 3 })
  })
})

describe('the fates of messages', () => {
  const fatesOf = (faults: Partial<Faults>, slowMs: Faults['delayMs'] | null, ...draws: number[]) => [
    ...new Fates(() => draws.shift()!).copies({ ...noFaults, ...faults }, slowMs),
  ]
  const whole = { isOvertaken: false, isSlowed: false }

  it('are drawn below each probability, not at it', () => {
    const faults = { loss: 0.5, duplication: 0.25, reordering: 0.1 }
    expect(fatesOf(faults, null, 0.49)).toEqual([])
    expect(fatesOf(faults, null, 0.5, 0.25, 0.1)).toEqual([{ ...whole, delayMs: 0 }])
    expect(fatesOf(faults, null, 0.5, 0.24, 0.09, 0.1)).toEqual([
      { ...whole, delayMs: 1, isOvertaken: true },
      { ...whole, delayMs: 0 },
    ])
  })

  it('have every delay of the range, with its ends', () => {
    const delayMs = { min: 2, max: 4 }
    expect([0, 0.34, 0.99].map((draw) => fatesOf({ delayMs }, null, draw)[0]!.delayMs)).toEqual([2, 3, 4])
  })

  it('add the time of a slow link and that of an overtaken message', () => {
    const late = fatesOf({ delayMs: { min: 5, max: 9 }, reordering: 1 }, { min: 100, max: 109 }, 0, 0.99, 0, 0.99)
    expect(late).toEqual([{ delayMs: 109 + 5 + 9, isOvertaken: true, isSlowed: true }])
  })
})

describe('a server in the network', () => {
  const incarnation = incarnationOf('a') as Incarnation
  const run = { number: 1, nonce: '00112233445566778899aabbccddeeff', found: 0, written: 0 }

  it('is there while it subscribes, once', () => {
    const { network, heard, send, scheduler } = cluster()
    const errors: unknown[] = []
    const join = (id: string) => from(network.join(id)(NEVER)).subscribe({ error: (error: unknown) => errors.push(error) })
    join('n1')
    const n4 = join('n4')
    join('n4')
    expect(errors).toMatchObject([{ _tag: 'AddressInUse' }, { _tag: 'AddressInUse' }])
    n4.unsubscribe()
    join('n4')
    expect(errors).toHaveLength(2)
    send('n1', 'n2')
    scheduler.runUntil(0)
    expect(heard).toEqual(['n1>n2 0'])
  })

  it('that is not there is Unreachable, once for all messages of a turn', () => {
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler })
    const [message$, events] = [new Subject<Message>(), [] as unknown[]]
    from(network.join('n1')(message$)).subscribe((event) => events.push(event))
    for (const turn of [1, 2]) {
      for (const re of [1, 2]) message$.next(message('n1', 'n2', re))
      scheduler.runUntil(0)
      expect(events).toEqual(Array(turn).fill({ _tag: 'Unreachable', peer: 'n2' }))
    }
    expect(network.stats).toMatchObject({ sent: 4, absent: 4, delivered: 0 })
  })

  it('sends its data directory and its run with each message, as they were at that time', () => {
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler })
    const events: unknown[] = []
    from(network.join('n2')(NEVER)).subscribe((event) => events.push(event))
    let written = 0
    const users = [{ incarnation: null }, { incarnation }, { incarnation, run: () => ({ ...run, written: ++written }) }]
    for (const user of users) {
      const message$ = new Subject<Message>()
      const n1 = from(network.join('n1')(message$, { ...user, configuration$: NEVER })).subscribe()
      message$.next(message('n1', 'n2', 1))
      n1.unsubscribe()
    }
    scheduler.runUntil(0)
    const received = { _tag: 'Received', message: message('n1', 'n2', 1) }
    expect(events).toEqual([received, { ...received, incarnation }, { ...received, incarnation, run: { ...run, written: 1 } }])
  })

  it('that loses its stream of messages ends with the same error', () => {
    const errors: unknown[] = []
    const lost$ = throwError((): unknown => 'lost')
    from(memoryNetwork().join('n1')(lost$)).subscribe({ error: (error: unknown) => errors.push(error) })
    expect(errors).toEqual(['lost'])
  })
})

it('messages in flight do not cross a cut or an isolation, and `heal` ends the slowness of a link', () => {
  const { network, send, scheduler, heard } = cluster({ delayMs: { min: 10, max: 10 } })
  send('n1', 'n2')
  network.cut('n1', 'n2')
  send('n3', 'n1')
  network.isolate('n3')
  scheduler.runUntil(10)
  expect([heard, network.stats.cut]).toEqual([[], 2])
  network.slow('n1', 'n2', { min: 50, max: 50 })
  network.heal()
  send('n1', 'n2')
  scheduler.runUntil(20)
  expect(heard).toEqual(['n1>n2 2'])
})

it('wrong faults are refused, and the former ones stay', () => {
  const { network, pairs } = cluster()
  const former = pairs()
  expect(() => network.setFaults({ loss: 2 })).toThrow('loss: must be a number from 0 to 1, not 2')
  expect(pairs()).toBe(former)
})

it('`slow` adds a plain number to the delay, and refuses other values', () => {
  const { network, scheduler, heard, send } = cluster({ delayMs: { min: 5, max: 5 } })
  network.slow('n1', 'n2', 210)
  send('n1', 'n2')
  expect([214, 215].map((ms) => (scheduler.runUntil(ms), heard.length))).toEqual([0, 1])
  for (const wrong of ['210', NaN, -1, { max: 5 }, undefined]) expect(() => network.slow('n1', 'n2', wrong as never)).toThrow('moreMs')
})
