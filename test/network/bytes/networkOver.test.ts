import { describe, expect, it } from '@jest/globals'
import { EMPTY, from, map, NEVER, of, Subject, throwError, timer } from 'rxjs'
import { type Incarnation, logIndex, messageSeq, nodeId, term } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import {
  createRaft,
  memoryStorage,
  type Message,
  type NetworkEvent,
  type NetworkUser,
  scanMachine,
  VirtualScheduler,
} from '../../../streams/index.js'
import { networkOver, type NetworkOverOptions } from '../../../streams/node.js'
import { maxQueued, maxWaitMs, sendTimeoutMs } from '../../../streams/network/bytes/outbox.js'
import { encodeByteMessage, byteMessageIn } from '../../../streams/network/bytes/byteMessage.js'
import { givenUpAfterMs, maxUnfinished, Reassembly } from '../../../streams/network/bytes/reassembly.js'
import { fragmentIn } from '../../../streams/network/bytes/fragment.js'
import { maxKept, Splitter } from '../../../streams/network/bytes/splitter.js'
import { encodeMessage } from '../../../streams/wire/message.js'
import { networkConformance } from '../../../streams/testing.js'
import { numbered } from '../../../streams/testing/conformance/everyMessage.js'
import { now } from '../../server/cluster.js'
import { Broker, secret } from './broker.js'

describe.each<[string, Partial<NetworkOverOptions>]>([
  ['with a secret', {}],
  ['that is insecure', { secret: undefined, insecure: true }],
])('a network %s', (_, options) => {
  networkConformance(it, {
    make: () => {
      const scheduler = new VirtualScheduler()
      const broker = new Broker(scheduler)
      return { join: (id) => broker.join(id, options), scheduler, subscriptions: () => broker.subscriptions }
    },
    ...{ keepsOrder: true, deliversAll: true, deliversOnce: true, tellsUnreachable: false, tellsIncarnations: true, provesSenders: true },
  })
})

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')]
const incarnation = '1'.repeat(32) as Incarnation
const run = { number: 1, nonce: incarnation, found: 0, written: 0 }
const long = (length: number, seq = 1): Message => ({
  _tag: 'Propose',
  ...{ from: n1, to: n2, seq: messageSeq(seq), heard: messageSeq(1), term: term(1) },
  commands: [new Uint8Array(length).fill(65)],
})

/** n1 has met n2, and sends to it in fragments of 1,000 bytes. */
const pair = (first: Partial<NetworkOverOptions> = {}, second: Partial<NetworkOverOptions> = {}, user: Partial<NetworkUser> = {}) => {
  const scheduler = new VirtualScheduler()
  const broker = new Broker(scheduler)
  const sent: NonNullable<Broker['sent']> = (broker.sent = [])
  const start = (id: string, options: Partial<NetworkOverOptions>, known: Partial<NetworkUser> = {}) => {
    const server = { message$: new Subject<Message>(), events: [] as NetworkEvent[], errors: [] as unknown[] }
    const event$ = broker.join(id, { maxBytes: 1_000, ...options })(server.message$, {
      incarnation,
      run: () => run,
      configuration$: NEVER,
      ...known,
    })
    const life = from(event$).subscribe({
      next: (event) => server.events.push(event),
      error: (error: unknown) => server.errors.push(error),
    })
    return { ...server, life }
  }
  const receiver = start('n2', second)
  const sender = start('n1', first, { configuration$: of(votersOnly([n1, n2])), ...user })
  const pass = (ms = 1) => scheduler.runUntil(scheduler.now() + ms)
  pass()
  sent.length = 0
  const send = (...messages: Message[]) => {
    for (const message of messages) sender.message$.next(message)
    pass()
  }
  const deliver = (...fragments: unknown[]) => {
    for (const fragment of fragments) broker.wire$.next(fragment as Uint8Array)
    pass()
  }
  /** The fragments of these messages, which do not arrive. */
  const fragmentsOf = (...messages: Message[]) => {
    broker.carry = () => undefined
    sent.length = 0
    send(...messages)
    return sent.map(({ bytes }) => bytes)
  }
  const received = ({ events } = receiver) => events.flatMap((event) => (event._tag === 'Received' ? event.message : []))
  const reasons = ({ events } = receiver) => events.flatMap((event) => (event._tag === 'Rejected' ? event.reason : []))
  return { scheduler, broker, sent, sender, receiver, start, pass, send, deliver, fragmentsOf, received, reasons }
}

describe('a long message', () => {
  it('is joined from fragments that come twice, and in any order', () => {
    const { fragmentsOf, deliver, received } = pair()
    const fragments = fragmentsOf(long(5_000, 1), long(3_000, 2))
    deliver(...fragments.toReversed(), ...fragments)
    expect(fragments).toHaveLength(10)
    expect(received()).toEqual([long(3_000, 2), long(5_000, 1)])
  })

  it('is lost alone with one of its fragments', () => {
    const { fragmentsOf, deliver, received, receiver, pass } = pair()
    deliver(...fragmentsOf(long(5_000, 1), long(5_000, 2)).toSpliced(2, 1))
    expect(received()).toEqual([])
    pass(160) // The second one has waited for the first.
    expect([received(), receiver.errors]).toEqual([[long(5_000, 2)], []])
  })

  it.each([
    ['in its middle', (index: number) => index === 2],
    ['at its end', (index: number) => index === 5],
    ['in a long burst', (index: number) => index > 100 && index < 6_000],
  ])('is whole although fragments are lost %s, which alone are sent again', (where, isLost) => {
    const { broker, send, sent, pass, received } = pair()
    const message = long(where.includes('burst') ? 6_000_000 : 5_000)
    const [fragments, lost] = [new Set<string>(), [] as number[]]
    broker.carry = (bytes, to) => {
      const { index, number, count } = fragmentIn(bytes)!
      if (to === 'n2' && !fragments.has(`${number}`) && fragments.add(`${number}`) && count > 1 && isLost(index)) lost.push(index)
      else broker.wire$.next(bytes)
    }
    send(message)
    pass(4_000)
    expect(
      received()
        .map(encodeMessage)
        .map((bytes) => Buffer.compare(bytes, encodeMessage(message))),
    ).toEqual([0])
    expect(sent.filter(({ to }) => to === 'n2')).toHaveLength(fragments.size + lost.length)
  })

  it('is heard once, although its fragments are played again after one was sent again', () => {
    const { broker, send, sent, pass, deliver, received } = pair()
    broker.carry = (bytes) => sent.length !== 2 && broker.wire$.next(bytes)
    send(long(5_000))
    pass(100)
    deliver(...sent.map(({ bytes }) => bytes))
    expect(received()).toEqual([long(5_000)])
  })

  it('is kept by its sender only within a bound', () => {
    const scheduler = new VirtualScheduler()
    const splitter = new Splitter({ ...new Broker(scheduler).join('n1').settings, cluster: 'c' })
    const firstOf = (bytes: number) =>
      fragmentIn(Object.assign(splitter.split(n2, new Uint8Array(bytes)), { sent: 1 }).fragmentAt(0))!.number
    const isKept = (to: typeof n2) => (first: number) =>
      splitter.lostAmong(to, { first, indexes: [0], newest: Infinity, isStuck: false }).length > 0
    const countKept = (firsts: ReadonlyArray<number>) => firsts.filter(isKept(n2)).length
    expect(countKept(Array.from({ length: 200 }, () => firstOf(100_000)))).toBe(maxKept.messages)
    const large = Array.from({ length: 5 }, () => firstOf(maxKept.bytes / 2))
    expect([countKept(large), large.some(isKept(n3))]).toEqual([2, false])
    scheduler.runUntil(givenUpAfterMs)
    firstOf(1)
    expect(countKept(large)).toBe(0)
  })

  it('gives signs of life while it arrives', () => {
    const { fragmentsOf, deliver, receiver, pass } = pair()
    const reply: Message = {
      _tag: 'AppendEntriesReply',
      from: n1,
      to: n2,
      re: messageSeq(1),
      term: term(1),
      success: true,
      matchIndex: logIndex(0),
      conflict: null,
    }
    for (const fragment of fragmentsOf(reply, long(20_000)).slice(0, -1)) {
      deliver(fragment)
      pass(30)
    }
    expect(receiver.events).toContainEqual({ _tag: 'RunHeard', heard: { id: n1, incarnation, run }, isArriving: true })
  })

  it('stops its sender beyond maxMessageBytes, with the option to raise', () => {
    const { send, sender } = pair({ maxMessageBytes: 1 << 16 })
    send({ _tag: 'Ask', from: n1, to: n2, seq: messageSeq(1), term: term(1), data: new Uint8Array(1 << 16) })
    expect([sender.events, sender.errors]).toEqual([[{ _tag: 'Unreachable', peer: n2 }], []])
    send(long(1 << 16))
    expect(sender.errors).toMatchObject([{ _tag: 'NetworkFailed', message: expect.stringContaining('maxMessageBytes') }])
  })
})

describe('unfinished messages have a bound', () => {
  const link = { newest: 0 }
  it('in bytes and in number', () => {
    const [small, large] = [new Reassembly(10_000), new Reassembly(1e9)]
    for (let i = 0; i < 1_000; i++)
      for (const one of [small, large]) one.add(link, { number: 2 * i, index: 0, count: 2 }, new Uint8Array(800), 0)
    expect([small.heldBytes, large.heldBytes]).toEqual([10_000, maxUnfinished * 1_000])
  })

  it('also for one that never ends', () => {
    const reassembly = new Reassembly(10_000)
    for (let i = 0; i < 1_000; i++) reassembly.add(link, { number: i, index: i, count: 2 ** 32 - 1 }, new Uint8Array(0), 0)
    expect(reassembly.heldBytes).toBeLessThanOrEqual(10_000)
  })

  it('and in time', () => {
    const reassembly = new Reassembly(10_000)
    reassembly.add(link, { number: 0, index: 0, count: 2 }, new Uint8Array(800), 0)
    reassembly.review(givenUpAfterMs)
    expect(reassembly.heldBytes).toBe(0)
  })
})

describe('send', () => {
  it.each([
    ['throws', () => JSON.parse('') as unknown],
    ['fails', () => throwError(() => new Error('Unexpected end of JSON input'))],
  ])('costs one message if it %s three times in a row, and is reported once', (_, fail) => {
    const { broker, send, received, sender, sent, reasons, pass } = pair()
    broker.carry = (bytes) => ([2, 3, 4].includes(sent.length) ? fail() : broker.wire$.next(bytes))
    send(long(5_000, 1), long(3_000, 2), long(3_000, 3))
    pass(160)
    expect([received(), sender.errors]).toEqual([[long(3_000, 2), long(3_000, 3)], []])
    expect(sender.events).toContainEqual({ _tag: 'Unreachable', peer: n2 })
    expect(reasons(sender)).toEqual(['Bytes for n2 are lost, because `send` failed: Unexpected end of JSON input'])
  })

  it('costs no message if it fails for single fragments of a long one', () => {
    const { broker, send, received, sender, sent, pass } = pair()
    broker.carry = (bytes) => (sent.length % 10 === 1 ? (JSON.parse('') as unknown) : broker.wire$.next(bytes))
    send(long(50_000))
    pass(3_000)
    expect(received()).toEqual([long(50_000)])
    expect(sender.events).not.toContainEqual({ _tag: 'Unreachable', peer: n2 })
  })

  it('costs one message if its promise rejects', async () => {
    const { broker, send, received, sent, pass } = pair()
    const rejected = Promise.reject(new Error('closed'))
    broker.carry = (bytes) => (sent.length === 1 ? rejected : broker.wire$.next(bytes))
    send(long(10, 1), long(10, 2))
    await rejected.catch(() => undefined)
    pass()
    expect(received()).toEqual([long(10, 2)])
  })

  it('is awaited for each server apart', () => {
    const { broker, scheduler, send, sent, pass } = pair()
    broker.carry = () => timer(10, scheduler)
    send(numbered(n1, n2, 1), numbered(n1, n2, 2), numbered(n1, n3, 3))
    expect(sent.map(({ to }) => to)).toEqual(['n2', 'n3'])
    pass(10)
    expect(sent.map(({ to }) => to)).toEqual(['n2', 'n3', 'n2'])
  })

  it('has a bounded queue and a time limit', () => {
    const { broker, send, sent, sender, pass, reasons } = pair()
    broker.carry = () => (sent.length === 1 ? NEVER : EMPTY)
    send(...Array.from({ length: maxQueued.messages + 5 }, (_, i) => numbered(n1, n2, i)))
    expect([sent.length, sender.events]).toEqual([1, [{ _tag: 'Unreachable', peer: n2 }]])
    pass(sendTimeoutMs(1_000))
    expect([sent.length, reasons(sender)]).toEqual([1, [expect.stringContaining('has not ended within 30')]])
    send(numbered(n1, n2, 0))
    expect(sent).toHaveLength(2)
  })

  it('keeps the bound of its queue', () => {
    const { broker, scheduler, send, sent, pass, received } = pair()
    broker.carry = (bytes) => (broker.wire$.next(bytes), sent.length === 1 ? timer(100, scheduler) : EMPTY)
    send(...Array.from({ length: maxQueued.messages + 5 }, (_, i) => numbered(n1, n2, i)))
    pass(100)
    expect(received()).toHaveLength(1 + maxQueued.messages)
  })

  describe('that is awaited', () => {
    /** n1 has heard n2, whose envelopes `edit` changes. */
    const awaited = (edit = (text: string) => text) => {
      const both = pair({ secret: undefined, insecure: true, maxBytes: 2_000 }, { secret: undefined, insecure: true })
      const { broker, scheduler, receiver, sent, pass } = both
      broker.carry = (bytes, to) =>
        to === 'n1'
          ? broker.wire$.next(Buffer.from(edit(Buffer.from(bytes).toString('latin1')), 'latin1'))
          : timer(100, scheduler).pipe(map(() => broker.wire$.next(bytes)))
      receiver.message$.next(numbered(n2, n1, 1))
      pass()
      sent.length = 0
      return both
    }
    const ofLastRelease = (text: string) => text.replace('"protocol"', '"unneeded"')
    const five = [1, 2, 3, 4, 5].map((i) => numbered(n1, n2, i))

    it.each([
      ['this release', undefined, 2],
      ['the last release, also after a rollback', ofLastRelease, 5],
    ])('carries the waiting messages together, if their receiver reads that: %s', (_, edit, fragments) => {
      const { send, sent, pass, received } = awaited(edit)
      send(...five)
      pass(1_000)
      expect([sent.length, received()]).toEqual([fragments, five])
    })

    it('drops a message that has waited too long, and says so', () => {
      const { send, pass, received, sender } = awaited(ofLastRelease)
      send(...Array.from({ length: 100 }, (_, i) => numbered(n1, n2, i)))
      pass(10_000)
      expect(received()).toHaveLength(1 + maxWaitMs / 100)
      expect(sender.events).toContainEqual({ _tag: 'Unreachable', peer: n2 })
    })

    it('drops neither a long message that has begun, nor those behind it', () => {
      const { send, pass, received } = awaited()
      send(long(200_000), ...five)
      pass(20_000)
      expect(received()).toEqual([long(200_000), ...five])
    })
  })
})

describe('another client of the broker', () => {
  const other = 'another secret that is long enough too'

  it('reads nothing', () => {
    const hasCommand = (options: Partial<NetworkOverOptions>) => Buffer.concat(pair(options).fragmentsOf(long(100))).includes('AAAAAAAA')
    expect([hasCommand({}), hasCommand({ secret: undefined, insecure: true })]).toEqual([false, true])
  })

  it.each([
    [{ secret: other }, 'they have another secret'],
    [{ secret: undefined, insecure: true }, 'only n2 has a secret'],
  ])('is not heard with %j', (options, why) => {
    const { send, received, reasons } = pair(options)
    send(numbered(n1, n2, 1), numbered(n1, n2, 2))
    expect([received(), reasons()]).toEqual([[], [expect.stringContaining(why)]])
  })

  it('can change no byte, cut off none, and shut no true fragment out by trying', () => {
    const { fragmentsOf, deliver, received, receiver } = pair()
    const [fragment] = fragmentsOf(numbered(n1, n2, 1)) as [Uint8Array]
    for (let i = 0; i < fragment.length; i++)
      deliver(fragment.with(i, fragment[i]! ^ 1), fragment.with(i, fragment[i]! ^ 3), fragment.subarray(0, i))
    expect([received(), receiver.errors]).toEqual([[], []])
    deliver(fragment)
    expect(received()).toHaveLength(1)
  })

  it('cannot give a fragment to another receiver', () => {
    const { fragmentsOf, deliver, received } = pair()
    const [fragment] = fragmentsOf(numbered(n1, n3, 1)) as [Uint8Array]
    deliver(Buffer.from(Buffer.from(fragment).toString('latin1').replace('n3', 'n2'), 'latin1'))
    expect(received()).toEqual([])
  })

  it('cannot play fragments again, however many have followed', () => {
    const { send, sent, deliver, received, pass } = pair()
    for (let i = 0; i < 5_000; i++) {
      send(numbered(n1, n2, i))
      pass(i % 100 === 0 ? 1_000 : 0)
    }
    deliver(...sent.map(({ bytes }) => bytes))
    expect(received()).toHaveLength(5_000)
  })

  it('is heard if the receiver has its secret among several', () => {
    const { send, received } = pair({ secret: [other, secret] }, { secret: `${secret}\n${other}` })
    send(numbered(n1, n2, 1))
    expect(received()).toHaveLength(1)
  })

  it('stops no server with stray values', () => {
    const { deliver, reasons, receiver, pass } = pair()
    deliver(new Uint8Array(0), Buffer.from('rx\x02'))
    pass(10_000)
    deliver('text')
    expect([receiver.errors, reasons()]).toEqual([
      [],
      [expect.stringContaining('no server has sent'), expect.stringContaining('Uint8Array')],
    ])
  })
})

describe('a run that a server has not met', () => {
  /** n2 starts again, and knows no member whom it could greet. */
  const restarted = (options: Partial<NetworkOverOptions> = {}, ofSender: Partial<NetworkOverOptions> = {}) => {
    const both = pair(ofSender)
    both.receiver.life.unsubscribe()
    return { ...both, again: both.start('n2', options) }
  }

  it('loses no message to its challenge, and keeps their order', () => {
    const { send, received, again } = restarted()
    const messages = [numbered(n1, n2, 1), long(5_000, 2), numbered(n1, n2, 3)]
    send(...messages)
    expect(received(again)).toEqual(messages)
  })

  it('is challenged again if the challenge was lost', () => {
    const { broker, send, received, again } = restarted()
    const { carry } = broker
    broker.carry = (bytes, to) => to === 'n2' && carry(bytes, to)
    send(numbered(n1, n2, 1))
    expect(received(again)).toEqual([])
    broker.carry = carry
    send(numbered(n1, n2, 2))
    expect(received(again)).toEqual([numbered(n1, n2, 1), numbered(n1, n2, 2)])
  })

  it('loses its oldest messages if too many wait for its proof', () => {
    const [small, large] = [restarted({ maxMessageBytes: 1 << 16 }, { maxBytes: 1 << 16 }), restarted()]
    small.send(long(30_000, 1), long(30_000, 2), long(30_000, 3))
    large.send(...Array.from({ length: maxQueued.messages + 5 }, (_, i) => numbered(n1, n2, i)))
    expect(small.received(small.again)).toMatchObject([{ seq: 2 }, { seq: 3 }])
    expect(large.received(large.again)).toHaveLength(maxQueued.messages)
  })

  it('cannot hide bytes from that bound in its envelopes', () => {
    const padded = (length: number) => {
      const envelope = { kind: 'Message' as const, founding: 'x'.repeat(length), incarnation, run, constants: {} }
      return byteMessageIn(encodeByteMessage({ envelope, content: new Uint8Array(0) }))
    }
    expect(padded(1_000)?.envelope.kind).toBe('Message')
    expect(padded(5_000)).toBeNull()
  })

  it('is not heard from a recording, though that has a proof, and the next run of its server answers', () => {
    const { send, sent, start, sender, again, deliver, received } = restarted()
    send(numbered(n1, n2, 1))
    for (const { life } of [sender, again]) life.unsubscribe()
    const [, third] = [start('n1', {}), start('n2', {})]
    deliver(...sent.map(({ bytes }) => bytes))
    expect([received(again).length, third.events]).toEqual([1, []])
  })

  it('brings no old recording along once it is proved', () => {
    const { broker, fragmentsOf, pass, send, deliver, received, again } = restarted()
    const { carry } = broker
    const recorded = fragmentsOf(numbered(n1, n2, 1))
    broker.carry = carry
    pass(7_000)
    send(numbered(n1, n2, 2))
    deliver(...recorded)
    expect(received(again)).toEqual([numbered(n1, n2, 2)])
  })

  it('is greeted if it is a member, so that the first message of each side needs no answer', () => {
    const { fragmentsOf, deliver, received, receiver, sender, sent } = pair()
    const fragments = fragmentsOf(numbered(n1, n2, 1))
    receiver.message$.next(numbered(n2, n1, 2))
    deliver(...fragments, sent.at(-1)!.bytes)
    expect([received(), received(sender)]).toEqual([[numbered(n1, n2, 1)], [numbered(n2, n1, 2)]])
  })
})

it('a cluster that is made again with the same name and secret takes nothing from a recording of the former one', () => {
  const { scheduler, broker, sent, sender, receiver, deliver, pass } = pair()
  for (const { life } of [sender, receiver]) life.unsubscribe()
  const ids = ['n1', 'n2', 'n3']
  const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
  const valuesAfter = (n: number, recorded: Uint8Array[]) => {
    const servers = ids.map((id) => createRaft({ id, network: broker.join(id), storage: memoryStorage(ids), stateMachine, scheduler }))
    for (const server of servers) server.start()
    pass()
    deliver(...recorded)
    pass(3_000)
    servers.find(({ role$ }) => now(role$) === 'Leader')!.propose(n)
    pass(500)
    const values = servers.map(({ value$ }) => now(value$))
    for (const server of servers) server.kill()
    return values
  }
  expect(valuesAfter(100, [])).toEqual([100, 100, 100])
  const recorded = sent.map(({ bytes }) => bytes)
  expect(valuesAfter(1, recorded)).toEqual([1, 1, 1])
})

it('two runs of a server share no key', () => {
  const [first, second] = [0, 1].map(() =>
    pair()
      .fragmentsOf(numbered(n1, n2, 1))[0]!
      .subarray(-100),
  )
  expect(first).not.toEqual(second)
})

it('another cluster is ignored in silence', () => {
  const { send, receiver } = pair({ cluster: 'other' })
  send(numbered(n1, n2, 1))
  expect(receiver.events).toEqual([])
})

it('a server with other constants is not heard', () => {
  const { send, received, reasons } = pair({}, {}, { constants: { maxClockDrift: 1 } })
  send(numbered(n1, n2, 1))
  expect([received(), reasons()]).toEqual([[], [expect.stringContaining('maxClockDrift is not set at n2 and 1 at n1')]])
})

it.each([
  [of(), 'has completed'],
  [throwError(() => new Error('closed')), 'has failed (closed)'],
])('the end of arrived$ stops the server: %#', (arrived$, what) => {
  const { sender, pass } = pair({ arrived$ })
  pass()
  expect(sender.errors).toMatchObject([{ _tag: 'NetworkFailed', message: expect.stringContaining(what) }])
})

it.each<[object, string]>([
  [{ secret: undefined }, 'secret: is not set'],
  [{ secret: 'short' }, 'at least 32 characters'],
  [{ maxBytes: undefined }, 'maxBytes: must be a whole number from 512 on'],
  [{ arrived$: [] }, 'arrived$: must be an Observable'],
  [{ id: 'N1' }, 'id: must'],
  [{ maxByte: 1 }, 'did you mean maxBytes?'],
])('%j is refused', (wrong, sentence) => {
  expect(() => networkOver({ id: 'n1', send: () => undefined, arrived$: NEVER, maxBytes: 512, secret, ...wrong })).toThrow(sentence)
})
