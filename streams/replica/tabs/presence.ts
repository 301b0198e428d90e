import { EMPTY, exhaustMap, ignoreElements, map, merge, type Observable, scan, switchMap, timer } from 'rxjs'
import { repeatAfter } from '../../base/rx/repeating.js'
import { names, type TabResources } from './resources.js'

/** The tabs of a site, by the names of their servers. */
export interface Tabs {
  /** Those that are open, or were a moment ago: a page that is loaded again comes back soon. */
  readonly open: ReadonlySet<string>
  /** Those that the user can see. */
  readonly visible: ReadonlySet<string>
}

/** The time between two looks at the tabs. */
export const lookMs = 500

/** A tab counts as closed once it was missing in so many looks. */
const looksUntilClosed = 4

/** Signals to the other tabs that the tab of `id` is open, and if the user can see it, while it is subscribed to. */
export const announced = ({ locked, isVisible$, scheduler }: TabResources, id: string): Observable<never> => {
  // The page before this one, if it was loaded again, may have the lock for a moment longer.
  const held = (sign: string) => locked(`${sign} ${id}`).pipe(repeatAfter(lookMs, scheduler))
  return merge(held('open'), isVisible$.pipe(switchMap((isVisible) => (isVisible ? held('visible') : EMPTY)))).pipe(ignoreElements())
}

/** The tabs of the site, now and at each later look. */
export const tabs$ = ({ locks$, scheduler }: TabResources): Observable<Tabs> =>
  timer(0, lookMs, scheduler).pipe(
    exhaustMap(() => locks$),
    map((locks) => (sign: string) => names.filter((name) => locks.includes(`${sign} ${name}`))),
    scan((looks: ReadonlyArray<(sign: string) => ReadonlyArray<string>>, look) => [...looks, look].slice(-looksUntilClosed), []),
    map((looks) => ({
      open: new Set(looks.flatMap((look) => look('open'))),
      visible: new Set(looks.at(-1)!('visible')),
    })),
  )
