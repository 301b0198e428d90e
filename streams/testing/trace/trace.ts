import { map, type OperatorFunction } from 'rxjs'
import type { Inspection } from '../../loop/run.js'
import type { TraceLine } from './line.js'
import { lineOf } from './lineOf.js'

/**
 * Turns steps into lines of a trace. Subscribe before the server starts: a trace begins with `Started`. For several
 * servers in one process, merge their lines: that is the trace of the cluster.
 *
 * @example
 * const line$ = merge(...servers.map(({ inspect$ }) => inspect$.pipe(trace())))
 * line$.pipe(toArray()).subscribe((lines) => acceptsTrace(lines))
 */
export const trace = (): OperatorFunction<Inspection, TraceLine> => map(lineOf)
