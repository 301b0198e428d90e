import { either } from 'fp-ts'
import { concat, defer, EMPTY, mergeMap, type Observable } from 'rxjs'
import { refuse } from '../refuse.js'
import type { StorageError } from '../storage.js'
import { whileReading } from './errors.js'
import type { Handles } from './handles.js'
import { groupsDirectory, lockPath } from './layout.js'
import { type Lock, takeLock } from './lock.js'
import { lost } from './lockErrors.js'
import { occupy } from './occupancy.js'

type Taken = either.Either<StorageError, Lock>

/** The lock of a data directory. All its groups share it, and the last one that closes releases it. */
export class DirectoryLock {
  private lock: Lock | null = null
  /** Groups that open at the same time wait for the same try. */
  private taking: Promise<Taken> | null = null
  private holders = 0

  constructor(readonly directory: string) {}

  /** One of the groups is opened, by one server at a time. */
  enter(handles: Handles, group: number): Observable<never> {
    if (handles.fileSystem.isShared === false) return EMPTY
    return concat(occupy(handles, this.directory, this), occupy(handles, `${groupsDirectory(this.directory)}/${group}`))
  }

  /** Keeps other processes out while `handles` is in use. It is a call, so the end of `handles` waits for it. */
  take(handles: Handles): Observable<never> {
    if (handles.fileSystem.isShared === false) return EMPTY
    return handles
      .call<Taken>((_, done) => {
        this.holders++
        handles.lastly(() => this.leave())
        if (this.lock !== null) return done(null, either.right(this.lock))
        this.taking ??= this.takeAnew().finally(() => (this.taking = null))
        this.taking.then((taken) => done(null, taken), done)
      })
      .pipe(mergeMap(either.fold(refuse, () => EMPTY)), whileReading(this.directory))
  }

  /** Looks once, and fails if the lock that was taken is gone. */
  readonly failIfLost$: Observable<never> = defer(() => this.lock?.isHeld() ?? EMPTY).pipe(
    mergeMap((isHeld) => (isHeld ? EMPTY : refuse(lost(lockPath(this.directory))))),
  )

  /** True after a pause, in which another machine may have taken the lock. */
  get isOverdue(): boolean {
    return this.lock?.isOverdue() === true
  }

  private async takeAnew(): Promise<Taken> {
    const taken = await takeLock(lockPath(this.directory))
    if (either.isRight(taken)) this.lock = taken.right
    return taken
  }

  private leave(): void {
    if (--this.holders > 0) return
    this.lock?.release()
    this.lock = null
  }
}
