import type { EventEmitter } from 'node:events'
import {
  catchError,
  concatMap,
  defer,
  delayWhen,
  EMPTY,
  filter,
  finalize,
  fromEvent,
  ignoreElements,
  interval,
  map,
  merge,
  mergeMap,
  Observable,
  of,
  Subject,
  race,
  take,
  takeUntil,
  tap,
  throttle,
  timer,
} from 'rxjs'
import type { WebSocket } from 'ws'
import { closeCodes, PageMessage, type Read } from '../../../../src/products/store/page/messages.js'
import { failed, initialServerState, type ServerEffect, type ServerEvent, stepServer } from '../../../../src/products/store/page/server.js'
import { transitions } from '../../../base/rx/transitions.js'
import { parseMessage } from '../page/framing.js'
import { awaitReadIndex } from '../../../server/calls/linearizableReads.js'
import { answerProposal } from './answers.js'
import type { PagesContext } from './context.js'
import { catchUp } from './freshness.js'
import { countClose } from './metrics.js'
import type { User } from './options.js'
import { Sender } from './sender.js'

type Event = ServerEvent<User | null>

/** A closing server waits this long at most for a page to take its last change. */
const lastChangeMs = 500

/** Pages take this code as a reason to send their pending commands to the next server. */
export const sendElsewhere = (socket: WebSocket): void => socket.close(closeCodes.noMajority, 'This server is closing: ask another one.')

/**
 * Runs `stepServer` for one page, and completes with its connection. A bug ends this connection, and nothing else.
 * `wire` is the stream under the socket: its bytes show that the page lives, also within a long message.
 */
export const servePage = (socket: WebSocket, wire: EventEmitter, context: PagesContext): Observable<never> => {
  const { store, options, access, key$, turn$, failed$, reportBug } = context
  const outcome$ = new Subject<Event>()
  const read$ = new Subject<Read>()
  let sender: Sender | undefined

  const perform = (effect: ServerEffect<User | null>): Observable<Event> => {
    switch (effect._tag) {
      case 'Authenticate':
        return access.verdicts(effect.token).pipe(delayWhen(() => turn$))
      case 'CatchUp':
        return key$.pipe(concatMap(() => catchUp(effect.hello, context)))
      case 'Admit':
        sender = new Sender(socket, effect.hello, context, (why) => outcome$.next(failed(why)))
        sender.welcome(effect.user, effect.log)
        // Without a majority each server sends its pages on, again and again. A long snapshot must still arrive.
        return merge(failed$.pipe(filter(({ why }) => why !== 'noMajority' || !sender!.isInTransfer)), access.visit(effect.user))
      case 'Propose':
        return answerProposal(effect.propose, effect.user, sender!, context)
      case 'Renew':
        sender!.renew(effect.user)
        return EMPTY
      case 'Ask':
      case 'Ready':
        sender!.feed!.ask(effect)
        return EMPTY
      case 'Read':
        read$.next(effect)
        return EMPTY
      case 'Send':
        sender!.send(effect.message)
        return EMPTY
      case 'Ping':
        socket.ping()
        return EMPTY
      case 'Close':
        countClose(store.pageCounts, effect.code)
        socket.close(effect.code, effect.reason)
        return EMPTY
      case 'Terminate':
        socket.terminate()
        return EMPTY
    }
  }
  const onBug = (error: unknown): Observable<Event> => {
    reportBug(error)
    return of(failed('bug'))
  }

  const heard$ = signsOfLife(socket, wire).pipe(map((): Event => ({ _tag: 'Heard' })))
  const heartbeat$ = interval(options.heartbeatMs, options.scheduler).pipe(map((): Event => ({ _tag: 'HeartbeatDue' })))
  const reads$ = answerReads(read$, () => sender!, context)
  const farewell$ = farewell(socket, () => sender, context)
  return merge(outcome$, messagesFrom(socket), heard$, heartbeat$, reads$, farewell$).pipe(
    transitions(stepServer<User | null>, initialServerState),
    mergeMap(([, effects]) => effects),
    mergeMap((effect) => defer(() => perform(effect)).pipe(catchError(onBug))),
    tap((event) => outcome$.next(event)),
    ignoreElements(),
    tap({ subscribe: () => store.pageCounts.pages++, finalize: () => store.pageCounts.pages-- }),
    takeUntil(fromEvent(socket, 'close')),
    finalize(() => sender?.leave()),
  )
}

/** One read runs at a time, and the last one that came meanwhile follows it. */
const answerReads = (read$: Observable<Read>, sender: () => Sender, { store }: PagesContext): Observable<never> => {
  const answer = (read: Read): Observable<unknown> =>
    awaitReadIndex(store).pipe(
      concatMap(() => sender().upToDate$),
      tap(() => sender().send(read)),
    )
  return read$.pipe(throttle(answer, { leading: true, trailing: true }), ignoreElements())
}

/**
 * When the store closes, the page gets its last change, and is then sent to another server. The store waits for the end
 * of the connection, because its stop would drop the bytes that are still on their way.
 */
const farewell = (socket: WebSocket, sender: () => Sender | undefined, { store, options }: PagesContext): Observable<never> => {
  const tooLate$ = timer(lastChangeMs, options.scheduler)
  const sendOn$ = defer(() => race(sender()?.upToDate$ ?? of(null), tooLate$)).pipe(tap(() => sendElsewhere(socket)))
  return store.isClosing$.pipe(
    filter(Boolean),
    take(1),
    concatMap(() => merge(sendOn$, tooLate$).pipe(store.awaitedByClose)),
    ignoreElements(),
  )
}

/** Bun shows no bytes on the wire, so whole frames count too. `fromEvent` would miss pongs: they are not DOM events. */
const signsOfLife = (socket: WebSocket, wire: EventEmitter): Observable<void> =>
  new Observable((subscriber) => {
    const heard = (): void => subscriber.next()
    wire.on('data', heard)
    socket.on('pong', heard)
    socket.on('message', heard)
  })

const messagesFrom = (socket: WebSocket): Observable<Event> =>
  new Observable((subscriber) => {
    socket.on('message', (data: Buffer, isBinary) =>
      subscriber.next((isBinary ? null : parseMessage(PageMessage, data.toString())) ?? failed('badMessage')),
    )
  })
