import { concat, EMPTY, NEVER, type Observable, of, switchMap, throwError } from 'rxjs'
import { locked } from '../../base/browser/locks.js'
import type { NetworkError } from '../network.js'

/**
 * The first of `names` that no other tab of the site has. It is held while you are subscribed. Completes without a name
 * if all are taken. Keep no name in `sessionStorage`: a tab that is duplicated has the same one.
 *
 * @example
 * freeName('shop', ['n1', 'n2', 'n3']).subscribe((id) => {
 *   const peers = ['n1', 'n2', 'n3'].filter((peer) => peer !== id)
 *   createRaft({ id, network: broadcastNetwork({ id, site: 'shop', peers }), storage }).start()
 * })
 */
export const freeName = (site: string, names: ReadonlyArray<string>): Observable<string> =>
  freeNameIn((name) => locked(`${site} ${name}`), names)

/** The same, with the locks of the site given. */
export const freeNameIn = (lockedThere: typeof locked, names: ReadonlyArray<string>): Observable<string> => {
  const [name, ...others] = names
  if (name === undefined) return EMPTY
  return lockedThere(`name ${name}`).pipe(
    switchMap((lock) => {
      if (lock === 'missing') return throwError((): unknown => insecure(name))
      return lock === 'held' ? concat(of(name), NEVER) : freeNameIn(lockedThere, others)
    }),
  )
}

/** A page without locks cannot keep two tabs from having one name. */
export const insecure = (id: string): NetworkError => ({
  _tag: 'NetworkFailed',
  message: `This page cannot hold the name ${id}, so two tabs could be one server. Serve the page over https, or from localhost.`,
})
