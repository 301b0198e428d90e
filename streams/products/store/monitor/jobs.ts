import { Observable, tap } from 'rxjs'
import type { Stall } from '../../../replica/recorder/eventLoop.js'
import type { WatchRun } from '../codeMonitor.js'
import type { Kind, Meter, MeterContext, Meters } from './meters.js'

type Outcome = 'ok' | 'threw' | 'stopped'

export const jobKind: Kind<Outcome> = {
  noun: 'job',
  label: 'name', // Prometheus sets the label `job` itself.
  outcomes: ['ok', 'threw', 'stopped'],
  counter: ['store_jobs_total', 'Runs of singletons, schedules and due rows at this replica, by job and outcome.'],
  histogram: ['store_job_seconds', 'Time from the start of a run to its end, unless it was stopped.'],
  advice: 'Split its work, or move that work to a worker thread (docs/jobs.md).',
  maxNames: 256,
}

/** Counts and times the runs of a job. Only the start of a run is a synchronous call that can be measured. */
export const watchJob =
  (meter: Meter<Outcome>, { now, culprits }: MeterContext, isFailure?: (value: unknown) => boolean): WatchRun =>
  <T>(run$: Observable<T>) =>
    new Observable<T>((subscriber) => {
      const begunAt = now()
      let hasEnded = false
      const end = (outcome: Outcome): void => {
        if (hasEnded) return
        hasEnded = true
        meter.count(outcome)
        if (outcome !== 'stopped') meter.times.add(now() - begunAt)
      }
      const next = (value: unknown): void => isFailure && end(isFailure(value) ? 'threw' : 'ok')
      subscriber.add(culprits?.beginRun(meter.title))
      run$
        .pipe(tap<T>({ next, error: () => end('threw'), complete: () => end('ok'), unsubscribe: () => end('stopped') }))
        .subscribe(subscriber)
      meter.endCall(begunAt)
    })

/** Names the jobs of this store that were running during a stall which nothing else explains. */
export const logSuspects = (meters: Meters<Outcome>, { forMs, gcMs, suspects = [] }: Stall, inform: (line: string) => void): void => {
  if (gcMs >= forMs / 2) return
  const predicate = (): string =>
    `was running while the event loop stood still for ${Math.round(forMs)} ms. If this repeats, check whether the job blocks after an \`await\`.`
  for (const meter of meters.byName.values()) if (suspects.includes(meter.title)) meter.log('suspected', predicate, inform)
}
