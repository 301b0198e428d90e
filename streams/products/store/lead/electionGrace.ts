import { distinctUntilChanged, map, type OperatorFunction, pipe } from 'rxjs'
import type { Grace } from '../../../../src/raft/electionWait.js'
import { gracesOf, type Marked } from '../../../../src/products/store/log/attempts.js'

/** In a store, a grace begins with an attempt marker of a slow reducer or job, and ends with that work. */
export const electionGraces = (): OperatorFunction<Marked, ReadonlyArray<Grace>> =>
  pipe(
    distinctUntilChanged((a, b) => a.attemptMarkers === b.attemptMarkers && a.jobs === b.jobs),
    map(gracesOf),
  )
