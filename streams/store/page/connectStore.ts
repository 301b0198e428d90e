import { AsyncSubject, BehaviorSubject, merge, takeUntil } from 'rxjs'
import { signalIn, type WaitOptions } from '../../base/abort.js'
import { disposing, type Disposing } from '../../base/dispose.js'
import { record } from '../../base/options/checks.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { Dispatched } from '../dispatch.js'
import { Outbox } from '../outbox.js'
import { untilStopped, type Reading, readingOf } from '../reading.js'
import { Reducing } from '../reducing.js'
import type { AnySlice, Command, CommandTypeOf, StateOf } from '../slice.js'
import { type Followed, hasBatch, notYet } from './followed.js'
import { type Connection, PageConnection } from './connection.js'
import { type ConnectOptions, tunedConnect } from './options.js'

/**
 * The store of a cluster, as a page sees it. It is no member, and keeps nothing on a disk.
 *
 * @example
 * const banner = ({ connection$ }: ConnectedStore<{ readonly counter: number }>) =>
 *   connection$.subscribe(({ _tag }) => console.log(_tag === 'Following' ? 'online' : 'offline'))
 */
export interface ConnectedStore<S, Type extends string = string> extends Reading<S>, Disposing {
  /** How this page stands with the servers; replays the last. */
  readonly connection$: IterableObservable<Connection>
  /**
   * Dispatches a command, once. It waits while no server is reached, and is reduced once, over whatever servers it
   * goes. Commands of one page keep their order. Throws `InvalidCommand` if no server could reduce it.
   */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>, options?: WaitOptions): Dispatched<V, E>
  /** Ends the connection. What was sent and has no answer ends as `Indeterminate`. */
  close(): void
}

/**
 * Follows the store of a cluster from a page or another process, over a WebSocket to `serveStore`. It connects at once,
 * and again after each cut. Throws `InvalidOption`.
 *
 * @example
 * const store = connectStore({ url: 'wss://example.org/store', slices: { counter } })
 * store.select((state) => state.counter).subscribe((sum) => console.log(sum))
 * await store.dispatch(counter.added(2)).result() // committed, and reduced here
 */
export const connectStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: ConnectOptions<Slices>,
): ConnectedStore<StateOf<Slices>, CommandTypeOf<Slices>> => {
  const { slices, maxPending, ...tuned } = tunedConnect(options)
  record('slices', slices)
  const reducing = new Reducing(slices)
  const followed$ = new BehaviorSubject<Followed>(notYet(reducing.initial))
  const stopped$ = new AsyncSubject<void>()
  const connection = new PageConnection({ ...tuned, followed$, reducing })
  const outbox = new Outbox({
    execute: connection.execute,
    replica$: followed$,
    isReduced: hasBatch,
    reducing,
    scheduler: tuned.scheduler,
    maxPending,
    maxCommandBytes: () => connection.maxCommandBytes,
  })
  const reading = readingOf({ store$: followed$, stopped$, outbox, reducing }) as Reading<StateOf<Slices>>
  merge(connection.run$, outbox.run$).pipe(takeUntil(stopped$)).subscribe()
  const close = (): void => {
    stopped$.next()
    stopped$.complete()
    outbox.stop()
  }
  return {
    ...reading,
    connection$: untilStopped(connection.connection$, stopped$),
    dispatch: (command, how) => outbox.add(reducing.checkedAtPage(command), signalIn(how)) as Dispatched<never, never>,
    close,
    ...disposing(close),
  }
}
