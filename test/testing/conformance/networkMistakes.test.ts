import { describe, expect, it } from '@jest/globals'
import { EMPTY, from, map, mergeMap, NEVER, Observable, of, type OperatorFunction, Subject, tap } from 'rxjs'
import type { Message } from '../../../src/raft/messages.js'
import type { Network, NetworkEvent } from '../../../streams/network/network.js'
import { encodeMessage } from '../../../streams/wire/message.js'
import { type NetworkConformance, networkConformance } from '../../../streams/testing/conformance/networkConformance.js'
import type { NetworkTrial } from '../../../streams/testing/conformance/networkTrial.js'
import { failureOf } from './mistakes.js'
import { inMemory, overPorts, overTcp } from './networks.js'

const failure = (sentence: string, promises: Partial<NetworkConformance>, of = inMemory): Promise<string | null> =>
  failureOf((it) => networkConformance(it, { ...of, ...promises }), sentence)

/** The same network, where each server hears something else. */
const hearing =
  (make: NetworkConformance['make'], changed: () => OperatorFunction<NetworkEvent, NetworkEvent>): (() => Promise<NetworkTrial>) =>
  async () => {
    const trial = await make()
    const join = (id: string, incarnation: string): Network => {
      const network = trial.join(id, incarnation)
      return (message$, user) => from(network(message$, user)).pipe(changed())
    }
    return { ...trial, join }
  }

const onReceived = (change: (event: NetworkEvent, count: number) => ReadonlyArray<NetworkEvent>) => () => {
  let count = 0
  return mergeMap((event: NetworkEvent) => (event._tag === 'Received' ? change(event, ++count) : [event]))
}

/** Holds every hundredth message back until the next one has passed. */
const overtaking = () => {
  let held: NetworkEvent[] = []
  return mergeMap((event: NetworkEvent, i) => {
    if (i % 100 === 99) {
      held = [event]
      return EMPTY
    }
    return [event, ...held.splice(0)]
  })
}

const withoutEntries = (message: Message): Message => (message._tag === 'AppendEntries' ? { ...message, entries: [] } : message)

const mistakes = [
  {
    does: 'changes a message',
    changed: () => map((event: NetworkEvent) => (event._tag === 'Received' ? { ...event, message: withoutEntries(event.message) } : event)),
    sentence: 'it carries every kind of message',
    says: 'the message AppendEntries differs: entries[0]',
  },
  {
    does: 'loses one message of a hundred',
    changed: onReceived((event, n) => (n % 100 === 0 ? [] : [event])),
    sentence: 'no message is lost',
    says: 'does not keep its promise',
  },
  {
    does: 'doubles one message of a hundred',
    changed: onReceived((event, n) => (n % 100 === 0 ? [event, event] : [event])),
    sentence: 'no message arrives twice',
    says: 'does not keep its promise',
  },
  {
    does: 'lets a message overtake another one',
    changed: overtaking,
    sentence: 'messages to one server arrive in order',
    says: 'does not keep its promise',
  },
  {
    does: 'does not say from which data directory a message comes',
    changed: onReceived((event) => (event._tag === 'Received' ? [{ _tag: 'Received', message: event.message }] : [])),
    sentence: 'it tells the data directory of each sender',
    says: 'the incarnation of a received message',
  },
  {
    does: 'does not tell that a server has left',
    changed: () => mergeMap((event: NetworkEvent) => (event._tag === 'Unreachable' ? EMPTY : of(event))),
    sentence: 'a message to a server that is not there',
    says: 'more than 4000 ms',
  },
]

describe('the suite finds a network that', () => {
  it.each(mistakes)('$does', async ({ changed, sentence, says }) => {
    expect(await failure(sentence, { make: hearing(inMemory.make, changed) })).toContain(says)
  })

  it.each([
    ['TCP', overTcp],
    ['ports', overPorts],
  ])('loses messages over %s', async (_name, network) => {
    const make = hearing(
      network.make,
      onReceived((event, n) => (n % 100 === 0 ? [] : [event])),
    )
    expect(await failure('no message is lost', { make }, network)).toContain('does not keep its promise')
  })

  it('delivers within the call that sent the message', async () => {
    const make = (): NetworkTrial => {
      const wire$ = new Subject<Message>()
      return {
        join: (id) => (message$) =>
          new Observable((subscriber) => {
            subscriber.add(wire$.subscribe((message) => message.to === id && subscriber.next({ _tag: 'Received', message })))
            subscriber.add(message$.subscribe((message) => wire$.next(message)))
          }),
      }
    }
    expect(await failure('it delivers nothing within the call', { make })).toContain('after a call that sent a message')
  })

  it('still listens to a server that left', async () => {
    const make = async (): Promise<NetworkTrial> => {
      const trial = await inMemory.make()
      return {
        ...trial,
        join: (id, incarnation) => (message$, user) => {
          message$.subscribe()
          return trial.join(id, incarnation)(message$, user)
        },
      }
    }
    expect(await failure('a server that leaves is let go', { make })).toContain('still listens')
  })

  /** The same network, between each server and `memoryNetwork`. */
  const around = (changed: (network: Network) => Network) => async (): Promise<NetworkTrial> => {
    const trial = await inMemory.make()
    return { ...trial, join: (id, incarnation) => changed(trial.join(id, incarnation)) }
  }

  it('refuses a message above 1 MiB, and says what was thrown', async () => {
    const limit = tap((message: Message) => {
      if (encodeMessage(message).length > 1 << 20) throw new RangeError('max_payload size exceeded')
    })
    const make = around((network) => (message$, user) => network(message$.pipe(limit), user))
    expect(await failure('it carries the longest message', { make })).toBe('the network of n1 ended: max_payload size exceeded')
  })

  it('reads the run once', async () => {
    const make = around((network) => (message$, user) => {
      const run = user!.run!()
      return network(message$, { ...user!, run: () => run })
    })
    expect(await failure('it tells how much a sender has written', { make })).toContain('The present `run()` of a sender')
  })

  it('leaks a subscription', async () => {
    let count = 0
    const leaking = around((network) => (message$, user) => {
      count++
      return network(message$, user)
    })
    const make = async () => ({ ...(await leaking()), subscriptions: () => count })
    expect(await failure('it ends its subscriptions', { make })).toContain('The end of the subscriptions')
  })

  it('ends with an error', async () => {
    const make = () => ({ join: () => () => new Observable<never>((subscriber) => subscriber.error({ _tag: 'NetworkFailed' })) })
    expect(await failure('it delivers nothing within the call', { make })).toContain('the network of n1 ended: {"_tag":"NetworkFailed"}')
  })

  it('hears nothing', async () => {
    const make = async () => ({ ...(await inMemory.make()), join: () => () => NEVER })
    expect(await failure('it carries every kind of message', { make })).toContain('more than 4000 ms')
  })
})
