import { resolve } from 'node:path'
import { AsyncSubject, concat, defer, EMPTY, type Observable } from 'rxjs'
import { refuse } from '../refuse.js'
import { storageError } from './errors.js'
import type { Handles } from './handles.js'

/*
 * The directories that are open within this process. After an unsubscription, a storage keeps its files until the call
 * in flight has returned. The next `open` of the same directory waits for that, instead of failing.
 */

interface Occupant {
  /** The owner that opened it. The same owner may enter again. */
  readonly owner: object
  /** The number of its handles that are in use, and of those that still have files. */
  staying: number
  present: number
  readonly left$: AsyncSubject<never>
}

const occupants = new Map<string, Occupant>()

/** `owner` enters `directory` while `handles` is in use. */
export const occupy = (handles: Handles, directory: string, owner: object = handles): Observable<never> =>
  defer(() => {
    const key = resolve(directory)
    const other = occupants.get(key)
    if (other !== undefined && other.owner !== owner) {
      if (other.staying === 0) return concat(other.left$, occupy(handles, directory, owner))
      return refuse(
        storageError(
          'Locked',
          `${directory} is already open in this process (id ${process.pid}). Close that storage first, or give this server a data directory of its own.`,
        ),
      )
    }
    const occupant = other ?? { owner, staying: 0, present: 0, left$: new AsyncSubject<never>() }
    occupants.set(key, occupant)
    occupant.staying++
    occupant.present++
    handles.ended$.subscribe(() => {
      occupant.staying--
    })
    handles.lastly(() => {
      if (--occupant.present > 0) return
      occupants.delete(key)
      occupant.left$.complete()
    })
    return EMPTY
  })
