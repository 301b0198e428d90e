import { type Activity, scanReducer, unknownReducer } from '../../streams/replica/admin/dashboard.js'
import { count, counted, duration } from '../view/format.js'
import { sum } from './samples.js'
import type { Surveyed } from './survey.js'

/* The sentences about reducers, queries and jobs that fail or hang. */

const maxNamedActivities = 3

/** A dashboard is often started after the failures, so code that mostly fails counts even without a recent run. */
export const recentFailures = (activities: ReadonlyArray<Activity>): ReadonlyArray<string> =>
  theFirstOf(
    [...activities]
      .sort((a, b) => sum(b.failures) - sum(a.failures))
      .flatMap((activity) => {
        const { runs, failures, runsSinceStart, failuresSinceStart } = activity
        if (sum(failures) > 0) return sentenceOn(activity, sum(failures), counted(sum(runs), 'recent run'))
        const isBroken = sum(runs) === 0 && failuresSinceStart > runsSinceStart / 2
        return isBroken ? sentenceOn(activity, failuresSinceStart, counted(runsSinceStart, 'earlier run')) : []
      }),
  )

/** A single look at the counters cannot tell when the code has failed, so this names all code that has. */
export const failuresSinceStart = (activities: ReadonlyArray<Activity>): ReadonlyArray<string> =>
  theFirstOf(
    activities
      .filter((activity) => activity.failuresSinceStart > 0)
      .sort((a, b) => b.failuresSinceStart - a.failuresSinceStart)
      .map((one) => sentenceOn(one, one.failuresSinceStart, `${counted(one.runsSinceStart, 'run')} since the replicas started`)),
  )

export const hungRunsOf = ({ samples }: Surveyed): ReadonlyArray<string> =>
  (samples ?? [])
    .filter(({ name, value }) => name === 'schedule_hung_seconds' && value > 0)
    .map(
      ({ labels: { name = '' }, value }) =>
        `The job ${name} hangs: its run has lasted ${duration(1_000 * value)}, and later ticks wait. \`rxraft transfer\` or a restart ends that run.`,
    )

const sentenceOn = ({ kind, name }: Activity, failures: number, runs: string): string => {
  const figures = `failed in ${count(failures)} of ${runs}`
  if (kind === 'reducer' && name === unknownReducer)
    return `A leader lacked the reducer of some commands, which ${figures}. Deploy the same code at all replicas.`
  return `The ${kind} ${kind === 'reducer' && name === scanReducer ? 'of the scan' : name} has ${figures}.`
}

const theFirstOf = (sentences: ReadonlyArray<string>): ReadonlyArray<string> => {
  const more = sentences.length - maxNamedActivities
  return more > 1 ? [...sentences.slice(0, maxNamedActivities), `${count(more)} more have failed too.`] : sentences
}
