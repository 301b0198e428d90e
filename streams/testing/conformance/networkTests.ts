import { either } from 'fp-ts'
import { type Incarnation, nodeId } from '../../../src/raft/ids.js'
import { Message } from '../../../src/raft/messages.js'
import { isBytes } from '../../../src/options/kind.js'
import type { NetworkEvent } from '../../network/network.js'
import { decodeMessage, encodeMessage } from '../../wire/message.js'
import { everyMessage, longestMessage, numbered } from './everyMessage.js'
import type { Joined, NetworkUse } from './networkTrial.js'
import { holds, same } from './testIt.js'
import { describeBytes } from './values.js'

/* What every network must do, and what it may promise beyond that. */

export type NetworkTests = Readonly<Record<string, (use: NetworkUse) => Promise<void>>>

/** A leader sends this many requests before it waits for an answer. */
const inFlight = 64

const absent = nodeId('n4')

/** Sends it until it has arrived. Some networks lose messages. */
const passed = async (use: NetworkUse, message: Message, from: Joined, to: Joined, looksBeforeAgain = 50) => {
  const found = () => to.received.find((event) => event.message._tag === message._tag && event.message.from === from.id)
  let looks = 0
  await use.until(
    `The message ${message._tag}`,
    () => found() !== undefined,
    () => {
      if (looks++ % looksBeforeAgain === 0) from.message$.next(message)
    },
  )
  return found()!
}

const sameMessage = (found: Message, expected: Message): void => {
  holds(
    Message.is(found),
    `the message ${expected._tag} is not valid any more: send it with \`encodeMessage\`, and receive it with \`inbound\``,
  )
  same(summarize(found), summarize(expected), `the message ${expected._tag}`)
}

/** The fields that the wire carries, with a checksum in place of bytes. */
const summarize = (message: Message): unknown => {
  const carried = either.toUnion(decodeMessage(Uint8Array.from(encodeMessage(message))))
  return JSON.parse(JSON.stringify(carried, (_, value: unknown) => (isBytes(value) ? describeBytes(value) : value)))
}

export const everyNetwork: NetworkTests = {
  'it carries every kind of message, and changes none': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const arrived: Message[] = []
    for (const message of everyMessage(n1.id, n2.id)) arrived.push((await passed(use, message, n1, n2)).message)
    // Only now, because a later message may overwrite the buffer of an earlier one.
    for (const [i, message] of everyMessage(n1.id, n2.id).entries()) sameMessage(arrived[i]!, message)
  },
  'it carries the longest message of a server with default options': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const longest = longestMessage(n1.id, n2.id)
    sameMessage((await passed(use, longest, n1, n2, 100)).message, longest)
  },
  'messages that are sent at once stay apart, and the sender keeps their bytes': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const sent = everyMessage(n1.id, n2.id)
    for (const message of sent) n1.message$.next(message)
    await use.silence()
    for (const [i, expected] of everyMessage(n1.id, n2.id).entries()) {
      sameMessage(sent[i]!, expected)
      for (const { message } of n2.received) if (message._tag === expected._tag) sameMessage(message, expected)
    }
    same(n2.events.find((event) => event._tag === 'Rejected' && event.kind === 'message') ?? null, null, 'the rejection of a valid message')
  },
  'a message reaches only its receiver': async (use) => {
    const servers = await use.connected('n1', 'n2', 'n3')
    for (const from of servers) for (const to of servers) if (from !== to) from.send(to.id, 1)
    await use.silence()
    for (const { id, received } of servers) for (const { message } of received) same(message.to, id, `\`to\` of a message that ${id} got`)
  },
  'the requests that a leader has in flight take no round each': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    await use.silence()
    let last = 0
    const timeOf = async (burst: number, limitMs = Infinity): Promise<number> => {
      const began = use.now()
      for (let i = 0; i < burst; i++) n1.send(n2.id, ++last)
      // The last one may be lost. It is repeated ever more seldom, or the repeats would fill a slow link.
      let looks = 0
      await use.until(
        'The last message of a burst',
        () => n2.numbersFrom(n1.id).includes(last) || use.now() - began > limitMs,
        () => ++looks >= 8 && Number.isInteger(Math.log2(looks)) && n1.send(n2.id, last),
      )
      return use.now() - began
    }
    // The first message may be lost, and a busy machine may delay one burst.
    const limitMs = 16 * Math.min(await timeOf(1), await timeOf(1)) + 300
    const isSlow = async (): Promise<boolean> => (await timeOf(inFlight, limitMs)) > limitMs
    holds(
      !((await isSlow()) && (await isSlow())),
      `${inFlight} messages took over 16 times as long as one: send those that wait together, or do not wait for each`,
    )
  },
  'it works on after a flood of messages, also to a server that is not there': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    for (let re = 1; re <= count; re++) for (const to of [absent, n2.id]) n1.send(to, re)
    await use.silence()
    holds(!n1.wasNotified('Ended', n2.id) && !n2.wasNotified('Ended', n1.id), 'it emitted Ended for a server that still runs')
    await use.meet(n1, n2)
  },
  'it delivers nothing within the call that sent it': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const eventCount = (): number => n1.events.length + n2.events.length
    for (const to of [n2.id, absent]) {
      const before = eventCount()
      n1.send(to, 1)
      same(eventCount(), before, 'the number of events after a call that sent a message')
    }
  },
  'a server that leaves is let go, and it is heard again when it comes back': async (use) => {
    const [n1, n2, n3] = await use.connected('n1', 'n2', 'n3')
    n2.leave()
    holds(!n2.message$.observed, 'the network still listens to the messages of a server that left')
    await use.meet(n1, n3)
    const again = use.join('n2')
    await use.meet(n1, again, n3)
  },
  'it ends its subscriptions when its servers have left, if the trial counts them': async (use) => {
    const { subscriptions } = use.trial
    if (subscriptions === undefined) return
    const before = subscriptions()
    for (const server of await use.connected('n1', 'n2')) server.leave()
    await use.until('The end of the subscriptions of servers that have left', () => subscriptions() <= before)
  },
}

const count = 1_000

/** Two servers send each other many messages at once. Returns the numbers that arrived, one list for each direction. */
const exchange = async (use: NetworkUse): Promise<ReadonlyArray<ReadonlyArray<number>>> => {
  const [n1, n2] = await use.connected('n1', 'n2')
  await use.silence()
  for (let re = 1; re <= count; re++) {
    n1.send(n2.id, re)
    n2.send(n1.id, re)
  }
  const arrived = () => [n2.numbersFrom(n1.id), n1.numbersFrom(n2.id)]
  await use.silence(longSilenceMs, () => arrived().every(isComplete))
  await use.silence() // A message that arrives twice may come late.
  return arrived()
}

/** A busy machine may hold up messages for as long. */
const longSilenceMs = 1_000

const isComplete = (numbers: ReadonlyArray<number>): boolean => new Set(numbers).size === count

/** Proves a promise for many messages. `findBreach` returns the number of the first message that breaks it. */
const promise = (sentence: string, breach: string, findBreach: (numbers: ReadonlyArray<number>) => number | undefined): NetworkTests => ({
  [sentence]: async (use) => {
    for (const first of (await exchange(use)).map(findBreach))
      holds(first === undefined, `it does not keep its promise: message ${first!} of ${count} ${breach}`)
  },
})

export const order = promise('messages to one server arrive in order', 'was overtaken', (numbers) =>
  numbers.find((n, i) => n < (numbers[i - 1] ?? 0)),
)
export const delivery = promise('no message is lost between connected servers', 'was lost', (numbers) =>
  Array.from({ length: count }, (_, i) => i + 1).find((n) => !numbers.includes(n)),
)
export const once = promise('no message arrives twice', 'arrived twice', (numbers) => numbers.find((n, i) => numbers.indexOf(n) < i))

export const unreachable = (isReported: boolean): NetworkTests =>
  isReported
    ? {
        'a message to a server that is not there, or has left, is told as Unreachable': async (use) => {
          const [n1, n2] = await use.connected('n1', 'n2')
          await use.until(
            'Unreachable for a server that is not there',
            () => n1.wasNotified('Unreachable', absent),
            () => n1.send(absent, 1),
          )
          n2.leave()
          await use.until(
            'Unreachable for a server that has left',
            () => n1.wasNotified('Unreachable', n2.id),
            () => n1.send(n2.id, 1),
          )
        },
      }
    : {
        'it does not tell that a server is unreachable, as declared': async (use) => {
          const [n1] = await use.connected('n1', 'n2')
          n1.send(absent, 1)
          await use.silence()
          holds(!n1.wasNotified('Unreachable', absent), 'it told Unreachable: declare `tellsUnreachable`')
        },
      }

const withIncarnations: NetworkTests = {
  'it tells the data directory of each sender': async (use) => {
    const [n1, n2, n3] = await use.connected('n1', 'n2', 'n3')
    for (const sender of [n1, n3]) {
      const { incarnation, run } = await passed(use, numbered(sender.id, n2.id, 1), sender, n2)
      same(incarnation, sender.incarnation, 'the incarnation of a received message')
      same(run, sender.run, 'the run of a received message')
    }
  },
  'it tells how much a sender has written since its start': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const written = n1.write()
    const writtenIn = (event: NetworkEvent) =>
      (event._tag === 'RunHeard' ? event.heard.run : event._tag === 'Received' ? event.run : null)?.written
    await use.until(
      'The present `run()` of a sender, by which servers notice an older copy of its storage,',
      () => n2.events.some((event) => writtenIn(event) === written),
      () => n1.send(n2.id, 1),
    )
  },
  'a server that comes back with an empty disk is not taken for the former one': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    n2.leave()
    const wiped = use.join('n2', 'f'.repeat(32) as Incarnation)
    // A network may also refuse it, so its messages need not arrive.
    for (let tries = 0; tries < 10 && n1.received.length === 0; tries++) {
      wiped.send(n1.id, 1)
      await use.silence()
    }
    for (const { incarnation } of n1.received) same(incarnation, wiped.incarnation, 'the incarnation of a server with a new disk')
  },
}

const withoutIncarnations: NetworkTests = {
  'it does not tell the data directory of a sender, as declared': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const { incarnation } = await passed(use, numbered(n1.id, n2.id, 1), n1, n2)
    same(incarnation ?? null, null, 'the incarnation of a received message')
  },
}

export const incarnations = (isReported: boolean): NetworkTests => (isReported ? withIncarnations : withoutIncarnations)

const lie = 666

export const senders = (proves: boolean): NetworkTests => ({
  [proves ? 'a message in the name of another server does not arrive' : 'it believes what a message says of its sender, as declared']:
    async (use) => {
      const [n1, n2, n3] = await use.connected('n1', 'n2', 'n3')
      const isBelieved = (): boolean => n2.numbersFrom(n1.id).includes(lie)
      if (!proves) return use.until('A message in the name of another server', isBelieved, () => n3.send(n2.id, lie, n1.id))
      n3.send(n2.id, lie, n1.id)
      await use.silence()
      holds(!isBelieved(), 'n2 got a message of n3 that says it is from n1')
      await use.meet(n2, n3) // An honest message still passes.
    },
})
