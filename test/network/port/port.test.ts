import { afterEach, describe, expect, it } from '@jest/globals'
import { from, NEVER, of, Subject, type Subscription } from 'rxjs'
import { nodeId, term } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { messagePortNetwork } from '../../../streams/network/port/messagePortNetwork.js'
import type { MessagePortLike, MessagePortNetworkOptions, Ports } from '../../../streams/network/port/options.js'
import type { NetworkEvent, NetworkUser } from '../../../streams/network/network.js'
import { numbered } from '../../../streams/testing/conformance/everyMessage.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { encodeMessage } from '../../../streams/wire/message.js'

/* What the conformance suite does not say of the network over ports: its bounds, and ends that do not fit together. */

type Listener = (event: object) => void

/** Two ports in virtual time. What is posted arrives in the next turn; `stop` holds it back. */
const channel = (scheduler: VirtualScheduler) => {
  const listeners: [Listener[], Listener[]] = [[], []]
  let waiting: (() => void)[] | null = null
  const port = (here: 0 | 1): MessagePortLike => ({
    postMessage: (data) => {
      const deliver = (): void => listeners[1 - here]!.forEach((listener) => listener({ data }))
      scheduler.schedule(() => (waiting === null ? deliver() : waiting.push(deliver)))
    },
    addEventListener: (_type, listener) => listeners[here].push(listener),
    removeEventListener: (_type, listener) => {
      listeners[here] = listeners[here].filter((other) => other !== listener)
    },
  })
  return {
    ports: [port(0), port(1)] as const,
    stop: () => {
      waiting = []
    },
    goOn: () => {
      const late = waiting ?? []
      waiting = null
      for (const deliver of late) deliver()
    },
  }
}

const running: Subscription[] = []
afterEach(() => {
  for (const run of running.splice(0)) run.unsubscribe()
})

const start = (options: MessagePortNetworkOptions, constants = {}) => {
  const message$ = new Subject<Message>()
  const events: NetworkEvent[] = []
  const user: NetworkUser = { incarnation: null, configuration$: NEVER, constants }
  running.push(from(messagePortNetwork(options)(message$, user)).subscribe((event) => events.push(event)))
  return { events, message$, send: (to: string, re: number) => message$.next(numbered(nodeId(options.id), nodeId(to), re)) }
}

const pair = (bounds: Partial<MessagePortNetworkOptions> = {}, constants = [{}, {}]) => {
  const scheduler = new VirtualScheduler()
  const line = channel(scheduler)
  const n1 = start({ id: 'n1', peers: { n2: line.ports[0] }, scheduler, ...bounds }, constants[0])
  const n2 = start({ id: 'n2', peers: { n1: line.ports[1] }, scheduler, ...bounds }, constants[1])
  const pass = (ms = 0): void => scheduler.runUntil(scheduler.now() + ms)
  pass()
  return { ...line, scheduler, n1, n2, pass }
}

const numbers = (events: ReadonlyArray<NetworkEvent>): ReadonlyArray<unknown> =>
  events.map((event) => (event._tag === 'Received' && 're' in event.message ? event.message.re : event._tag))

describe('messages that a peer does not take', () => {
  it('are at most `maxInFlight`; the next one is dropped and reported, and the first ones arrive', () => {
    const { n1, n2, pass, stop, goOn } = pair({ maxInFlight: 2 })
    stop()
    for (const re of [1, 2, 3]) n1.send('n2', re)
    expect(n1.events).toEqual([])
    pass()
    expect(n1.events).toEqual([{ _tag: 'Unreachable', peer: 'n2' }])
    goOn()
    pass()
    n1.send('n2', 4)
    pass()
    expect(numbers(n2.events)).toEqual([1, 2, 4])
  })

  it('have at most `maxInFlightBytes`, but one message may be larger', () => {
    const { n1, n2, pass, stop, goOn } = pair({ maxInFlightBytes: 1 })
    stop()
    for (const re of [1, 2]) n1.send('n2', re)
    pass()
    goOn()
    expect([numbers(n1.events), numbers(n2.events)]).toEqual([['Unreachable'], [1]])
  })

  it('make it Unreachable after `answerTimeoutMs`, until it takes one', () => {
    const { n1, n2, pass, stop, goOn } = pair({ answerTimeoutMs: 50 })
    n1.send('n2', 1)
    pass(100) // It was taken, so no time runs.
    stop()
    n1.send('n2', 2)
    pass(49)
    expect(n1.events).toEqual([])
    pass(1)
    n1.send('n2', 3)
    pass()
    expect(numbers(n1.events)).toEqual(['Unreachable', 'Unreachable'])
    goOn()
    pass()
    n1.send('n2', 4)
    pass()
    expect(numbers(n2.events)).toEqual([1, 2, 4])
  })
})

describe('two ends that do not fit together', () => {
  it('have different constants: both are notified, and no message passes', () => {
    const { n1, n2, pass } = pair({}, [{ leaseMs: 1 }, { leaseMs: 2 }])
    n1.send('n2', 1)
    pass()
    expect(n1.events[0]).toEqual({
      _tag: 'Rejected',
      from: 'n2',
      kind: 'handshake',
      reason: 'leaseMs is 1 at n1 and 2 at n2: give all servers of the cluster the same.',
    })
    expect(numbers(n2.events)).not.toContain(1)
  })

  it('are a port that leads to another server', () => {
    const scheduler = new VirtualScheduler()
    const { ports } = channel(scheduler)
    const n1 = start({ id: 'n1', peers: { n3: ports[0] }, scheduler })
    start({ id: 'n2', peers: { n1: ports[1] }, scheduler })
    scheduler.runUntil(0)
    expect(n1.events[0]).toMatchObject({ kind: 'handshake', reason: 'the port to n3 leads to n2: correct the peers of n1.' })
  })

  it('are a page that posts something else: it is rejected, and the messages after it pass', () => {
    const { n1, n2, pass, ports } = pair()
    for (const data of [null, 'text', { _tag: 'Message', bytes: 'none', run: null }]) ports[0].postMessage(data, [])
    n1.send('n2', 1)
    pass()
    expect(numbers(n2.events)).toEqual(['Rejected', 'Rejected', 'Rejected', 1])
  })
})

describe('a server behind a port', () => {
  const hello = { _tag: 'Hello', session: 5, from: 'n2', incarnation: null, constants: {}, isAnswer: false }
  /** n1, and a test that plays n2. */
  const played = (bounds: Partial<MessagePortNetworkOptions> = {}) => {
    const scheduler = new VirtualScheduler()
    const { ports } = channel(scheduler)
    const frames: Record<string, unknown>[] = []
    ports[1].addEventListener('message', (event) => frames.push((event as { data: Record<string, unknown> }).data))
    const n1 = start({ id: 'n1', peers: { n2: ports[0] }, scheduler, random: () => 0.5, ...bounds })
    const say = (...said: object[]): ReadonlyArray<Record<string, unknown>> => {
      frames.length = 0
      for (const frame of said) ports[1].postMessage(frame, [])
      scheduler.runUntil(scheduler.now())
      return [...frames]
    }
    return { n1, say, session: say()[0]!['session'] as number }
  }

  it('is greeted, and gets an answer to each new greeting', () => {
    const { say, session } = played()
    expect(session).toBe(2 ** 52)
    expect(say(hello)).toEqual([{ _tag: 'Hello', session, from: 'n1', incarnation: null, constants: {}, isAnswer: true }])
    expect(say(hello)).toEqual([])
    expect(say({ ...hello, session: 6, isAnswer: true })).toEqual([])
    expect(say({ ...hello, session: 7 })).toHaveLength(1)
  })

  it('gets no message before its greeting and after its end, and that is reported', () => {
    const { n1, say } = played()
    n1.send('n2', 1)
    expect(say()).toEqual([])
    expect(numbers(n1.events.splice(0))).toEqual(['Unreachable'])
    say(hello)
    n1.send('n2', 2)
    expect(say()).toMatchObject([{ _tag: 'Message', run: null }])
    expect(n1.events).toEqual([])
    say({ _tag: 'Bye' })
    expect(numbers(n1.events.splice(0))).toEqual(['Unreachable'])
    n1.send('n2', 3)
    expect(say()).toEqual([])
    expect(numbers(n1.events.splice(0))).toEqual(['Unreachable'])
    say({ _tag: 'Bye' })
    expect(n1.events).toEqual([])
  })

  it('is not heard before its greeting; then all messages of a turn get one answer', () => {
    const { n1, say } = played()
    const bytes = encodeMessage(numbered(nodeId('n2'), nodeId('n1'), 1))
    const message = { _tag: 'Message', bytes, run: null }
    expect(say(message)).toEqual([])
    say(hello)
    expect(say(message, message)).toEqual([{ _tag: 'Arrived', session: 5, messages: 2, bytes: 2 * bytes.length }])
    expect(say(message)).toEqual([{ _tag: 'Arrived', session: 5, messages: 3, bytes: 3 * bytes.length }])
    expect(numbers(n1.events)).toEqual([1, 1, 1])
  })

  it('makes space by its answers, but not by those to another session or to messages that were never sent', () => {
    const { n1, say, session } = played({ maxInFlight: 1 })
    say(hello)
    n1.send('n2', 1)
    const bytes = (say()[0]!['bytes'] as Uint8Array).length
    const arrived = { _tag: 'Arrived', session, messages: 1, bytes }
    for (const wrong of [{ session: 1 }, { messages: 2 }, { bytes: bytes + 1 }]) {
      say({ ...arrived, ...wrong })
      n1.send('n2', 2)
      expect(say()).toEqual([])
    }
    say(arrived)
    n1.send('n2', 3)
    expect(say()).toHaveLength(1)
  })

  it('gets messages up to `maxInFlightBytes`, and not one byte more', () => {
    const { length } = encodeMessage(numbered(nodeId('n1'), nodeId('n2'), 1))
    for (const [maxInFlightBytes, sent] of [
      [2 * length, 2],
      [2 * length - 1, 1],
    ] as const) {
      const { n1, say } = played({ maxInFlightBytes })
      say(hello)
      for (const re of [1, 2, 3]) n1.send('n2', re)
      expect(say()).toHaveLength(sent)
    }
  })

  it('hears when the network ends', () => {
    const { say } = played()
    say(hello)
    running.pop()!.unsubscribe()
    expect(say({ ...hello, session: 6 })).toEqual([{ _tag: 'Bye' }])
  })
})

describe('the list of ports', () => {
  it('may change: a port that stays is left alone, one that goes is reported, and its own name is ignored', () => {
    const scheduler = new VirtualScheduler()
    const [to2, to3] = [channel(scheduler).ports, channel(scheduler).ports]
    const peers = new Subject<Ports>()
    const n1 = start({ id: 'n1', peers, scheduler })
    const n2 = start({ id: 'n2', peers: { n1: to2[1] }, scheduler })
    start({ id: 'n3', peers: { n1: to3[1] }, scheduler })
    peers.next({ n1: to2[0], n2: to2[0], n3: to3[0] })
    scheduler.runUntil(0)
    peers.next({ n2: to2[0] })
    scheduler.runUntil(0)
    for (const to of ['n2', 'n3']) n1.send(to, 7)
    scheduler.runUntil(0)
    expect(n1.events).toEqual([
      { _tag: 'Unreachable', peer: 'n3' },
      { _tag: 'Unreachable', peer: 'n3' },
    ])
    expect(numbers(n2.events)).toEqual([7])
  })

  it.each([
    ['a wrong name', { 'N 2': {} }, 'peers: has a name that does not match [a-z0-9][a-z0-9._-]{0,63}: "N 2"'],
    ['something else than a port', { n2: {} }, 'peers.n2: must be an object with postMessage and addEventListener'],
  ])('ends the network if it gets %s', (_, ports, sentence) => {
    const errors: unknown[] = []
    const peers = of(ports as unknown as Ports)
    from(messagePortNetwork({ id: 'n1', peers })(NEVER)).subscribe({ error: (error: unknown) => errors.push(error) })
    expect(errors).toEqual([expect.objectContaining({ name: 'InvalidOption', message: expect.stringContaining(sentence) })])
  })
})

it('a term that no message can hold ends the network with a sentence', () => {
  const message$ = new Subject<Message>()
  const errors: unknown[] = []
  from(messagePortNetwork({ id: 'n1', peers: {} })(message$)).subscribe({ error: (error: unknown) => errors.push(error) })
  message$.next({ ...numbered(nodeId('n1'), nodeId('n2'), 1), term: term(2 ** 48) })
  expect(errors).toEqual([expect.objectContaining({ _tag: 'NetworkFailed', peer: 'n2' })])
})

it('new ports replace those of a worker that has crashed', () => {
  const scheduler = new VirtualScheduler()
  const [former, next] = [channel(scheduler), channel(scheduler)]
  const peers = new Subject<Ports>()
  const n1 = start({ id: 'n1', peers, scheduler })
  peers.next({ n2: former.ports[0] })
  start({ id: 'n2', peers: of({ n1: former.ports[1] }), scheduler })
  scheduler.runUntil(0)
  peers.next({ n2: next.ports[0] })
  const again = start({ id: 'n2', peers: { n1: next.ports[1] }, scheduler })
  scheduler.runUntil(0)
  n1.send('n2', 7)
  scheduler.runUntil(0)
  expect(numbers(again.events)).toEqual([7])
  expect(n1.events).toEqual([{ _tag: 'Unreachable', peer: 'n2' }])
})
