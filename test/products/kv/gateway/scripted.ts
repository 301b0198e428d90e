import { BehaviorSubject, NEVER, Observable, of, Subject } from 'rxjs'
import { anonymous, type KvCommand, type KvRequest } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { serial, sessionId } from '../../../../src/products/service/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { emptyStore, type KvStore } from '../../../../src/products/kv/store.js'
import { gateway, type GatewayOptions } from '../../../../streams/products/kv/gateway/gateway.js'
import type { TransferEnd } from '../../../../streams/products/kv/gateway/peers.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import type { Changes } from '../../../../streams/products/kv/server/watch.js'
import { IterableObservable } from '../../../../streams/base/rx/iterable.js'
import type { Raft } from '../../../../streams/server/contract/raftServer.js'
import { Reading } from '../../../../streams/sinks/reading.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from '../server/cluster.js'

export const get: KvCommand = { _tag: 'Get', key: key('a'), revision: null }
export const put: KvCommand = { _tag: 'Put', key: key('a'), value: new Uint8Array([1]), prevKv: false }
export const inSession: Caller = { _tag: 'Session', session: sessionId(1), serial: serial(0), firstUnanswered: serial(0) }
export const once: Caller = { _tag: 'Once', idempotencyKey: key('k') }

/** It goes through the log, like every transaction. */
export const readTxn: KvCommand = { _tag: 'Txn', compares: [], success: [{ _tag: 'Get', key: key('a'), revision: null }], failure: [] }

/** The requests of the tables below, by what a gateway may do after an answer was lost. */
export const requests = {
  'a read': { caller: anonymous, command: readTxn },
  'a write': { caller: anonymous, command: put },
  'a write in a session': { caller: inSession, command: put },
  'a write with an idempotency key': { caller: once, command: put },
} satisfies Record<string, KvRequest>

export const written: KvReply = { _tag: 'Written', revision: revision(2), prevKv: null }

/** For a gateway without requests about members. */
export const noMembership: Pick<Raft, 'configuration$' | 'read$' | 'state$'> = {
  configuration$: new IterableObservable(NEVER),
  state$: new IterableObservable(NEVER),
  read$: (read) => new Reading(read),
}

/** An attempt, here or at another server, that the test answers. */
interface Attempt<T> {
  readonly at: string
  readonly answer: (answer: T) => void
  /** The gateway has given it up. */
  isGivenUp: boolean
}

/** A gateway at the server n1. The test decides who leads, and gives the answers. n4 cannot be asked. */
export const scripted = (options: Partial<GatewayOptions> = {}) => {
  const scheduler = new VirtualScheduler()
  const leader$ = new BehaviorSubject<string | null>(null)
  const attempts: Attempt<never>[] = []
  const batch$ = new Subject<ReadonlyArray<KvReply>>()
  const changes$ = new Subject<Changes>()
  const store: KvStore = Object.assign(emptyStore({}), { compactRevision: revision(5) })
  const paused: boolean[] = []

  const attempt = <T>(at: string): Observable<T> =>
    new Observable((subscriber) => {
      const begun: Attempt<T> = {
        at,
        isGivenUp: false,
        answer: (answer) => {
          subscriber.next(answer)
          subscriber.complete()
        },
      }
      attempts.push(begun)
      return () => (begun.isGivenUp = true)
    })

  /** The callers of all attempts. A session is opened at once, unless the test gives another reply. */
  const callers: Caller[] = []
  const registering = { count: 0, refusal: null as KvReply | null }
  const submit = (at: string, { caller, command }: KvRequest): Observable<KvReply> => {
    if (command._tag === 'Register')
      return of(
        registering.refusal ?? { _tag: 'Registered', revision: revision(1), session: sessionId(100 + registering.count++), history: null },
      )
    callers.push(caller)
    return attempt(at)
  }

  const made = gateway({
    server: {
      id: 'n1',
      raft: { ...noMembership, leader$ },
      submit: (request) => submit('n1', request),
      submitAll: () => batch$,
      store: () => store,
      watch: ({ paused$ = NEVER }) =>
        new Observable<Changes>((subscriber) => {
          subscriber.add(paused$.subscribe((isPaused) => paused.push(isPaused)))
          subscriber.add(changes$.subscribe(subscriber))
        }),
    },
    peers: {
      isLate: () => false,
      execute: (leader, request) => (leader === 'n4' ? null : submit(leader, request)),
      transfer: (leader, to) => (leader === 'n4' ? null : attempt<TransferEnd>(`${leader} to ${to}`)),
      changeMembers: () => null,
      metrics: () => null,
    },
    scheduler,
    leaderWaitMs: 1_000,
    maxRequests: 3,
    maxWatches: 2,
    maxWatchBehind: 10,
    watchHeartbeatMs: 1_000,
    ...options,
  })

  return {
    gateway: made,
    scheduler,
    leader$,
    batch$,
    changes$,
    paused,
    callers,
    registering,
    store,
    execute: (request: KvRequest, timeoutMs = 3_000) => record(made.execute({ request, timeoutMs })),
    /** Every attempt so far, by where. */
    asked: (): ReadonlyArray<string> => attempts.map(({ at }) => at),
    isGivenUp: (place: number): boolean => attempts.at(place)!.isGivenUp,
    /** Answers the newest attempt. */
    reply: (reply: KvReply): void => attempts.at(-1)!.answer(reply as never),
    end: (transfer: TransferEnd): void => attempts.at(-1)!.answer(transfer as never),
    run: (forMs: number): void => scheduler.runUntil(scheduler.now() + forMs),
  }
}
