import {
  catchError,
  concatMap,
  connect,
  distinctUntilChanged,
  EMPTY,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  retry,
  scan,
  type SchedulerLike,
  skip,
  startWith,
  switchMap,
  tap,
  timer,
} from 'rxjs'
import { Branch, branchOff, prevails, trunk } from '../../../../src/products/store/archive/branch.js'
import type { Shape } from '../../../../src/products/store/format/shape.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { messageOf } from '../../../storage/disk/errors.js'
import { randomHex } from '../../../storage/disk/randomHex.js'
import type { TextFile } from '../../../storage/disk/textFile.js'
import type { Gossip } from '../../../replica/gossip.js'

/* Each replica remembers its cluster's branch on its disk, and keeps telling the others. So all end with the same. */

export interface BranchContext {
  readonly gossip: Gossip
  readonly historyFile: TextFile
  readonly everyMs: number
  readonly notice: (message: string) => void
  readonly scheduler: SchedulerLike
}

/** Asks for a new branch in place of the branch `from`. */
export interface Departure {
  readonly from: Branch
  readonly cause: Parameters<typeof branchOff>[1]
}

/** Returns null for a text that is not JSON of this shape. */
export const parseAs = <A>(shape: Shape<A>, text: string): A | null => {
  try {
    const value: unknown = JSON.parse(text)
    return shape.is(value) ? value : null
  } catch {
    return null
  }
}

const readBranch = ({ historyFile, notice }: BranchContext): Observable<Branch> =>
  historyFile.read().pipe(
    map((text) => {
      const branch = text === null ? trunk : parseAs(Branch, text)
      if (branch === null) throw new Error(`${historyFile.path} is damaged: delete it.`)
      return branch
    }),
    catchError((error: unknown) => {
      notice(`The archive may continue under another name, unless another replica knows its history. ${messageOf(error)}`)
      return of(trunk)
    }),
  )

const rewriteAfterMs = 60_000

const writeBranch = ({ historyFile, notice, scheduler }: BranchContext, branch: Branch): Observable<never> =>
  historyFile
    .write(`${JSON.stringify(branch)}\n`)
    .pipe(
      tap({ error: (error: unknown) => notice(`A restart would forget the name of the archive's history. ${messageOf(error)}`) }),
      retry({ delay: () => timer(rewriteAfterMs, scheduler) }),
    )

/** A follower waits for `everyMs` before it uploads anything, and hears the branch several times meanwhile. */
const keepTelling = ({ gossip, everyMs, scheduler }: BranchContext, branch: Branch): Observable<never> =>
  timer(0, Math.ceil(everyMs / 4), scheduler).pipe(
    tap(() => gossip.tell(JSON.stringify(branch))),
    ignoreElements(),
  )

/** Emits the stored branch, and then each branch that prevails over the last. */
export const followBranches = (departure$: Observable<Departure>, context: BranchContext): Observable<Branch> => {
  const wallNow = wallNowOf(context.scheduler)
  const candidate$ = merge(
    departure$.pipe(map(({ from, cause }) => branchOff(from, cause, randomHex(8), wallNow()))),
    context.gossip.heard$.pipe(map((text) => parseAs(Branch, text))),
  ).pipe(filter((branch) => branch !== null))
  return readBranch(context).pipe(
    switchMap((stored) => candidate$.pipe(startWith(stored))),
    scan((best, candidate) => (prevails(candidate, best) ? candidate : best)),
    distinctUntilChanged(),
    connect((branch$) =>
      merge(
        branch$.pipe(
          skip(1),
          concatMap((branch) => writeBranch(context, branch)),
        ),
        branch$.pipe(switchMap((branch) => (branch === trunk ? EMPTY : keepTelling(context, branch)))),
        branch$,
      ),
    ),
  )
}
