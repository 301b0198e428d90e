import { firstValueFrom, Observable, tap } from 'rxjs'
import { InvalidOption } from '../../../../../src/options/invalidOption.js'
import type { QueryResult } from '../../../../../src/products/store/query/results.js'
import type { State } from '../../../../../src/values/state.js'
import { onlySignal, signalIn, type WaitOptions } from '../../../../base/abort.js'
import { ReadError } from '../../../../sinks/reading.js'
import type { Command } from '../../define/slice.js'
import { Dispatched, type DispatchError, type DispatchEnding } from '../../dispatch/dispatch.js'
import { firstLiveValue, validQueryKey } from '../../read/queryError.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { SimulatedUser } from '../application.js'
import type { Cluster } from '../cluster/cluster.js'
import type { ResolvedOptions } from '../options.js'
import { endOf, Process, randomFor } from '../../../../testing/runtime/process.js'
import { commandText, endText } from '../story.js'
import { isExpected, isNamed } from '../throws.js'
import { Browser } from './browser.js'
import type { UserCode } from './code.js'
import type { Web } from './web.js'

/** A person waits so long for a page that is loading. */
const loadingMs = 5_000

/** A person who visits the application again and again, and outlives pages and replicas. */
export class User {
  /** Null without `serve`. Then replicas dispatch for the user. */
  readonly browser: Browser | null
  /** The number of visits that have begun. */
  visits = 0
  /** The ways in which the commands of this user have ended. */
  readonly ends = new Set<DispatchEnding['_tag']>()
  /** The code of the present visit. */
  private code: UserCode
  private isVisiting = false
  /** The commands that have not ended. */
  private readonly pending = new Map<Dispatched, Command>()
  /** It aborts when the faults are over. */
  private readonly leaving = new AbortController()
  private readonly process: Process
  private readonly random: () => number

  constructor(
    readonly name: string,
    private readonly cluster: Cluster,
    web: Web | null,
  ) {
    this.process = new Process(name, cluster.run)
    this.random = randomFor(cluster.run.seed, `visits of ${name}`)
    this.code = cluster.userCodeOf(cluster.app.version)
    this.browser = web === null ? null : new Browser(name, cluster, web)
  }

  begin({ visits, pauseMs }: ResolvedOptions): void {
    const maxVisits = typeof visits === 'object' ? visits[this.name] : visits
    this.process.enter(() => this.process.follow(this.repeatVisits(maxVisits ?? Infinity, pauseMs)))
  }

  /** No further visit begins. */
  leave(): void {
    this.process.enter(() => this.leaving.abort())
  }

  /** Null if the last visit and all commands have ended. */
  whyBusy(): string | null {
    const [command] = this.pending.values()
    if (command !== undefined) return `${this.name} still waits for the end of ${commandText(command)}.`
    if (this.isVisiting) return `The visit of ${this.name} does not end. End its loop when \`signal\` aborts, or raise \`eventuallyMs\`.`
    return null
  }

  private async repeatVisits(maxVisits: number, pauseMs: number): Promise<void> {
    await this.browser?.logIn()
    while (this.visits < maxVisits) {
      await this.process.sleep(whole(this.random, { min: 1, max: pauseMs }))
      if (this.leaving.signal.aborted) return
      await this.visit()
    }
  }

  private async visit(): Promise<void> {
    const { name, cluster, browser } = this
    this.visits++
    this.isVisiting = true
    this.code = browser?.code ?? cluster.userCodeOf(cluster.checks.history.last.version)
    try {
      await endOf(this.code.users![name]!(this.argument))
    } catch (error) {
      const hasLeft = this.leaving.signal.aborted && isNamed(error, 'AbortError')
      if (!isExpected(error) && !hasLeft) throw error
    }
    this.isVisiting = false
  }

  /** The argument of a visit. */
  private get argument(): SimulatedUser<State, string> {
    const { name, random, process, cluster } = this
    return {
      name,
      random,
      signal: this.leaving.signal,
      dispatch: (command, options) => this.dispatch(command, options) as never,
      read: (select, options) => this.read(select, options),
      getState: () => this.getState(),
      query$: (query: string, args?: unknown) => this.query$(query, args),
      query: async (query: string, args?: unknown, options?: WaitOptions) => firstLiveValue(this.query$(query, args), signalIn(options)),
      request: (route) => cluster.request(process, route) as never,
      pick: (values) => oneOf(random, [...values]),
      sleep: (ms) => process.sleep(ms),
    }
  }

  private getState(): State {
    const { browser, cluster } = this
    if (browser !== null) return browser.getState(this.code)
    return cluster.anyReplica(this.random)?.store.getState() ?? cluster.checks.history.last.state
  }

  /** Throws `InvalidOption`, as a page does. */
  private query$(name: string, args: unknown): Observable<QueryResult<unknown>> {
    const { browser, process, cluster } = this
    const { queries = {} } = cluster.app.serve ?? {}
    if (browser === null || !Object.hasOwn(queries, name)) throw new InvalidOption('serve.queries', `must have the query ${name}`)
    const what = validQueryKey(name, args).slice(1)
    const tell = (verb: string) => (): void => cluster.run.story.tell(this.name, `${verb} ${what}`)
    const result$ = browser.query$(this.code, name, args).pipe(tap({ subscribe: tell('follows'), unsubscribe: tell('leaves') }))
    return new Observable((subscriber) => result$.subscribe((result) => process.enter(() => subscriber.next(result))))
  }

  private async read<T>(select?: (state: State) => T, options?: WaitOptions): Promise<T> {
    try {
      return await this.cluster.request(this.process, (store) => store.read(select, options))
    } catch (error) {
      const hasReplicaDied = isNamed(error, 'DispatchError')
      throw hasReplicaDied ? new ReadError({ _tag: 'Stopped' }) : error
    }
  }

  /** Throws `InvalidCommand`, as a store does. */
  private dispatch(command: Command, options: WaitOptions | undefined): Dispatched {
    const { name, process, cluster } = this
    const { story } = cluster.run
    const signal = signalIn(options, onlySignal, {
      advice: { idempotencyKey: 'give it at a replica, as in `request((store) => store.dispatch(command, options))`' },
    })
    this.code.rootReducer.validate(command)
    story.tell(name, `dispatches ${commandText(command)}`)
    const withdrawal = new AbortController()
    const dispatched = new Dispatched(() => withdrawal.abort())
    dispatched.abortWith(signal)
    const ended = (end: DispatchEnding): void => {
      if (end._tag !== 'Reduced') story.tell(name, `gets ${endText(end)} for ${commandText(command)}`)
      this.ends.add(end._tag)
      this.pending.delete(dispatched)
      dispatched.end(end)
    }
    this.pending.set(dispatched, command)
    this.send(command, withdrawal.signal).then(ended).catch(process.threw)
    return dispatched
  }

  private async send(command: Command, signal: AbortSignal): Promise<DispatchEnding> {
    const { browser, process } = this
    const end = await (browser?.dispatch(this.code, command, signal) ?? this.dispatchAtReplica(command, signal))
    await process.sleep(1)
    // A reload may have ended the command. The visit goes on when the new page shows a state.
    if (browser !== null) await process.until(() => !browser.isLoading, loadingMs, 10)
    return end
  }

  private async dispatchAtReplica(command: Command, signal: AbortSignal): Promise<DispatchEnding> {
    const options = { signal, user: this.name, version: this.code.version }
    try {
      return await this.cluster.request(this.process, (store) => firstValueFrom(store.dispatch(command, options).progress$))
    } catch (error) {
      if (isNamed(error, 'DispatchError')) return (error as DispatchError).reason
      // The previous release may not know the command.
      if (isNamed(error, 'InvalidCommand')) return { _tag: 'Refused', message: (error as Error).message }
      throw error
    }
  }
}
