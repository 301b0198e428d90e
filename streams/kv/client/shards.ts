import { AsyncSubject, defer, forkJoin, map, merge, mergeMap, type Observable, of, switchMap, throwError } from 'rxjs'
import type { KvCommand, Range } from '../../../src/kv/command.js'
import { nextRevision, type Revision, revision } from '../../../src/kv/ids.js'
import { type Key, type KeyRange, withPrefix } from '../../../src/kv/key.js'
import { type Part, rootGroup } from '../../../src/kv/part.js'
import { isWithin, rangesOf } from '../../../src/kv/shard.js'
import type { Signal } from '../../base/abort.js'
import { WatchError } from '../watchError.js'
import { transportTo, type WatchMessage } from '../transport.js'
import { mergedRange } from './mergedRange.js'
import { Operations } from './operations.js'
import type { ClientOptions, ClientTuning } from './options.js'
import { answerIn, expecting } from './asking.js'
import { type Outcome, refused } from './outcome.js'
import { ShardLeases } from './shardLeases.js'
import { present, resuming } from './watch.js'

/**
 * The groups of a sharded store, as a client finds them. It begins at the root, and each refusal `WrongShard` gives it
 * another part. What it has learned stays true: keys are given to another group once, and for ever. A store without
 * shards has the root alone.
 */
export class Shards {
  /** The server that is taken for the leader of group 0. */
  readonly target$: Observable<string>
  private readonly groups = new Map<number, Operations>()
  private parts: ReadonlyArray<Part> = []
  private readonly leases = new ShardLeases({
    groupOf: (command) => this.groupOf(command),
    ask: (...asked) => this.ask(...asked),
  })

  /** `others` know the histories of the groups already. */
  constructor(
    private readonly options: ClientOptions & ClientTuning,
    private readonly others: Shards | null = null,
  ) {
    this.target$ = this.at(rootGroup).target$
  }

  get retries(): number {
    return [...this.groups.values()].reduce((sum, { retries }) => sum + retries, 0)
  }

  /** Executes a command, at once and only once. Replays the outcome. */
  execute(command: KvCommand, timeoutMs: number, signal?: Signal): Observable<Outcome> {
    const more =
      command._tag === 'Range'
        ? (outcome: Outcome) => this.withParts(command, outcome, timeoutMs, signal)
        : this.leases.after(command, timeoutMs, signal)
    const outcome$ = this.ask(this.groupOf(command), command, timeoutMs, signal)
    if (more === null) return outcome$
    const whole$ = new AsyncSubject<Outcome>()
    outcome$.pipe(mergeMap(more)).subscribe(whole$)
    return whole$
  }

  /** The changes of the keys with a prefix in all groups that have some, each in order. Null: from now on. */
  watch(prefix: Key, first: Revision | null, cutOffMs: number | null): Observable<WatchMessage> {
    if (first !== null) return this.follow(prefix, first, cutOffMs, false)
    const query: Range = { _tag: 'Range', range: withPrefix(prefix), limit: 0, revision: null, keysOnly: true, count: false }
    const look = (): Observable<Outcome> => this.at(this.groupOf(query)).execute(query, cutOffMs ?? this.options.timeoutMs)
    return present(defer(look).pipe(map(answerIn), map(expecting('Ranged'))), cutOffMs ?? undefined).pipe(
      switchMap(({ revision: at, parts = [] }) => {
        this.learn(parts)
        const here$ = this.follow(prefix, nextRevision(at), cutOffMs, true)
        return merge(here$, ...parts.map((part) => this.watch(longer(prefix, part.prefix), null, cutOffMs)))
      }),
    )
  }

  close(): void {
    for (const operations of this.groups.values()) operations.close()
  }

  /**
   * Watches one group, and from the beginning each part that it gives away meanwhile. `knowsParts`: those that were
   * given away before are watched already.
   */
  private follow(prefix: Key, first: Revision, cutOffMs: number | null, knowsParts: boolean): Observable<WatchMessage> {
    const range = withPrefix(prefix)
    const group = this.groupOf({ _tag: 'Range', range })
    const known = new Set(this.parts.map((part) => part.group))
    return resuming({ ...this.optionsOf(group), cutOffMs }, prefix, first).pipe(
      mergeMap((message) => {
        const news = (message.parts ?? []).filter((part) => !known.has(part.group))
        for (const part of news) known.add(part.group)
        this.learn(news)
        const all = news.find((part) => isWithin(range, withPrefix(part.prefix)))
        if (all !== undefined) return this.follow(prefix, first, cutOffMs, false)
        if (news.length > 0 && !knowsParts) return throwError(() => new WatchError({ _tag: 'CrossShard', keys: [prefix, news[0]!.prefix] }))
        const parts$ = news.map((part) => this.follow(longer(prefix, part.prefix), revision(1), cutOffMs, true))
        return message.events.length === 0 ? merge(...parts$) : merge(of(message), ...parts$)
      }),
    )
  }

  /** A range that other groups have parts of: asks them too. */
  private withParts(query: Range, outcome: Outcome, timeoutMs: number, signal?: Signal): Observable<Outcome> {
    if (outcome._tag !== 'Done' || outcome.answer._tag !== 'Ranged' || outcome.answer.parts === undefined) return of(outcome)
    const { parts } = outcome.answer
    this.learn(parts)
    if (query.revision !== null) return of(refused({ _tag: 'CrossShard', keys: [query.range.start, parts[0]!.prefix] }))
    const first = outcome.answer
    const others = parts.map((part) => this.execute({ ...query, range: common(query.range, withPrefix(part.prefix)) }, timeoutMs, signal))
    return forkJoin(others).pipe(
      map((outcomes): Outcome => {
        const failure = outcomes.find(({ _tag }) => _tag !== 'Done')
        return failure ?? { _tag: 'Done', answer: mergedRange(query, [first, ...outcomes.map(answerIn).map(expecting('Ranged'))]) }
      }),
    )
  }

  private ask(group: number, command: KvCommand, timeoutMs: number, signal?: Signal): Observable<Outcome> {
    const operations = this.at(group)
    operations.history ??= this.others?.at(group).history ?? null
    return operations.execute(command, timeoutMs, signal)
  }

  /** The group that has all keys of a command, as far as it is known. */
  private groupOf(command: KvCommand | Pick<Range, '_tag' | 'range'>): number {
    if (this.parts.length === 0) return rootGroup
    const [range] = rangesOf(command)
    const part = range && this.parts.find(({ prefix }) => isWithin(range, withPrefix(prefix)))
    return part?.group ?? rootGroup
  }

  private learn(parts: ReadonlyArray<Part>): void {
    const news = parts.filter(({ group }) => group !== rootGroup && !this.parts.some((known) => known.group === group))
    // The longest prefix comes first.
    if (news.length > 0) this.parts = [...this.parts, ...news].sort((a, b) => b.prefix.length - a.prefix.length)
  }

  private at(group: number): Operations {
    let operations = this.groups.get(group)
    if (operations === undefined) {
      operations = new Operations(this.optionsOf(group), (part) => {
        this.learn([part])
        return this.at(part.group)
      })
      this.groups.set(group, operations)
    }
    return operations
  }

  private optionsOf(group: number): ClientOptions & ClientTuning {
    return group === rootGroup ? this.options : { ...this.options, transport: transportTo(group, this.options.transport) }
  }
}

const longer = (a: Key, b: Key): Key => (a.length > b.length ? a : b)

const common = (a: KeyRange, b: KeyRange): KeyRange => ({
  start: a.start > b.start ? a.start : b.start,
  end: a.end === null || (b.end !== null && b.end < a.end) ? b.end : a.end,
})
