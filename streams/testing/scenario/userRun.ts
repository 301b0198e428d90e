import { EMPTY, isObservable, map, Subject, Subscription, take, tap } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Server } from '../../../src/raft/state/server.js'
import { describeThrown } from '../../base/text/thrown.js'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { print } from '../marbleText.js'
import type { Happening, Seen } from './happening.js'
import type { MarbleCluster, MergedRows, RowValue } from './options.js'
import { withPatches } from '../patches.js'
import { errorIn } from './mistake.js'
import { play } from './play.js'
import { PromiseWatch } from './promiseWatch.js'
import { watchRealDate } from './realDate.js'
import { resultOfRun, type Runs, type Steps, withoutPauses } from './runs.js'
import { patchRxjsTime } from './rxjsTime.js'
import { noProcess, type Spawn } from './serverProcess.js'
import type { Setup } from './setup.js'
import { type ProgramFailure, type Reports, UserProgram } from './userProgram.js'
import { rowOf, useAwaited, type Wait } from './waits.js'

/** A run with the code of a test. */
export interface UserRun {
  readonly happenings: ReadonlyArray<Happening>
  /** In the order of their times. */
  readonly failures: ReadonlyArray<ProgramFailure>
  /** The rows that had a value. */
  readonly emitted: ReadonlySet<string>
  /** The rows that the rule reads. */
  readonly read: ReadonlySet<string>
  /** The inputs for which the rows have asked. */
  readonly taken: ReadonlySet<string>
  /** The promises for which the rows have waited. */
  readonly waits: ReadonlyArray<Wait>
  /** The waits of the rows that the rule reads. */
  readonly waitsUnderRule: ReadonlyArray<Wait>
  /** True if promises could resolve. */
  readonly isAwaited: boolean
}

/** Plays a scenario with the state machine, the rows and the rule of a test. */
export const playWith = (setup: Setup, options: MarbleCluster): Runs<UserRun> =>
  resultOfRun({
    atOnce: () => {
      const scheduler = new VirtualScheduler()
      const promises = new PromiseWatch(scheduler)
      const steps = stepsOf(setup, options, { scheduler, promises, spawn: () => noProcess, isAwaited: false })
      return withPatches([...watchRealDate(scheduler), ...patchRxjsTime(scheduler), ...promises.patch()], () => withoutPauses(steps))
    },
    awaited: (scheduler, promises, spawn) => stepsOf(setup, options, { scheduler, promises, spawn, isAwaited: true }),
  })

interface Runtime extends Pick<UserRun, 'isAwaited'> {
  readonly scheduler: VirtualScheduler
  readonly spawn: Spawn
  readonly promises: PromiseWatch
}

function* stepsOf(setup: Setup, options: MarbleCluster, { scheduler, promises, spawn, isAwaited }: Runtime): Steps<UserRun> {
  const failures: ProgramFailure[] = []
  const emitted = new Set<string>()
  const taken = new Set<string>()
  const merged = new Map(['role', ...Object.keys(options.rows ?? {})].map((row) => [row, new Subject<RowValue>()]))
  const ofRule = spawn('the rule') // Its timers must outlive the server whose value has started them.
  const reports: Reports = {
    next: (row, id, value) => {
      emitted.add(row)
      ofRule.enter(() => merged.get(row)!.next({ id, at: scheduler.now(), value }))
    },
    watch: (row, id, row$) => promises.watch(`${id} ${row}`, row$),
    takes: (input) => void taken.add(input),
    fail: (failure) => void failures.push({ ...failure, at: scheduler.now() }),
  }
  const read = new Set<string>()
  const rows = Object.fromEntries([...merged].map(([row, row$]) => [row, row$.pipe(tap({ subscribe: () => read.add(row) }))]))
  const lifetime = new Subscription()
  const programOf = (emit: (seen: Seen) => void): UserProgram => {
    const program = new UserProgram(options, emit, reports, setup.inputRows)
    lifetime.add(program)
    return program
  }
  try {
    const rule = watchRule(options, rows as MergedRows<Record<string, unknown>>, reports, promises)
    lifetime.add(rule)
    const happenings = yield* play(setup, { scheduler, programOf, spawn })
    for (const row$ of merged.values()) row$.complete()
    yield // A rule may judge the end of the run with a promise.
    if (!isAwaited && !rule.closed && promises.hasSeenPromise)
      throw new InvalidOption('never', `has not completed, and may wait for a promise. ${useAwaited}`)
    if ([...promises.open].some(({ stream }) => stream === 'never'))
      throw new InvalidOption('never', 'still waits for a promise at the end of the run: let it judge without a delay')
    const waits = [...promises.waits].filter(({ stream }) => stream !== 'never')
    return { happenings, failures, emitted, read, taken, waits, waitsUnderRule: waits.filter((wait) => read.has(rowOf(wait))), isAwaited }
  } finally {
    lifetime.unsubscribe()
  }
}

const watchRule = (
  { never = () => EMPTY }: MarbleCluster,
  rows: MergedRows<Record<string, unknown>>,
  { fail }: Reports,
  promises: PromiseWatch,
): Subscription => {
  const violation$ = never(rows)
  if (!isObservable(violation$)) throw new InvalidOption('never', 'must return an Observable that emits when the rule is broken')
  const broken = { _tag: 'RuleBroken', subject: 'The rule' } as const
  return promises
    .watch('never', violation$)
    .pipe(take(1), map(print))
    .subscribe({
      next: (message) => fail({ ...broken, message }),
      error: (cause: unknown) => fail({ ...broken, message: describeThrown(cause), cause }),
    })
}

const verbs = { RuleBroken: 'is broken', RowFailed: 'fails', ServerStopped: 'stops' } as const

/** Two lines: what went wrong when, and the value or the exception. */
export const printFailure = ({ _tag, at, subject, message }: ProgramFailure): string =>
  `${subject} ${verbs[_tag]} at ${at} ms:\n  ${message}`

/** True if a state machine got a command. */
export const gotCommand = (happenings: ReadonlyArray<Happening>): boolean =>
  happenings.some((h) => h._tag === 'Emitted' && h.row === 'apply' && h.marble !== 'S')

/** True if a state machine answered a command. */
export const answeredCommand = (happenings: ReadonlyArray<Happening>): boolean =>
  happenings.some((h) => h._tag === 'Stepped' && hasAppliedCommand(h.step.after))

const hasAppliedCommand = ({ log, lastApplied }: Server): boolean =>
  [...log].slice(0, Math.max(0, lastApplied - log.base.index)).some(({ kind }) => kind === 'command')

export const noAnswer = 'The state machine has answered no command. If it is async, it needs marblesAsync or searchMarblesAsync.'

/** Throws for an input that no code has asked for. It may be the misspelt name of another row. */
export const checkInputs = ({ inputRows }: Setup, taken: ReadonlySet<string> = new Set()): void => {
  const unread = inputRows.find((row) => !taken.has(row))
  if (unread !== undefined)
    throw errorIn({ name: unread }, `there is no row ${unread}, and no function of the option \`rows\` calls hot('${unread}')`)
}
