import * as t from 'io-ts'
import { Incarnation, NodeId } from '../ids.js'
import { type Configuration, incarnationOf } from './configuration.js'
import { KnownVersion } from './version.js'

/*
 * Two servers may run from copies of one data directory: the same name, the same incarnation. One of them lacks what
 * the other has written since the copy was made: votes (§5.2) and acknowledged entries (§5.3). So servers remember the
 * last run of each member, and hear no copy (docs/inside/design.md).
 */

const Count = t.refinement(t.number, (n) => Number.isSafeInteger(n) && n >= 0, 'Count')
const Nonce = t.refinement(t.string, (s) => /^[0-9a-f]{32}$/.test(s), 'Nonce')

/**
 * A run of a server: from one start on its data directory to its end.
 *
 * @example
 * const first: Run = { number: 1, nonce: '00112233445566778899aabbccddeeff', found: 0, written: 0 }
 * const next: Run = { ...first, number: 2, nonce: 'ffeeddccbbaa99887766554433221100', found: first.written }
 */
export const Run = t.readonly(
  t.exact(
    t.intersection([
      t.type({
        /** Each start raises it, on the disk. */
        number: Count,
        /** Drawn at the start. */
        nonce: Nonce,
        /** So many writes were on the disk at the start. */
        found: Count,
        /** So many are there now. Each vote and each acknowledgement follows a write. */
        written: Count,
      }),
      /** The versions that the server knows (version.ts). Version 1 leaves them out. */
      t.partial({
        version: KnownVersion,
        stateMachineVersion: KnownVersion,
        /** True if the software around the server answers `Ask`. */
        answers: t.boolean,
      }),
    ]),
  ),
  'Run',
)
export type Run = t.TypeOf<typeof Run>

/** The last run that was heard of a data directory. */
export const LastRun = t.readonly(t.strict({ id: NodeId, incarnation: Incarnation, run: Run }), 'LastRun')
/** A data directory, and its last run that was heard. */
export type LastRun = t.TypeOf<typeof LastRun>

/**
 * True if `run` began with a copy of the data directory of which `last` is the last known run. The later of two runs
 * has found all that the earlier one wrote, or it began with an older copy. Two runs with one number are clones, and
 * the one that came first is heard.
 *
 * @example
 * const last: Run = { number: 4, nonce: '00112233445566778899aabbccddeeff', found: 70, written: 90 }
 * const run: Run = { number: 5, nonce: 'ffeeddccbbaa99887766554433221100', found: 90, written: 90 }
 * isCopy(run, last) // false: a restart
 * isCopy({ ...run, found: 80, written: 80 }, last) // true: it lacks ten writes
 */
export const isCopy = (run: Run, last: Run): boolean => {
  if (run.nonce === last.nonce) return false
  if (run.number === last.number) return true
  return run.number > last.number ? run.found < last.written : last.found >= run.written
}

/** The last known run of that data directory; null where none is known. */
export const lastRunOf = (runs: ReadonlyArray<LastRun>, id: NodeId, incarnation: Incarnation | null): Run | null => {
  for (const last of runs) if (last.id === id) return last.incarnation === incarnation ? last.run : null
  return null
}

/**
 * `runs` after one more was heard. The run of a copy changes nothing. There is one run for each member at most, and
 * only for the data directory that the configuration names. So a stranger fills no memory and shuts no member out.
 */
export const withRun = (runs: ReadonlyArray<LastRun>, configuration: Configuration, heard: LastRun): ReadonlyArray<LastRun> => {
  const { id, incarnation, run } = heard
  const last = lastRunOf(runs, id, incarnation)
  // Nearly every message comes from a known run, which has only written more.
  if (last !== null && last.nonce === run.nonce)
    return last.written >= run.written ? runs : runs.map((other) => (other.id === id ? heard : other))
  if (incarnationOf(configuration, id) !== incarnation || (last !== null && isCopy(run, last))) return runs
  const isKept = (other: LastRun): boolean => other.id !== id && incarnationOf(configuration, other.id) === other.incarnation
  return [...runs.filter(isKept), heard]
}
