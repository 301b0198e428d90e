import type { OperatorFunction } from 'rxjs'
import { checkNames } from '../../../src/options/names.js'
import { known } from '../../../src/options/given.js'
import { allChecks } from './all.js'
import { SameAnswers, sameValue } from './answers.js'
import type { Violation } from './checker.js'
import { ClientView } from './clientView.js'
import { observing, type Seen, type SeenCheckOf } from './seen.js'
import { type Recovery, recovers } from './recovers.js'
import { WatchInOrder } from './watchInOrder.js'

/**
 * I6: a server stops only if it is asked to, or if its disk or its network fails.
 *
 * @example
 * merge(...servers.map((server) => seenOf<number, number>(server)))
 *   .pipe(observing([noneStops]))
 *   .subscribe(({ message }) => alarm(message)) // 'n1: StateMachineFailed: …'
 */
export const noneStops: SeenCheckOf = () => ({
  name: 'no server stops by itself',
  see: (seen) => {
    if (seen._tag !== 'Stopped') return null
    const { id, reason } = seen
    switch (reason._tag) {
      case 'InvariantViolation':
      case 'StateMachineFailed':
      case 'Failed':
        return `${id}: ${reason._tag}: ${reason.message}`
      default:
        return null
    }
  },
})

/**
 * I11, as a check for `observing`: see `SameAnswers`. `same` compares two answers, by default by their contents.
 *
 * @example
 * const answered = (id: string, result: number): Seen<number> => ({ _tag: 'Answered', id: nodeId(id), index: 3, result })
 * of(answered('n1', 7), answered('n2', 8)).pipe(observing([sameAnswers<number>()]))
 * // the state machine of n2 answers 8 at 3; that of n1 answered 7
 */
export const sameAnswers = <R>(same: (a: R, b: R) => boolean = sameValue): SeenCheckOf<R> => {
  return () => {
    const answers = new SameAnswers(same)
    return { name: answers.name, see: (seen) => (seen._tag === 'Answered' ? answers.see(seen) : null) }
  }
}

/**
 * The options of `toldTheTruth`.
 *
 * @example
 * // A retry at 7 is answered by the entry at 5, which took effect.
 * const firsts = new Map([[7, 5]])
 * const options = <R>(same: (a: R, b: R) => boolean): ToldTheTruthOptions<R> => ({
 *   same,
 *   effectiveIndex: (index) => firsts.get(index) ?? index,
 * })
 */
export interface ToldTheTruthOptions<R> {
  /** True if two answers are equal. Default: by their values. */
  readonly same?: (a: R, b: R) => boolean
  /**
   * For retries, which stand in the log more than once: the first index, at which the command took effect. Default: the
   * same index.
   */
  readonly effectiveIndex?: (index: number) => number
}

/**
 * I14 and I15, checked against the log: see `ClientView`. It needs the steps, the answers of the state machines and the
 * answers to clients.
 *
 * @example
 * merge(outside$, ...servers.map((server) => seenOf<number, number>(server)))
 *   .pipe(observing([toldTheTruth<number>()]))
 *   .subscribe(({ message }) => alarm(message))
 */
export const toldTheTruth = <R>(options: ToldTheTruthOptions<R> = {}): SeenCheckOf<R> => {
  checkNames(options, ['same', 'effectiveIndex'])
  const { same = sameValue, effectiveIndex } = options
  return ({ committed }) => {
    const answers = new SameAnswers(same)
    const view = new ClientView(answers, committed, answers.same)
    return {
      name: view.name,
      see: (seen) => {
        // `sameAnswers` reports a difference.
        if (seen._tag === 'Answered') answers.see(seen)
        return seen._tag === 'Acknowledged' ? view.see(seen, effectiveIndex?.(seen.index)) : null
      },
    }
  }
}

/**
 * I16: each watcher gets every command in order, without a gap and none twice. `WatchedFrom` says that a watcher begins
 * late.
 *
 * @example
 * const watched: Seen = { _tag: 'Watched', watcher: 'a', index: 2 }
 * of(watched, watched).pipe(observing([watchesInOrder])) // a: it gets 2 after 2
 */
export const watchesInOrder: SeenCheckOf = (record) => {
  const watchers = new Map<string, WatchInOrder>()
  const watcherOf = (name: string): WatchInOrder => {
    const known = watchers.get(name) ?? new WatchInOrder(record)
    watchers.set(name, known)
    return known
  }
  return {
    name: watcherOf('').name,
    see: (seen) => {
      if (seen._tag === 'WatchedFrom') watcherOf(seen.watcher).skip(seen.index)
      if (seen._tag !== 'Watched') return null
      const wrong = watcherOf(seen.watcher).see(seen.index)
      return wrong === null ? null : `${seen.watcher}: ${wrong}`
    },
  }
}

/** The options of `observed`. */
export interface ObservedOptions<R> extends ToldTheTruthOptions<R> {
  /** The time limits for the recovery after `Healed`. Default: the limits of `recovers()`. */
  readonly recovery?: Recovery
}

/**
 * All checks of a running cluster: those of its steps (`checked`) and those of all other observations. It checks only
 * what it gets: without `Acknowledged` it does not check clients, and without `Healed` it does not check recovery.
 *
 *   seen        --a--b--c--d--
 *   violations  --------v-----    c broke something
 *
 * @example
 * merge(outside$, ...servers.map((server) => seenOf<number, number>(server)))
 *   .pipe(observed())
 *   .subscribe(({ name, message }) => alarm(`${name}: ${message}`))
 */
export const observed = <R>(given: ObservedOptions<R> = {}): OperatorFunction<Seen<R>, Violation> => {
  const { recovery, ...options } = known(given, ['recovery', 'same', 'effectiveIndex'])
  return observing<R>([noneStops, sameAnswers(options.same), toldTheTruth(options), watchesInOrder, recovers(recovery)], allChecks)
}
