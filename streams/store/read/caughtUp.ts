import { BehaviorSubject, tap } from 'rxjs'
import type { Execute } from '../dispatch/executor.js'
import type { ReadIndex } from '../log/machine.js'

interface Requests {
  readonly readIndex: ReadIndex
  readonly execute: Execute
}

/**
 * After a start, a replica goes through states of the past. It has caught up with the first answer to a read of its
 * own, or with its first session. Returns the same requests, which note that in `hasCaughtUp$`.
 */
export const watchCatchUp = ({ readIndex, execute }: Requests): Requests & { readonly hasCaughtUp$: BehaviorSubject<boolean> } => {
  const hasCaughtUp$ = new BehaviorSubject(false)
  const note = ({ _tag }: { readonly _tag: string }): void => {
    if (!hasCaughtUp$.value && (_tag === 'Read' || _tag === 'Registered')) hasCaughtUp$.next(true)
  }
  return {
    hasCaughtUp$,
    readIndex: () => (hasCaughtUp$.value ? readIndex() : readIndex().pipe(tap((event) => note(event)))),
    execute: (...request) => execute(...request).pipe(tap(({ result }) => note(result))),
  }
}
