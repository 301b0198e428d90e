import { nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { encodeMessage } from '../../raft/wire/message.js'
import { everyMessage } from './everyMessage.js'
import type { Joined, NetworkUse } from './networkTrial.js'
import { holds, same, sameBytes } from './testIt.js'

/* What every network must do, and what it may promise beyond that. */

export type NetworkTests = Readonly<Record<string, (use: NetworkUse) => Promise<void>>>

const absent = nodeId('n4')

/** Sends it until it has arrived. Some networks lose messages. */
const passed = async (use: NetworkUse, message: Message, from: Joined, to: Joined) => {
  const found = () => to.received.find(({ message: { _tag } }) => _tag === message._tag)
  let looks = 0
  await use.until(
    () => found() !== undefined,
    () => {
      if (looks++ % looksBeforeAgain === 0) from.message$.next(message)
    },
  )
  return found()!
}

const looksBeforeAgain = 50

export const everyNetwork: NetworkTests = {
  'it carries every kind of message, and changes none': async (use) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    for (const message of everyMessage(n1.id, n2.id)) {
      const { message: arrived } = await passed(use, message, n1, n2)
      sameBytes(encodeMessage(arrived), encodeMessage(message), `a ${message._tag} as bytes`)
    }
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

const isOrdered = (numbers: ReadonlyArray<number>): boolean => numbers.every((n, i) => i === 0 || numbers[i - 1]! <= n)
const isComplete = (numbers: ReadonlyArray<number>): boolean => new Set(numbers).size === count
const isSingle = (numbers: ReadonlyArray<number>): boolean => new Set(numbers).size === numbers.length

/** Proves what many messages show: a promise for all of them, or an example of its contrary. */
const shown = (
  isPromised: boolean,
  promise: string,
  contrary: string,
  option: string,
  isKept: (numbers: ReadonlyArray<number>) => boolean,
): NetworkTests => ({
  [isPromised ? promise : contrary]: async (use) => {
    const kept = (await exchange(use)).every(isKept)
    if (isPromised) holds(kept, `it does not keep its promise: ${promise}`)
    else holds(!kept, `${promise} in ${2 * count} messages: declare \`${option}\``)
  },
})

export const order = (keeps: boolean): NetworkTests =>
  shown(keeps, 'messages to one server arrive in order', 'messages overtake others, as declared', 'keepsOrder', isOrdered)
export const delivery = (delivers: boolean): NetworkTests =>
  shown(delivers, 'no message is lost between connected servers', 'messages are lost, as declared', 'deliversAll', isComplete)
export const once = (single: boolean): NetworkTests =>
  shown(single, 'no message arrives twice', 'messages arrive twice, as declared', 'deliversOnce', isSingle)

export const unreachable = (isReported: boolean): NetworkTests =>
  isReported
    ? {
        'a message to a server that is not there, or has left, is told as Unreachable': async (use) => {
          const [n1, n2] = await use.connected('n1', 'n2')
          await use.until(
            () => n1.wasNotified('Unreachable', absent),
            () => n1.send(absent, 1),
          )
          n2.leave()
          await use.until(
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

export const incarnations = (isReported: boolean): NetworkTests => ({
  [isReported ? 'it tells the data directory of each sender' : 'it does not tell the data directory of a sender, as declared']: async (
    use,
  ) => {
    const [n1, n2] = await use.connected('n1', 'n2')
    const { incarnation } = await passed(use, everyMessage(n1.id, n2.id)[0]!, n1, n2)
    same(incarnation ?? null, isReported ? n1.incarnation : null, 'the incarnation of a received message')
  },
})

const lie = 666

export const senders = (proves: boolean): NetworkTests => ({
  [proves ? 'a message in the name of another server does not arrive' : 'it believes what a message says of its sender, as declared']:
    async (use) => {
      const [n1, n2, n3] = await use.connected('n1', 'n2', 'n3')
      const isBelieved = (): boolean => n2.numbersFrom(n1.id).includes(lie)
      if (!proves) return use.until(isBelieved, () => n3.send(n2.id, lie, n1.id))
      n3.send(n2.id, lie, n1.id)
      await use.silence()
      holds(!isBelieved(), 'n2 got a message of n3 that says it is from n1')
      await use.meet(n2, n3) // An honest message still passes.
    },
})
