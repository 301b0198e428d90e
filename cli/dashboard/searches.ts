import { Worker } from 'node:worker_threads'
import { Observable, takeWhile } from 'rxjs'
import type { SearchEvent } from '../../streams/replica/admin/dashboard.js'
import type { Io } from '../io.js'
import type { Search } from './history.js'

/** Progress is reported at this interval even if there is none, so that no proxy ends a quiet answer. */
const progressMs = 250

export interface Order extends Search {
  readonly place: string
  readonly history: string | undefined
}

/** Runs a search in a thread of its own, because a replay takes a core. Unsubscribing ends the thread. */
export const searchInWorker = (order: Order, env: Io['env']): Observable<SearchEvent> =>
  new Observable<SearchEvent>((subscriber) => {
    // The worker is beside the bundle that this file is part of (tools/bundle.js).
    const worker = new Worker(new URL('./historyWorker.js', import.meta.url), { workerData: order, env })
    let progress: SearchEvent = { _tag: 'Progress', part: 0 }
    const emit = (event: SearchEvent): void => subscriber.next(withoutKeys(event, env))
    worker.on('message', (event: SearchEvent) => (event._tag === 'Progress' ? void (progress = event) : emit(event)))
    worker.on('error', (error: NodeJS.ErrnoException) =>
      emit({ _tag: 'Failed', message: error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? noMemory : error.message }),
    )
    worker.on('exit', () => subscriber.complete())
    const reporting = setInterval(() => emit(progress), progressMs)
    return () => {
      clearInterval(reporting)
      void worker.terminate()
    }
  }).pipe(takeWhile(({ _tag }) => _tag !== 'Ended' && _tag !== 'Failed', true))

const noMemory = "The archived state does not fit into memory: give the dashboard a replica's --max-old-space-size in NODE_OPTIONS."

/** A bucket may quote a request's keys in its refusal. */
const withoutKeys = (event: SearchEvent, env: Io['env']): SearchEvent => {
  const keys = ['AWS_SESSION_TOKEN', 'AWS_SECRET_ACCESS_KEY', 'AWS_ACCESS_KEY_ID'].flatMap((name) => env[name] || [])
  const hide = (text: string): string => keys.reduce((rest, key) => rest.replaceAll(key, '(hidden)'), text)
  if (event._tag === 'Failed') return { ...event, message: hide(event.message) }
  if (event._tag !== 'Found') return event
  return { ...event, finds: event.finds.map((find) => (find._tag === 'Remark' ? { ...find, text: hide(find.text) } : find)) }
}
