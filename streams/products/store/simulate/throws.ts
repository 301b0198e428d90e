import { tap } from 'rxjs'
import { isBugReport } from '../../../base/http/bugs.js'
import { warn } from '../../../base/warn.js'
import type { DispatchError } from '../dispatch/dispatch.js'
import type { QueryError } from '../read/queryError.js'
import type { AnyApp } from './application.js'
import type { Cluster } from './cluster/cluster.js'
import type { Running } from './cluster/machine.js'

/* A server survives some throws of the application, and only warns. In a test they fail the run. */

export const isNamed = (error: unknown, name: string): boolean => (error as Partial<Error> | null)?.name === name

/**
 * True for the ends of a command, a read or a query that any caller must expect. A reducer that throws is not among
 * them, and neither are wrong arguments. The check of results names a query that throws.
 */
export const isExpected = (error: unknown): boolean =>
  isNamed(error, 'ReadError') ||
  (isNamed(error, 'QueryError') && !isMistake(error as QueryError)) ||
  (isNamed(error, 'DispatchError') && (error as DispatchError).reason._tag !== 'Threw')

const isMistake = ({ reason }: QueryError): boolean =>
  reason._tag === 'Refused' && !['Denied', 'OtherVersion', 'Failed'].includes(reason.reason)

export const watchJobs = ({ store, process }: Running): void => {
  const schedule = store.schedule.bind(store)
  store.schedule = (name, ...rest) =>
    schedule(name, ...rest).pipe(
      tap((event) => {
        if (event._tag === 'Failed' && !isExpected(event.error)) process.run.story.threw(`the job ${name}`, event.error)
      }),
    )
}

/** The options of `serveStore` at a replica. Those of the application serve for the previous release too. */
export const watchedServe = ({ app, run, checks }: Cluster): AnyApp['serve'] & { onTrouble(warning: string): void } => {
  const watched =
    <Args extends ReadonlyArray<unknown>, Result>(name: string, call: (...args: Args) => Result) =>
    (...args: Args): Result => {
      try {
        return call(...args)
      } catch (error) {
        run.story.threw(name, error)
        throw error
      }
    }
  const { view, mayDispatch } = app.serve!
  return {
    ...Object.fromEntries(Object.entries(app.serve!).filter(([name]) => name !== 'offline' && name !== 'tokenOf')),
    onTrouble: (warning) => (isBugReport(warning) ? run.story.fail('no throw', warning) : warn(warning)),
    ...(typeof view === 'function' && {
      view: watched('`view`', (...[state, ...rest]: Parameters<typeof view>) =>
        view(app.previous ? { ...checks.rootReducer.initial, ...state } : state, ...rest),
      ),
    }),
    ...(typeof mayDispatch === 'function' && { mayDispatch: watched('`mayDispatch`', mayDispatch) }),
  }
}
