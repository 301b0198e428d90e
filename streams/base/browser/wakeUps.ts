import { EMPTY, from, fromEvent, mergeMap, type Observable } from 'rxjs'

/** The package compiles without the types of a browser. */
const isEventTarget = (scope: object): scope is EventTarget => typeof Reflect.get(scope, 'addEventListener') === 'function'

/**
 * Emits when the browser says that the network is back, or that the tab may have slept. The window captures the events
 * of its document too.
 */
export const wakeUps = (scope: object = globalThis): Observable<unknown> =>
  from(['online', 'visibilitychange', 'resume', 'pageshow']).pipe(
    mergeMap((type) => (isEventTarget(scope) ? fromEvent(scope, type, { capture: true }) : EMPTY)),
  )
