import { BehaviorSubject, filter, ignoreElements, type Observable, scan, takeUntil, tap } from 'rxjs'
import { timeoutsOf } from '../../../../src/raft/lag.js'
import { leads } from '../../../../src/raft/state/server.js'
import type { Inspection } from '../../../loop/run.js'
import type { Execute } from '../dispatch/executor.js'
import type { ReadIndex } from '../log/machine.js'

interface Requests {
  readonly readIndex: ReadIndex
  readonly execute: Execute
}

interface CatchUpOptions extends Requests {
  readonly inspect$: Observable<Inspection>
  readonly isRestoring: () => boolean
}

export interface CatchUp extends Requests {
  readonly hasCaughtUp$: BehaviorSubject<boolean>
  /** Watches the steps of the server until it has caught up. Emits nothing. */
  readonly watch$: Observable<never>
}

/**
 * After a start, a replica goes through states of the past. It has caught up with the first answer to a read of its
 * own, or with its first session. Returns the same requests, which note that in `hasCaughtUp$`. A replica that makes no
 * request has caught up when it has applied what a lasting leader has committed.
 */
export const watchCatchUp = ({ readIndex, execute, inspect$, isRestoring }: CatchUpOptions): CatchUp => {
  const hasCaughtUp$ = new BehaviorSubject(false)
  const note = ({ _tag }: { readonly _tag: string }): void => {
    if (!hasCaughtUp$.value && (_tag === 'Read' || _tag === 'Registered')) hasCaughtUp$.next(true)
  }
  return {
    hasCaughtUp$,
    readIndex: () => (hasCaughtUp$.value ? readIndex() : readIndex().pipe(tap((event) => note(event)))),
    execute: (...request) => (hasCaughtUp$.value ? execute(...request) : execute(...request).pipe(tap(({ result }) => note(result)))),
    watch$: inspect$.pipe(
      scan(stepCatchUp, { _tag: 'Listening', term: 0, since: 0 }),
      filter(({ _tag }) => _tag === 'CaughtUp' && !isRestoring()),
      tap(() => hasCaughtUp$.next(true)),
      ignoreElements(),
      takeUntil(hasCaughtUp$.pipe(filter(Boolean))),
    ),
  }
}

type Phase =
  /** The server has heard the leader of this term since that time, without a pause. */
  | { readonly _tag: 'Listening'; readonly term: number; readonly since: number }
  | { readonly _tag: 'Applying'; readonly upTo: number }
  | { readonly _tag: 'CaughtUp' }

/**
 * The first messages of a leader prove nothing: they may have waited in a queue, or their sender may be deposed. A
 * leader without a majority steps down within two election timeouts (thesis §6.2), so a later message counts. After a
 * pause the next message may have waited too, so the time begins again.
 */
const stepCatchUp = (phase: Phase, { at, event, before, after: server }: Inspection): Phase => {
  const { currentTerm: term, lastApplied, log, settings } = server
  if (phase._tag === 'CaughtUp') return phase
  // A leader knows what is committed only with an entry of its own term (§8).
  const isInTerm = log.termAt(lastApplied) === term
  if (isInTerm && (leads(server) || (phase._tag === 'Applying' && lastApplied >= phase.upTo))) return { _tag: 'CaughtUp' }
  if (phase._tag === 'Applying' || event._tag !== 'Received' || !settings.checkQuorum) return phase
  const { message } = event
  if (message._tag !== 'AppendEntries' || message.term !== term) return phase
  const hasPaused = at - (before.counters.heardLeaderAt ?? -Infinity) > timeoutsOf(server).min
  if (phase.term !== term || hasPaused) return { _tag: 'Listening', term, since: at }
  return at - phase.since > 2 * timeoutsOf(server).max ? { _tag: 'Applying', upTo: message.leaderCommit } : phase
}
