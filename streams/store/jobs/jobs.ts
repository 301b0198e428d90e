import { type BehaviorSubject, firstValueFrom, map, merge, type Observable, type SchedulerLike } from 'rxjs'
import { signalIn, type WaitOptions, whenAborted } from '../../base/abort.js'
import { fn, whole } from '../../base/options/checks.js'
import { InvalidOption } from '../../base/options/invalidOption.js'
import { kindOf } from '../../base/options/kind.js'
import { present } from '../../base/rx/present.js'
import { wallNowOf } from '../../base/time/clock.js'
import { randomId } from '../../service/randomId.js'
import type { Raft } from '../../raft/server/raftServer.js'
import { DispatchError } from '../dispatch.js'
import type { Execute } from '../executor.js'
import type { ReplicaState } from '../replica.js'
import { checkJobName, jobLog } from './log.js'
import { isAhead, type ScheduleEvent, type ScheduleOptions, type Tick, Ticking, tunedSchedule } from './schedule.js'
import { type Holder, Singletons, type Work } from './singleton.js'

/** Jobs that run on one replica at a time (docs/jobs.md). Every replica makes the same calls. */
export interface StoreJobs {
  /**
   * Runs `work` while this replica leads, and emits its values (cold). It unsubscribes from the work and aborts its
   * signal before the replica hands over or reports that it leads no more. A suspended holder may run beside the next
   * one, so fence with the token. An error of the work is that of the stream. Completes when the store stops.
   */
  singleton<T = never>(name: string, work: (holder: Holder) => Work<T>): Observable<T>
  /**
   * A singleton that runs `work` at planned times (cold). Each tick is claimed in the log, once. Throws
   * `InvalidOption`.
   */
  schedule(name: string, options: ScheduleOptions, work: (tick: Tick) => Work<unknown>): Observable<ScheduleEvent>
  /**
   * For a scheduler that runs on every replica: resolves with true at the one replica whose claim of the planned time
   * is the first in the log, unless a later time is claimed. It waits for a leader. Rejects with a `DispatchError`.
   */
  claimTick(name: string, at: number | { getTime(): number }, options?: WaitOptions): Promise<boolean>
}

interface Parts {
  readonly raft: Pick<Raft<never>, 'state$' | 'stopped$'>
  readonly execute: Execute
  readonly store$: Observable<ReplicaState>
  readonly isStopped$: BehaviorSubject<boolean>
  readonly version: number
  readonly maxPending: number
  readonly scheduler: SchedulerLike
  readonly random?: (() => number) | undefined
}

/** `resign` stops the jobs before the store closes. */
export const jobsOf = (parts: Parts): { readonly jobs: StoreJobs; readonly resign: () => void } => {
  const { raft, execute, store$, isStopped$, version, maxPending, scheduler, random = Math.random } = parts
  const propose = jobLog(execute, store$, version)
  const wallNow = wallNowOf(scheduler)
  const singletons = new Singletons(raft, propose, wallNow, isStopped$)
  const unsure = (cause: unknown): never => {
    throw new DispatchError({ _tag: 'Indeterminate' }, { cause })
  }
  let claims = 0
  const jobs: StoreJobs = {
    singleton: (name, work) => {
      checkJobName(name)
      fn('work', work)
      return singletons.run(name, ({ token, signal }) => work({ token, signal }))
    },
    schedule: (name, options, work) => {
      checkJobName(name)
      const tuned = tunedSchedule(options)
      fn('work', work)
      return singletons.run(name, (holding) => new Ticking(name, tuned, work, holding, propose, scheduler).event$)
    },
    claimTick: async (name, time, options) => {
      checkJobName(name)
      const at = typeof time === 'number' ? time : millisecondsOf(time)
      whole(0)('at', at)
      const signal = signalIn(options)
      if (present(raft.stopped$) !== null) throw new DispatchError({ _tag: 'Stopped' })
      if (claims >= maxPending) throw new DispatchError({ _tag: 'Overloaded', limit: 'maxPending' })
      claims++
      const claimed$ = propose({ _tag: 'ClaimTick', term: null, tick: { name, at, by: randomId(random), hasEnded: true } })
      const ended$ = merge(whenAborted(signal), raft.stopped$).pipe(map(unsure))
      const { verdict, last } = await firstValueFrom(merge(ended$, claimed$)).finally(() => claims--)
      if (verdict === 'Late') isAhead(last, wallNow())
      return verdict === 'Granted'
    },
  }
  return { jobs, resign: () => singletons.resign() }
}

/** Throws `InvalidOption` for anything but a `Date`. */
const millisecondsOf = (date: { getTime(): number }): number => {
  if (typeof (date as Partial<typeof date> | null | undefined)?.getTime === 'function') return date.getTime()
  throw new InvalidOption('at', `must be a Date or milliseconds since 1970, not ${kindOf(date)}`)
}
