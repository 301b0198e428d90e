import * as t from 'io-ts'
import { forkJoin, map, type Observable } from 'rxjs'
import { after, type Incarnation, logIndex, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import { LastRun } from '../../../src/raft/state/runs.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { readEntries } from '../../wire/entries.js'
import { damagedIn, laterIn } from './errors.js'
import { State, unseal, unsealJson } from './record.js'
import { entries, entryKey, type Records } from './records.js'

const LastRuns = t.readonlyArray(LastRun)
/** A state that a later version of rxraft wrote. */
const Later = t.type({ format: t.refinement(t.number, (format) => format > 1) })

/** The state that a server recovers when it opens the database. */
export interface Found {
  readonly recovered: Recovered
  readonly state: State
  /** The number of the last write. */
  readonly write: number
}

/** The state of a new database. */
export const emptyState = (configuration: Configuration, incarnation: Incarnation): State => ({
  format: 1,
  incarnation,
  run: 0,
  currentTerm: term(0),
  votedFor: null,
  base: { index: logIndex(0), term: term(0), configuration },
  lastIndex: logIndex(0),
  commitIndex: logIndex(0),
  snapshot: null,
})

/** The entries after `base`, in order. Throws if one is missing, damaged, or newer than the state. */
const entriesIn = (
  records: ReadonlyArray<unknown>,
  { base, lastIndex }: State,
  lastWrite: number,
  damaged: (what: string) => unknown,
): ReadonlyArray<Entry> => {
  let former = 0
  const found = records.map((record, i) => {
    const index = after(base.index, i + 1)
    const sealed = unseal(entryKey(index), record)
    const [entry] = sealed === null ? [] : (readEntries(sealed.payload) ?? [])
    // An entry that follows another one was not written before it.
    if (sealed === null || entry === undefined || sealed.write < former || sealed.write > lastWrite) throw damaged(`entry ${index}`)
    former = sealed.write
    return entry
  })
  if (found.length !== lastIndex - base.index) throw damaged(`entry ${after(base.index, found.length + 1)}, which is missing`)
  return found
}

/** Reads and checks state and log, and changes nothing. A database without any holds the state `empty`. */
export const recover = (records: Records, name: string, empty: State): Observable<Found> =>
  forkJoin([records.get(['state', 'runs']), records.within(entries(0))]).pipe(
    map(([[state, runs], rows]) => {
      const isNew = state === undefined && rows.length === 0
      const found = isNew ? { write: 0, value: empty } : unsealJson('state', state, State)
      const damaged = damagedIn(name)
      if (found === null) {
        const refusal: unknown = unsealJson('state', state, Later) === null ? damaged('its state') : laterIn(name)
        throw refusal
      }
      const { value, write } = found
      const { incarnation, currentTerm, votedFor, base, commitIndex, snapshot } = value
      const log = logFrom(base, entriesIn(rows, value, write, damaged))
      const lastRuns = unsealJson('runs', runs, LastRuns)?.value ?? []
      return { recovered: { incarnation, currentTerm, votedFor, log, commitIndex, snapshot, lastRuns }, state: value, write }
    }),
  )
