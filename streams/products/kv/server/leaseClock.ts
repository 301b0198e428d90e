import { defer, distinctUntilChanged, EMPTY, interval, map, mergeMap, Observable, of, switchMap } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { LeaseId } from '../../../../src/products/kv/ids.js'
import type { NoteLeases } from '../../../../src/products/kv/leaseCommands.js'
import { copyTtlMs } from '../../../../src/products/kv/leaseTable.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { Proposal } from '../../../sinks/proposal.js'
import { asRoot, type LeaderWork } from './leaderWork.js'
import { duringLead } from '../../../server/life/whileLeading.js'
import { LeaseTimes } from './leaseTimes.js'

export interface LeaseClockOptions extends LeaderWork {
  readonly store$: Observable<KvStore>
  readonly propose: (command: Uint8Array) => Proposal<KvResult>
  /**
   * More time for every lease when this server begins to lead, or when it stood still. In that time no client could
   * renew.
   */
  readonly graceMs: number
}

/** How often the leader notes what long leases have left. Shorter ones get all of their time again. */
const noteEveryMs = 300_000
/** The most leases in one note. */
const maxNoted = 1_000

/** The clock of the leases, which runs on the leader alone. */
export interface LeaseClock {
  /** Runs the clock while this server leads. Emits nothing. */
  readonly run$: Observable<never>
  /** The milliseconds that a lease has left; null if it has ended, or if this server does not lead. */
  readonly leftMs: (id: LeaseId) => number | null
  /**
   * Gives a lease all of its time again. Emits true when that is sure, false if it has ended, and nothing if it is not
   * known. Only for a leader that a majority has confirmed.
   */
  readonly renew: (id: LeaseId) => Observable<boolean>
}

/**
 * Ends the leases that no client renews. The times are those of the leader's monotonic clock, and none enters the log
 * but what long leases have left.
 *
 *   granted  --a-----------
 *   renewed  -----a--------
 *   propose  ---------R----    R: RevokeLease a, one time to live after it was renewed
 */
export const leaseClock = ({ role$, store, store$, scheduler, propose, graceMs }: LeaseClockOptions): LeaseClock => {
  const execute = (command: KvCommand): Observable<KvResult> =>
    propose(encodeRequest(asRoot(store(), command))).progress$.pipe(
      mergeMap((event) => (event._tag === 'Applied' ? of(event.result) : EMPTY)),
    )
  const end = (id: LeaseId): void => void execute({ _tag: 'RevokeLease', id }).subscribe()
  /** Null while this server does not lead. */
  let times: LeaseTimes | null = null
  const leftMs = (id: LeaseId): number | null => times?.leftMs(id) ?? null

  const granted$ = defer(() => {
    let seen = store().appliedIndex
    return store$.pipe(
      mergeMap(({ leases: { leases }, appliedIndex }) => {
        const granted = leases.usedAfter(seen)
        seen = Math.max(seen, appliedIndex)
        return granted
      }),
    )
  })
  const running$ = new Observable<never>((subscriber) => {
    const leading = new LeaseTimes({ store, scheduler, graceMs, end })
    times = leading
    subscriber.add(granted$.subscribe((id) => leading.begin(id)))
    subscriber.add(noting$.subscribe())
    subscriber.add(() => {
      leading.stop()
      times = null
    })
  })

  const notes = (): ReadonlyArray<NoteLeases> => {
    const left: NoteLeases['left'][number][] = []
    for (const [id, { value }] of store().leases.leases.inOrderOfUse().entries)
      if (value.ttlMs > noteEveryMs && value.ttlMs !== copyTtlMs && leftMs(id) !== null) left.push({ id, leftMs: leftMs(id) })
    return Array.from({ length: Math.ceil(left.length / maxNoted) }, (_, i) => ({
      _tag: 'NoteLeases',
      left: left.slice(i * maxNoted, (i + 1) * maxNoted),
    }))
  }
  const noting$ = interval(noteEveryMs, scheduler).pipe(mergeMap(notes), mergeMap(execute))

  // The leases of a copy run in the old group. Their time starts anew when this group begins.
  const begun$ = store$.pipe(
    map(({ divisions }) => divisions.incoming === null),
    distinctUntilChanged(),
    switchMap((hasBegun) => (hasBegun ? running$ : EMPTY)),
  )

  return {
    run$: duringLead(role$, begun$),
    leftMs,
    renew: (id) =>
      defer(() => {
        const lease = store().leases.leases.get(id)?.value
        if (lease === undefined || leftMs(id) === null) return of(false)
        times?.renew(id, lease)
        // The note would give a later leader less time than the client was promised.
        return lease.leftMs === null ? of(true) : execute({ _tag: 'NoteLeases', left: [{ id, leftMs: null }] }).pipe(map(() => true))
      }),
  }
}
