import { defer, from, ignoreElements, map, Observable, of } from 'rxjs'
import { Leaving } from '../rx/leaving.js'

/*
 * The Web Locks API: a lock holds among all tabs and workers of a site, and ends with its holder. The package compiles
 * without the types of a browser, so the part that is used stands here.
 */

interface Locks {
  request(name: string, options: { readonly ifAvailable: true }, held: (lock: unknown) => Promise<void> | undefined): Promise<unknown>
  query(): Promise<HeldLocks>
}

interface HeldLocks {
  readonly held?: ReadonlyArray<{ readonly name: string }>
}

export type Lock = 'held' | 'taken' | 'missing'

const locksOfPage = (): Locks | undefined => (globalThis as { readonly navigator?: { readonly locks?: Locks } }).navigator?.locks

/** The locks that this page gives back. */
const leaving = new Leaving()

/** Other software of the site may have locks too. */
const ours = 'rxraft '

/**
 * Emits the state of the lock `name`. One that is `held` is held while it is subscribed to; else the stream
 * completes. Browsers have locks only on pages over https and from localhost. On other pages it is `missing`.
 */
export const locked = (name: string): Observable<Lock> =>
  new Observable((subscriber) => {
    const locks = locksOfPage()
    if (locks === undefined) return of('missing' as const).subscribe(subscriber)
    let release = (): void => undefined
    const released = new Promise<void>((resolve) => {
      release = resolve
    })
    const request = leaving.gone(name).then(() =>
      locks.request(`${ours}${name}`, { ifAvailable: true }, (lock) => {
        subscriber.next(lock === null ? 'taken' : 'held')
        if (lock !== null) return released
        subscriber.complete()
        return undefined
      }),
    )
    request.catch((error: unknown) => subscriber.error(error))
    subscriber.add(() => {
      release()
      leaving.add(name, request)
    })
  })

/** Completes once this page has given the lock back. */
export const released = (name: string): Observable<never> => from(leaving.gone(name)).pipe(ignoreElements())

/** The names of all locks that pages of this site hold now. */
export const heldLocks$: Observable<ReadonlyArray<string>> = defer(() => locksOfPage()?.query() ?? of<HeldLocks>({})).pipe(
  map(({ held = [] }) => held.flatMap(({ name }) => (name.startsWith(ours) ? [name.slice(ours.length)] : []))),
)
