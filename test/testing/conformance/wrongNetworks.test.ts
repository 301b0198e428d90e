import { describe, expect, it } from '@jest/globals'
import {
  concatMap,
  delay,
  filter,
  identity,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type MonoTypeOperatorFunction,
  of,
  type SchedulerLike,
  Subject,
  take,
  takeWhile,
  tap,
} from 'rxjs'
import type { Incarnation } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import type { Received } from '../../../streams/network/inbound.js'
import type { Network, NetworkEvent } from '../../../streams/network/network.js'
import { networkConformance } from '../../../streams/testing/conformance/networkConformance.js'
import { firstFailureOf } from './mistakes.js'

/** The parts of a correct network that a wrong one replaces. */
interface Parts {
  readonly sending?: MonoTypeOperatorFunction<Message>
  readonly isFor?: (message: Message, id: string) => boolean
  readonly receive?: (event: Received) => NetworkEvent | NetworkEvent[]
}

/** The network promises as little as it may, so only the rules for all networks can catch it. */
const failureWith = (parts: (scheduler: SchedulerLike) => Parts) => {
  const make = () => {
    const scheduler = new VirtualScheduler()
    const wire$ = new Subject<Received>()
    const join =
      (id: string): Network =>
      (message$, user) => {
        const { sending = identity, isFor = ({ to }: Message) => to === id, receive = (event: Received) => event } = parts(scheduler)
        const post = (message: Message) =>
          wire$.next({ _tag: 'Received', message, incarnation: user!.incarnation, run: user!.run?.() ?? null })
        return merge(
          message$.pipe(sending, tap(post), ignoreElements()),
          wire$.pipe(
            filter(({ message }) => isFor(message, id)),
            delay(1, scheduler),
            mergeMap((event) => [receive(event)].flat()),
          ),
        )
      }
    return { join, scheduler }
  }
  const careless = { keepsOrder: false, deliversAll: false, deliversOnce: false, tellsUnreachable: false, provesSenders: false }
  return firstFailureOf((it) => networkConformance(it, { make, ...careless, tellsIncarnations: true, limitMs: 2_000 }))
}

const changing = (change: (message: Message) => object | false) => (): Parts => ({
  sending: map((message) => ({ ...message, ...change(message) })),
})

const sharingOneBuffer = () => {
  const buffer = Buffer.alloc(2 ** 17)
  return (message: Message): Message =>
    'data' in message ? { ...message, data: buffer.subarray(0, Buffer.from(message.data).copy(buffer)) } : message
}
const copied = (message: Message): Message => ('data' in message ? { ...message, data: Uint8Array.from(message.data) } : message)

const cachingIncarnations = (keyOf: (message: Message) => string) => (): Parts => {
  const known = new Map<string, Incarnation>()
  return {
    receive: (event) => {
      const key = keyOf(event.message)
      if (!known.has(key)) known.set(key, event.incarnation!)
      return { ...event, incarnation: known.get(key)! }
    },
  }
}

const mistakes: ReadonlyArray<[does: string, says: string, parts: (scheduler: SchedulerLike) => Parts]> = [
  ['sends bytes as JSON', 'is not valid any more', changing((message) => JSON.parse(JSON.stringify(message)) as object)],
  [
    'sends bytes as text',
    'data must be "70000 bytes',
    changing((message) => 'data' in message && { data: Buffer.from(Buffer.from(message.data).toString()) }),
  ],
  ['keeps 32 bits of a term', 'term must be 1099511627776', changing(({ term }) => ({ term: Math.min(term, 2 ** 32 - 1) }))],
  ['forgets a field', 'transfer must be true', changing((message) => 'transfer' in message && { transfer: false })],
  ['drops large messages', 'The message AppendEntries never came', () => ({ sending: filter((message) => !('entries' in message)) })],
  [
    'knows only the messages of the paper',
    'The message PreVote never came',
    () => ({ sending: filter(({ _tag }) => /^(Req|App|Ins)/.test(_tag)) }),
  ],
  ['receives into one buffer', 'InstallSnapshot differs: data', () => ({ sending: map(sharingOneBuffer()) })],
  [
    'sends from one buffer',
    'InstallSnapshot differs: data',
    () => ({ sending: map(sharingOneBuffer()), receive: (event) => ({ ...event, message: copied(event.message) }) }),
  ],
  [
    'overwrites the bytes of its sender',
    'InstallSnapshot differs: data',
    changing((message) => {
      const copy = copied(message)
      if ('data' in message) message.data.fill(0)
      return copy
    }),
  ],
  ['delivers to all other servers', '`to` of a message', () => ({ isFor: ({ from }, id) => from !== id })],
  ['echoes to the sender', '`to` of a message', () => ({ isFor: ({ from, to }, id) => from === id || to === id })],
  ['is blocked by a server that is not there', 'between each two of n1, n2 never', () => ({ sending: takeWhile(({ to }) => to !== 'n4') })],
  [
    'awaits each message',
    'send those that wait together',
    (scheduler) => ({ sending: concatMap((one) => of(one).pipe(delay(20, scheduler))) }),
  ],
  ['stops when its buffer is full', 'between each two of n1, n2 never', () => ({ sending: take(500) })],
  [
    'says that a running server has ended',
    'emitted Ended',
    () => ({ receive: (event) => [event, { _tag: 'Ended', peer: event.message.from }] }),
  ],
  ['does not pass on the run', 'the run of a received message', () => ({ receive: (event) => ({ ...event, run: null }) })],
  [
    'changes the versions in a run',
    'version must be 10',
    () => ({ receive: (event) => ({ ...event, run: { ...event.run!, version: 1 } }) }),
  ],
  ['gives all senders one incarnation', 'the incarnation of a received message', cachingIncarnations(() => 'all')],
  ['keeps the incarnation of a wiped server', 'with a new disk', cachingIncarnations(({ from }) => from)],
]

it('the suite passes a network that may lose, repeat and reorder messages, and does not', async () => {
  expect(await failureWith(() => ({}))).toBeNull()
})

describe('the suite fails a network that', () => {
  it.each(mistakes)('%s', async (_, says, parts) => {
    expect(await failureWith(parts)).toContain(says)
  })
})
