import { from, mergeMap, type Observable } from 'rxjs'
import { inWorker, type Report } from './inWorker.js'
import { isOurs, type SubjectFiles } from './load.js'
import type { LabSettings } from './options.js'
import type { LabRun } from './order.js'

/** Deals the runs out, one to each batch in turn. */
const batches = (runs: ReadonlyArray<LabRun>, count: number): ReadonlyArray<ReadonlyArray<LabRun>> =>
  Array.from({ length: Math.min(count, runs.length) }, (_, batch) => runs.filter((_run, i) => i % count === batch))

/**
 * Judges every behaviour with every seed, on `jobs` threads. Code of others gets a thread for each run: what one run
 * leaves behind cannot change the next, so each can be repeated alone.
 */
export const judge = (
  { behaviours, seed, seeds, isReal, transcript, deadlineMs, jobs }: LabSettings,
  files: SubjectFiles,
): Observable<Report> => {
  const runs = Array.from({ length: seeds ?? 1 }, (_, i) => seed + i).flatMap((of) => behaviours.map(({ name }) => ({ name, seed: of })))
  const count = isOurs(files) && !isReal ? jobs : runs.length
  return from(batches(runs, count)).pipe(
    mergeMap((batch) => inWorker({ runs: batch, files, isReal, reportsCalls: transcript }, deadlineMs), jobs),
  )
}
