import type { TraceRun } from '../line.js'
import { diskNameOf } from './log.js'
import type { ModelServer } from './model.js'

/*
 * Not in the paper (docs/inside/divergences.md): two servers may run from copies of one disk, and one of them lacks
 * what the other has written. A server believes only one of the two.
 */

/** True if `run` began with a copy of the disk, as far as this server knows the runs of `from`. */
export const isOfCopy = ({ lastRuns }: ModelServer, from: string, disk: string | null, run: TraceRun | null): boolean => {
  const known = lastRuns.get(from)
  if (run === null || known === undefined || known.disk !== disk || known.run.nonce === run.nonce) return false
  if (known.run.number === run.number) return true
  const [earlier, later] = known.run.number < run.number ? [known.run, run] : [run, known.run]
  const isRestart = later.found >= earlier.written
  return later === run ? !isRestart : isRestart
}

/** Remembers the run of a member that it has heard, with the disk that the configuration names. */
export const learnRun = (server: ModelServer, from: string, disk: string | null, run: TraceRun | null): void => {
  const { lastRuns, log } = server
  const known = lastRuns.get(from)
  const isOld = known?.disk === disk && known?.run.nonce === run?.nonce && known!.run.written >= run!.written
  if (run === null || disk === null || isOld || diskNameOf(log, from) !== disk) return
  const members = [...lastRuns].filter(([id, other]) => diskNameOf(log, id) === other.disk)
  server.lastRuns = new Map([...members, [from, { disk, run }]])
}
