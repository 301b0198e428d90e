import { either } from 'fp-ts'
import { defer, EMPTY, expand, lastValueFrom, map, mergeMap, type MonoTypeOperatorFunction, Observable, of, throwError } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import { key as asKey, type KeyRange, withPrefix } from '../../../../src/products/service/key.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { type Signal, signalIn, type WaitOptions, whenAborted } from '../../../base/abort.js'
import { oneOf, optional, record, whole } from '../../../../src/options/checks.js'
import { type Names } from '../../../../src/options/names.js'
import { rangeCommand, type RangeOptions } from '../rangeOptions.js'
import * as commands from './commands.js'
import type { Consistency, Core } from './core.js'
import { abortedWith, ClientError, type Outcome } from './outcome.js'

/** The options of one call. */
export interface CallOptions extends WaitOptions {
  /** Default: the client's. */
  readonly timeoutMs?: number
}

/**
 * The options of a read.
 *
 * @example
 * await client.get('greeting', { consistency: 'stale' }) // also if no server leads
 */
export interface KvReadOptions extends CallOptions {
  /**
   * How new the answer must be. Default `linearizable`: it has every write that was acknowledged before. `stale`: any
   * server answers with what it has, which may be old.
   */
  readonly consistency?: Consistency
}

export const callNames = ['timeoutMs', 'signal'] as const
export const readNames = ['timeoutMs', 'signal', 'consistency'] as const

/** Checks the names and the signal in the options of a call. Throws `InvalidOption`. */
export const checkCall = <O extends CallOptions, Name extends string>(options: O, names: Names<O, Name>): void => {
  record('options', options) // `put(key, value, lease)` must not write a key that stays for ever.
  signalIn<O, Name>(options, names)
}

export type KvAnswerOf<Tag extends KvAnswer['_tag']> = Extract<KvAnswer, { readonly _tag: Tag }>

/** A command, and what its answer means to users. */
export interface Question<A, C extends KvCommand = KvCommand> {
  /** @internal Left if it cannot be sent. */
  readonly command: commands.Command<C>
  /** Converts the store's answer into the result that the caller gets. */
  readonly answerOf: (answer: KvAnswer) => A
}

/** How long a call may take. Checks the other options that all calls have too. Throws `InvalidOption`. */
export const timeoutOf = (options: CallOptions, defaultMs: number): number => {
  const { timeoutMs } = options
  if (timeoutMs === undefined) return defaultMs
  whole()('timeoutMs', timeoutMs)
  return timeoutMs
}

const consistencyOf = ({ consistency }: KvReadOptions): Consistency | undefined => {
  optional(oneOf('linearizable', 'stale'))('consistency', consistency)
  return consistency
}

/** Asks the store and expects an answer of one kind. Everything else becomes a `ClientError`. */
export const asking = ({ execute }: Core, defaultMs: number) => {
  const begin = (command: commands.Command, timeoutMs: number, consistency?: Consistency, signal?: Signal): Observable<Outcome> =>
    either.isLeft(command) ? of(command.left) : execute(command.right, timeoutMs, consistency, signal)
  const beginWith = (command: commands.Command, given: KvReadOptions): Observable<Outcome> =>
    begin(command, timeoutOf(given, defaultMs), consistencyOf(given), given.signal)

  const page = (range: KeyRange, query: RangeOptions & KvReadOptions = {}): Observable<KvAnswerOf<'Ranged'>> =>
    beginWith(either.right(rangeCommand(range, query)), query).pipe(map(answerIn), map(expecting('Ranged')))

  return {
    begin,
    beginWith,
    /** Rejects with `InvalidOption` if an option cannot work. */
    ask: <A, O extends KvReadOptions, Name extends string>(
      { command, answerOf }: Question<A>,
      given: O,
      names: Names<O, Name>,
    ): Promise<A> =>
      lastValueFrom(
        defer(() => {
          checkCall<O, Name>(given, names)
          return beginWith(command, given)
        }).pipe(map(answerIn), map(answerOf)),
      ),
    page,
    /** All pages from the first one on. They show one group at the revision of the first. */
    pages: (range: KeyRange, given: CallOptions): Observable<KvAnswerOf<'Ranged'>> =>
      allPages((part, revision) => page(part, { ...given, ...(revision !== null && { revision }) }), range),
  }
}

export type Asking = ReturnType<typeof asking>

/** The revision at which to read the pages after this first one. Null: the present, since several shards have none. */
export const revisionOfPages = ({ revision, parts }: KvAnswerOf<'Ranged'>): Revision | null => (parts === undefined ? revision : null)

/** All pages of a range. `page` reads the first at the present revision (null), and the others at that of the first. */
export const allPages = (
  page: (range: KeyRange, revision: Revision | null) => Observable<KvAnswerOf<'Ranged'>>,
  range: KeyRange,
): Observable<KvAnswerOf<'Ranged'>> =>
  page(range, null).pipe(
    mergeMap((first) => {
      const after = ({ kvs }: KvAnswerOf<'Ranged'>): KeyRange => ({ ...range, start: asKey(`${kvs.at(-1)!.key}\0`) })
      return of(first).pipe(expand((last) => (last.more ? page(after(last), revisionOfPages(first)) : EMPTY)))
    }),
  )

/** The keys with a prefix. Fails with a `ClientError` if the prefix is not valid text. */
export const inRange = <T>(prefix: string, use: (range: KeyRange) => Observable<T>): Observable<T> => {
  const key = commands.keyIn(prefix)
  return either.isLeft(key) ? throwError(() => new ClientError(key.left)) : use(withPrefix(key.right))
}

/** Fails with a `ClientError` when the signal is aborted. It does not subscribe if that has happened already. */
export const failingOnAbort =
  <T>(signal: Signal | undefined, mayBeApplied = (): boolean => false): MonoTypeOperatorFunction<T> =>
  (source$) =>
    new Observable((subscriber) => {
      subscriber.add(whenAborted(signal).subscribe((cause) => subscriber.error(new ClientError(abortedWith(cause, mayBeApplied())))))
      return subscriber.closed ? undefined : source$.subscribe(subscriber)
    })

/** The answer. Throws a `ClientError` for any other outcome. */
export const answerIn = (outcome: Outcome): KvAnswer => {
  if (outcome._tag !== 'Done') throw new ClientError(outcome)
  return outcome.answer
}

/** Takes answers of these kinds. The servers give no other, unless they run another version. */
export const expecting =
  <Tag extends KvAnswer['_tag']>(...tags: ReadonlyArray<Tag>) =>
  (answer: KvAnswer): KvAnswerOf<Tag> => {
    if (isOneOf(answer, tags)) return answer
    throw new Error(`A ${tags.join(' or ')} was asked for and a ${answer._tag} came: do all servers run the same version?`)
  }

const isOneOf = <Tag extends KvAnswer['_tag']>(answer: KvAnswer, tags: ReadonlyArray<Tag>): answer is KvAnswerOf<Tag> =>
  (tags as ReadonlyArray<string>).includes(answer._tag)
