import { BehaviorSubject, EMPTY, Observable, type SchedulerLike, type Subscriber, type Subscription, tap } from 'rxjs'
import type { Snapshot } from '../storage/storage.js'
import { alreadyApplied, type Applied, type ApplyMsg, type StateMachine } from './stateMachine.js'
import { TimeSlices } from './timeSlices.js'

/** A state machine whose state is an immutable value: how it goes on, and how it becomes a snapshot. */
export interface TimeSlicedMachineOptions<S, R> {
  /** Makes the first state. The options must not keep it, because a state may hold the later ones. */
  readonly initial: () => S
  /**
   * Applies these commands. Other work gets a turn where it yields: a single command may take long. The server stops
   * with what it throws. It may end early, and then gets the commands without a result again.
   */
  readonly applying: (store: S, msgs: ReadonlyArray<ApplyMsg>) => Iterator<unknown, AppliedAll<S, R>>
  readonly write: (store: S) => Observable<Snapshot>
  readonly read: (snapshot: Snapshot) => Observable<S>
  readonly scheduler: SchedulerLike
  /** The most commands that are applied before other work gets a turn. */
  readonly maxAppliesPerSlice: number
}

/** The store after some commands, and their results in the same order. */
export interface AppliedAll<S, R> {
  readonly store: S
  readonly results: ReadonlyArray<R>
}

export interface TimeSlicedMachine<S, R> {
  readonly stateMachine: StateMachine<Uint8Array, R>
  /** The present store. It includes every command that was answered. */
  readonly store$: BehaviorSubject<S>
  /** The present store as a snapshot. Emits nothing if a snapshot holds all of it already. */
  readonly take: () => Observable<Snapshot>
  readonly check: (snapshot: Snapshot) => Observable<unknown>
  /** True while a snapshot is being read: the store is still an older one. */
  readonly isRestoring: () => boolean
}

/**
 * Applies the commands of one turn in the next, in time slices. Other work runs between two time slices. Commands wait
 * while a snapshot is being read.
 *
 *   apply$   (123)-------     time slices of two
 *   store$   -----(2)(3)-
 *   Applied  -----(12)(3)
 */
export const timeSlicedMachine = <S extends { readonly appliedIndex: number }, R>(
  options: TimeSlicedMachineOptions<S, R>,
): TimeSlicedMachine<S, R> => {
  const { applying, write, read, scheduler, maxAppliesPerSlice } = options
  const timeSlices = new TimeSlices(scheduler, maxAppliesPerSlice)
  const store$ = new BehaviorSubject(options.initial())
  /** The last index in a snapshot. */
  let covered = 0
  /** True while a snapshot is being read: commands wait for its store. */
  let restoring = false

  const stateMachine: StateMachine<Uint8Array, R> = (apply$, snapshot) =>
    new Observable<Applied<R>>((subscriber) => run(apply$, snapshot, subscriber))

  /** No closure in it may name `snapshot`, or its bytes would stay in memory for as long as the server runs. */
  const run = (apply$: Observable<ApplyMsg>, snapshot: Snapshot | null, subscriber: Subscriber<Applied<R>>): Subscription => {
    /** The core bounds it: it never gives more than `maxApplying` commands. */
    const waiting: ApplyMsg[] = []
    /** The commands that are being applied. */
    let given: ReadonlyArray<ApplyMsg> = []
    let work: ReturnType<typeof applying> | null = null
    let turn: Subscription | undefined

    const runTimeSlice = (): void => {
      turn = undefined
      let did: IteratorResult<unknown, AppliedAll<S, R>>
      try {
        if (work === null) {
          for (const { index } of removeUpTo(waiting, covered)) subscriber.next(alreadyApplied(index))
          work = applying(store$.value, (given = timeSlices.begin(waiting)))
        }
        did = work.next()
      } catch (error) {
        return subscriber.error(error)
      }
      if (did.done === true) {
        const { store, results } = did.value
        work = null
        if (results.length < given.length) waiting.unshift(...given.slice(results.length))
        store$.next(store)
        results.forEach((result, i) => subscriber.next({ index: given[i]!.index, result }))
        timeSlices.end()
      }
      schedule()
    }
    const schedule = (): void => {
      if (!restoring && (work !== null || waiting.length > 0)) turn ??= scheduler.schedule(runTimeSlice)
    }

    const begin = (store: S): void => {
      restoring = false
      covered = store.appliedIndex
      store$.next(store)
      schedule()
    }

    subscriber.add(() => turn?.unsubscribe())
    if (snapshot !== null) {
      restoring = true
      subscriber.add(read(snapshot).subscribe({ next: begin, error: (error: unknown) => subscriber.error(error) }))
    }
    return apply$.subscribe((msg) => {
      waiting.push(msg)
      schedule()
    })
  }

  const take = (): Observable<Snapshot> => {
    const store = store$.value
    if (restoring || store.appliedIndex <= covered) return EMPTY
    return write(store).pipe(tap(({ index }) => (covered = Math.max(covered, index))))
  }

  return { stateMachine, store$, take, check: read, isRestoring: () => restoring }
}

/** The commands that came with the snapshot already. */
const removeUpTo = (waiting: ApplyMsg[], last: number): ReadonlyArray<ApplyMsg> => {
  const next = waiting.findIndex(({ index }) => index > last)
  return waiting.splice(0, next < 0 ? waiting.length : next)
}
