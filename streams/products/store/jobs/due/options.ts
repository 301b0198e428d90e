import { fn, optional, span, text, whole } from '../../../../../src/options/checks.js'
import { checked } from '../../../../../src/options/given.js'
import { InvalidOption } from '../../../../../src/options/invalidOption.js'
import type { RootReducer } from '../../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../../src/values/state.js'
import type { Command } from '../../define/slice.js'
import { internals } from '../../../../../src/values/tableInternals.js'
import type { TableOf } from '../../../../../src/values/tableTypes.js'
import type { Holder, JobOptions, Work } from '../singleton.js'

/** The options of `due`: the table and the index with the timestamps, and the work for each row that is due. */
export interface DueOptions<S, Row, Indexes, Type extends string = string> extends JobOptions {
  /** Returns the table whose rows have the timestamps. */
  readonly rows: (state: S) => TableOf<Row, Indexes>
  /**
   * The name of an index of one field. That field holds milliseconds since 1970, an array of such times, 0 for now, or
   * null for never. A time above 0 and before 1973 ends as `Failed` without a run, because a time in seconds would be
   * due at once.
   */
  readonly at: { [Name in keyof Indexes & string]: [Extract<Indexes[Name], number>] extends [never] ? never : Name }[keyof Indexes & string]
  /**
   * Returns a command that clears or moves the time of the row, a promise of one, or a stream of commands. In a stream,
   * clear the time in the last command, because the row counts as done from then on.
   *
   * A returned command names no version, so no command migration converts it. To name one, await
   * `store.dispatch(command, { version })` in the work, and return nothing.
   */
  // eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- work may dispatch by itself
  readonly work: (run: DueRun<Row>) => Command<Type> | Work<Command<Type> | void>
  /**
   * The most runs at a time. Default 16. It is at most half of the store's `maxPending`, so that other commands pass.
   */
  readonly concurrency?: number
  /** The pause after a failure. It doubles from `min` to `max`. Default 1,000 to 60,000. */
  readonly retryMs?: { readonly min: number; readonly max: number }
  /**
   * How long a row is paused after its work has crashed or blocked several leaders. The pause doubles from `min` to
   * `max` with each further leader. Give the row another time to end its pause early. Default: a minute to a day.
   */
  readonly pauseMs?: { readonly min: number; readonly max: number }
  /**
   * Work that takes longer fails, and its signal is aborted. Work that ignores the signal may overlap with its retry.
   * Default 60,000.
   */
  readonly timeoutMs?: number
}

/** Identifies a timestamp in a row. */
export interface DueTime {
  /** The key of the row in its table. */
  readonly id: string
  /** The time that has come. */
  readonly at: number
  /** An idempotency key in ASCII, made of the job's name, `id` and `at`. So each repeat has the same one. */
  readonly key: string
}

/** One run for a row whose time has come. */
export interface DueRun<Row> extends DueTime, Holder {
  /** The row, as it is at the start of the run. */
  readonly row: Row
  /**
   * The number of this attempt, from 1. It rises with each failure. A new leader starts at 1 plus the number of runs
   * that the log has recorded as lost.
   */
  readonly attempt: number
}

/** The end of a run. All but `Done` are logged too. */
export type DueEvent = DueTime & DueEnding

/** How a run has ended. */
type DueEnding =
  /** The row no longer has this time. */
  | { readonly _tag: 'Done' }
  /**
   * The work or its command has failed, and is retried while the row has this time. If only the command has failed,
   * this leader retries only the command, so it does not send a mail twice.
   */
  | { readonly _tag: 'Failed'; readonly error: unknown; readonly attempt: number }
  /**
   * The work is done, but its command has left the time in the row. This leader does not run the row again, but the
   * next one does. Let the reducer clear or move the time.
   */
  | { readonly _tag: 'StillDue' }
  /** This replica has lost the job during the run. The next leader repeats it. */
  | { readonly _tag: 'CutOff' }
  /** `lostRuns` leaders were lost while they worked on this row. It runs again after `forMs`. */
  | { readonly _tag: 'Paused'; readonly lostRuns: number; readonly forMs: number }
  /** The row was made anew with the same time during the run. Its commands are dropped, and the new row runs. */
  | { readonly _tag: 'Remade' }

export type AnyDueOptions = DueOptions<State, unknown, Record<string, number>>

/** The options with their defaults, the `path` of the table, and the `field` of its time. Throws `InvalidOption`. */
export const resolvedDue = (options: AnyDueOptions, { initial, tables }: RootReducer, maxPending: number) => {
  const most = Math.ceil(maxPending / 2)
  const resolved: Required<Omit<AnyDueOptions, 'since'>> = checked(
    options,
    { concurrency: Math.min(16, most), retryMs: { min: 1_000, max: 60_000 }, pauseMs: { min: 60_000, max: 86_400_000 }, timeoutMs: 60_000 },
    {
      rows: fn,
      at: text,
      work: fn,
      concurrency: whole(1, most),
      retryMs: span(),
      pauseMs: span(),
      timeoutMs: whole(),
      since: optional(whole()),
    },
  )
  const rows: unknown = resolved.rows(initial)
  const [placed, twin] = tables.filter(({ table }) => table === rows)
  if (placed === undefined || twin !== undefined)
    throw new InvalidOption('rows', 'must return a whole table of the state, which has its own call of `table()`')
  const [field, second] = placed.table[internals].contents.indexes.find(({ name }) => name === resolved.at)?.fields ?? []
  if (field === undefined || second !== undefined)
    throw new InvalidOption('at', `must name an index of one field: add .index(${JSON.stringify(resolved.at)}) to the table`)
  return { ...resolved, path: placed.path, field }
}

export type ResolvedDue = ReturnType<typeof resolvedDue>
