import type { Transition } from '../../../transition.js'

/*
 * Schedules a tab's tasks on its offline database, one at a time. Flushes have rising numbers. Each is answered when a
 * save that began after it has ended, or at once while the database does not work. So a broken database holds nothing
 * up.
 *
 *   Busy ⇄ Idle
 *   Busy ⇄ Broken      and from each of them to Closed
 */

/** `Adopt` takes over the pending commands of closed tabs. */
export type StorageTask = 'Open' | 'Save' | 'Adopt'

export type StorageState =
  | { readonly _tag: 'Idle' }
  /** The task answers the flushes up to `covered`. Those up to `requested` need another save. */
  | { readonly _tag: 'Busy'; readonly covered: number; readonly requested: number; readonly queue: ReadonlyArray<StorageTask> }
  /** The database hangs, or the browser has closed it. It is opened again after `delayMs`. */
  | { readonly _tag: 'Broken'; readonly delayMs: number }
  /** The page is closed, the database is erased, or the platform has none. */
  | { readonly _tag: 'Closed' }

export type StorageEvent =
  | { readonly _tag: 'FlushRequested'; readonly flush: number }
  | { readonly _tag: 'AdoptionDue' }
  | { readonly _tag: 'Done' }
  | { readonly _tag: 'Failed' }
  | { readonly _tag: 'Closed' }

export type StorageEffect =
  /** `Run` and `Reopen` are answered by `Done` or `Failed`. */
  | { readonly _tag: 'Run'; readonly task: StorageTask }
  | { readonly _tag: 'Reopen'; readonly delayMs: number }
  | { readonly _tag: 'Flushed'; readonly upTo: number }

type Next = Transition<StorageState, StorageEffect>

const minDelayMs = 250
const maxDelayMs = 30_000

/** The state while the task `Open` runs. */
export const opening: StorageState = { _tag: 'Busy', covered: 0, requested: 0, queue: [] }

export const stepStorage = (state: StorageState, event: StorageEvent): Next => {
  const givenUp = state._tag === 'Busy' ? flushed(state.requested) : []
  switch (event._tag) {
    case 'FlushRequested':
      if (state._tag === 'Busy') return [{ ...state, requested: event.flush, queue: withTask(state.queue, 'Save') }, []]
      return state._tag === 'Idle' ? run(['Save'], event.flush) : [state, flushed(event.flush)]
    case 'AdoptionDue':
      if (state._tag === 'Busy') return [{ ...state, queue: withTask(state.queue, 'Adopt') }, []]
      return state._tag === 'Idle' ? run(['Adopt'], 0) : [state, []]
    case 'Done':
      if (state._tag === 'Busy') return run(state.queue, state.requested, flushed(state.covered))
      return state._tag === 'Broken' ? run(['Save'], 0) : [state, []]
    case 'Failed': {
      if (state._tag === 'Closed') return [state, []]
      const delayMs = state._tag === 'Broken' ? Math.min(2 * state.delayMs, maxDelayMs) : minDelayMs
      return [{ _tag: 'Broken', delayMs }, [...givenUp, { _tag: 'Reopen', delayMs }]]
    }
    case 'Closed':
      return [event, givenUp]
  }
}

const run = ([task, ...queue]: ReadonlyArray<StorageTask>, requested: number, effects: ReadonlyArray<StorageEffect> = []): Next => {
  if (task === undefined) return [{ _tag: 'Idle' }, effects]
  const covered = task === 'Save' ? requested : 0
  return [{ _tag: 'Busy', covered, requested, queue }, [...effects, { _tag: 'Run', task }]]
}

const withTask = (queue: ReadonlyArray<StorageTask>, task: StorageTask): ReadonlyArray<StorageTask> =>
  queue.includes(task) ? queue : [...queue, task]

const flushed = (upTo: number): ReadonlyArray<StorageEffect> => (upTo === 0 ? [] : [{ _tag: 'Flushed', upTo }])
