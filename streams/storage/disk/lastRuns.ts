import { either } from 'fp-ts'
import * as t from 'io-ts'
import { catchError, map, type Observable, of, throwError } from 'rxjs'
import { LastRun } from '../../../src/raft/state/runs.js'
import { hasCode, whileReading } from './errors.js'
import { type Handles, readWhole } from './handles.js'
import { type Identity, namesOf } from './identity.js'
import { runsFile } from './layout.js'
import { originOf, readRecord, recordHeaderBytes, sealRecord } from './record.js'
import { replaceFile } from './replaceFile.js'

/*
 * The last run of each other server, in a file of one record (record.ts) that is replaced as a whole. The log does not
 * need it: a server without this file only hears copies of the others (docs/inside/design.md). So a file that is
 * missing or damaged counts as empty.
 */

const LastRuns = t.readonlyArray(LastRun)
type LastRuns = t.TypeOf<typeof LastRuns>

const originFor = (identity: Identity): number => originOf(['runs', ...namesOf(identity)])

const encode = (identity: Identity, runs: LastRuns): Buffer => {
  const record = Buffer.concat([Buffer.alloc(recordHeaderBytes), Buffer.from(JSON.stringify(runs))])
  sealRecord(record, 0, record.length, { kind: 'runs', write: 0, last: true, origin: originFor(identity), targetAt: 0 })
  return record
}

const decode = (file: Buffer, identity: Identity): LastRuns => {
  const record = readRecord(file, 0, originFor(identity))
  return record?.kind === 'runs' ? either.getOrElse((): LastRuns => [])(LastRuns.decode(JSON.parse(record.payload.toString()))) : []
}

export const readLastRuns = (handles: Handles, directory: string, identity: Identity): Observable<LastRuns> =>
  readWhole(handles, runsFile(directory)).pipe(
    map((file) => decode(file, identity)),
    catchError((error: unknown) => (hasCode(error, 'ENOENT') ? of([]) : throwError(() => error))),
    whileReading(runsFile(directory)),
  )

/** Completes when `runs` would survive a power loss. Until then the former ones do. */
export const writeLastRuns = (handles: Handles, directory: string, identity: Identity, runs: LastRuns): Observable<never> =>
  replaceFile(handles, runsFile(directory), encode(identity, runs))
