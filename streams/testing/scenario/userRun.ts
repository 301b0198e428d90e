import { EMPTY, isObservable, map, Subject, Subscription, take } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Server } from '../../../src/raft/state/server.js'
import { describeThrown } from '../../base/text/thrown.js'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { print } from '../marbleText.js'
import type { Happening, Seen } from './happening.js'
import type { MarbleCluster, MergedRows, RowValue } from './options.js'
import { play } from './play.js'
import { withRxjsTime } from './rxjsTime.js'
import type { Setup } from './setup.js'
import { type Failure, type Reports, UserProgram } from './userProgram.js'

/** A run with the code of a test. */
export interface UserRun {
  readonly happenings: ReadonlyArray<Happening>
  /** In the order of their times. */
  readonly failures: ReadonlyArray<Failure>
  /** The rows that had a value. */
  readonly emitted: ReadonlySet<string>
}

/** Plays a scenario with the state machine, the rows and the rule of a test. */
export const playWith = (setup: Setup, options: MarbleCluster): UserRun => {
  const scheduler = new VirtualScheduler()
  const failures: Failure[] = []
  const emitted = new Set<string>()
  const merged = new Map(['role', ...Object.keys(options.rows ?? {})].map((row) => [row, new Subject<RowValue>()]))
  const reports: Reports = {
    next: (row, id, value) => {
      emitted.add(row)
      merged.get(row)!.next({ id, at: scheduler.now(), value })
    },
    fail: (failure) => void failures.push({ ...failure, at: scheduler.now() }),
  }
  return withRxjsTime(scheduler, (hasAwaited) => {
    const lifetime = new Subscription()
    const programOf = (emit: (seen: Seen) => void): UserProgram => {
      const program = new UserProgram(options, emit, reports)
      lifetime.add(program)
      return program
    }
    try {
      const rule = watchRule(options, merged, reports)
      lifetime.add(rule)
      const happenings = play(setup, { scheduler, programOf })
      for (const row$ of merged.values()) row$.complete()
      if (!rule.closed && hasAwaited())
        throw new InvalidOption('never', 'has not completed, and may wait for a promise: that does not resolve in virtual time')
      return { happenings, failures, emitted }
    } finally {
      lifetime.unsubscribe()
    }
  })
}

const watchRule = (
  { never = () => EMPTY }: MarbleCluster,
  merged: ReadonlyMap<string, Subject<RowValue>>,
  { fail }: Reports,
): Subscription => {
  const violation$ = never(Object.fromEntries(merged) as unknown as MergedRows<Record<string, unknown>>)
  if (!isObservable(violation$)) throw new InvalidOption('never', 'must return an Observable that emits when the rule is broken')
  const broken = { _tag: 'RuleBroken', subject: 'The rule' } as const
  return violation$.pipe(take(1), map(print)).subscribe({
    next: (message) => fail({ ...broken, message }),
    error: (cause: unknown) => fail({ ...broken, message: describeThrown(cause), cause }),
  })
}

const verbs = { RuleBroken: 'is broken', RowFailed: 'fails', ServerStopped: 'stops' } as const

/** Two lines: what went wrong when, and the value or the exception. */
export const printFailure = ({ _tag, at, subject, message }: Failure): string => `${subject} ${verbs[_tag]} at ${at} ms:\n  ${message}`

/** True if a state machine got a command. */
export const gotCommand = (happenings: ReadonlyArray<Happening>): boolean =>
  happenings.some((h) => h._tag === 'Emitted' && h.row === 'apply' && h.marble !== 'S')

/** True if a state machine answered a command. */
export const answeredCommand = (happenings: ReadonlyArray<Happening>): boolean =>
  happenings.some((h) => h._tag === 'Stepped' && hasAppliedCommand(h.step.after))

const hasAppliedCommand = ({ log, lastApplied }: Server): boolean =>
  [...log].slice(0, Math.max(0, lastApplied - log.base.index)).some(({ kind }) => kind === 'command')

export const noAnswer = 'The state machine has answered no command. It must not be async: a promise does not resolve in virtual time.'
