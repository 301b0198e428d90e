import { either, function as F } from 'fp-ts'
import { concat, defer, EMPTY, type Observable } from 'rxjs'
import { refuse } from '../refuse.js'
import { whileReading } from './errors.js'
import type { Handles } from './handles.js'
import { groupsDirectory, lockPath } from './layout.js'
import { takeLock, type Unlock } from './lock.js'
import { occupy } from './occupancy.js'

/** The lock of a data directory. All its groups share it, and the last one that closes releases it. */
export class DirectoryLock {
  private unlock: Unlock | null = null
  private holders = 0

  constructor(readonly directory: string) {}

  /** One of the groups is opened, by one server at a time. */
  enter(handles: Handles, group: number): Observable<never> {
    return concat(occupy(handles, this.directory, this), occupy(handles, `${groupsDirectory(this.directory)}/${group}`))
  }

  /** Keeps other processes out while `handles` is in use. */
  take(handles: Handles): Observable<never> {
    const hold = (unlock: Unlock): Observable<never> => {
      this.unlock = unlock
      this.holders++
      handles.lastly(() => {
        if (--this.holders > 0) return
        this.unlock = null
        unlock()
      })
      return EMPTY
    }
    return defer(() =>
      this.unlock === null ? F.pipe(takeLock(lockPath(this.directory)), either.fold(refuse, hold)) : hold(this.unlock),
    ).pipe(whileReading(this.directory))
  }
}
