import {
  finalize,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  startWith,
  Subject,
  subscribeOn,
  switchMap,
  tap,
  timer,
} from 'rxjs'
import { type SnapshotRequestEvent, snapshotRequestProtocol } from '../../../../src/raft/beside/snapshotRequests.js'
import type { Protocol } from '../../../loop/router.js'
import { type ProtocolContext, runProtocol } from '../../../server/life/runProtocol.js'

interface SnapshotRequestOptions extends ProtocolContext {
  /** True while this server needs the leader's snapshot. Emits at once. */
  readonly isNeeded$: Observable<boolean>
  /** Takes a snapshot beyond the present log, each time that it is subscribed. */
  readonly newSnapshot$: Observable<unknown>
}

/** A request may be lost, or its leader may be deposed. */
const repeatMs = 1_000

/** Sends this server's requests for a snapshot, and serves the requests of other members. */
export const runSnapshotRequests = (options: SnapshotRequestOptions): Protocol => {
  const { isNeeded$, newSnapshot$, scheduler } = options
  const take$ = new Subject<void>()
  const requests = runProtocol(snapshotRequestProtocol, options, () => take$.next())

  const whileNeeded$ = timer(0, repeatMs, scheduler).pipe(
    map((): SnapshotRequestEvent => ({ _tag: 'RequestDue' })),
    startWith<SnapshotRequestEvent>({ _tag: 'MachineStuck' }),
  )
  const asking$ = isNeeded$.pipe(
    switchMap((isNeeded) => (isNeeded ? whileNeeded$ : of<SnapshotRequestEvent>({ _tag: 'MachineRestored' }))),
    tap(requests.dispatch),
  )
  const snapshot$ = newSnapshot$.pipe(
    subscribeOn(scheduler),
    finalize(() => requests.dispatch({ _tag: 'TakingEnded' })),
  )
  const serving$ = take$.pipe(mergeMap(() => snapshot$))
  return {
    ...requests,
    // The timer and the snapshots run while the network is subscribed to the messages.
    message$: merge(requests.message$, merge(asking$, serving$).pipe(ignoreElements())),
    screens: {
      AppendEntries: (event) => (requests.state()._tag === 'Waiting' ? { ...event, message: { ...event.message, entries: [] } } : event),
    },
  }
}
