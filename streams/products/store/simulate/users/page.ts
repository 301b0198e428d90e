import { Observable, Subscription } from 'rxjs'
import type { QueryResult } from '../../../../../src/products/store/query/results.js'
import type { State } from '../../../../../src/values/state.js'
import type { Command } from '../../define/slice.js'
import type { DispatchEnding } from '../../dispatch/dispatch.js'
import { connectStore } from '../../page/connectStore.js'
import { offlineStorage } from '../../page/offline/offlineStorage.js'
import type { OfflineStorage } from '../../page/offline/types.js'
import type { PageStatus } from '../../page/status.js'
import { some } from '../../../../testing/simulate/random.js'
import type { History } from '../checks/history.js'
import { Views } from '../checks/views.js'
import type { Cluster } from '../cluster/cluster.js'
import { commandText } from '../story.js'
import type { PageParts } from './pageParts.js'
import { PageQueries, type QueryingStore } from './pageQueries.js'

/** One load of a page, with the checks of its states and its commands. Make it as code of its process. */
export class Page {
  readonly store: QueryingStore
  /** Undefined without `serve.queries`. */
  readonly queries: PageQueries | undefined
  readonly views: Views
  /** The commands that have not ended. */
  readonly pending = new Set<{ readonly command: Command }>()
  /** The index of its last acknowledged command in each history. */
  private readonly written = new Map<History, number>()
  /** The next calls of its function `token` are answered by these. */
  readonly wrongTokens: Array<() => string | null> = []
  private readonly offline: OfflineStorage | undefined

  constructor(
    private readonly parts: PageParts,
    private readonly cluster: Cluster,
  ) {
    const { name, user, code, process, webSocket } = parts
    const token = (): string | null => (this.wrongTokens.shift() ?? parts.token)()
    const { app, run, servers, checks } = cluster
    const { scheduler, random } = process
    const url = some(random, servers, servers.length).map(({ id }) => `ws://${id}`)
    const offline = app.serve!.offline === true ? offlineStorage({ name: 'simulated', user: user?.id ?? null }) : undefined
    this.offline = offline
    this.views = new Views(name, user, code, app, checks, run.story)
    this.queries = app.serve!.queries && new PageQueries(parts, cluster, app.serve!.queries)
    const queries = this.queries?.option
    const store = connectStore({ url, slices: code.slices, version: code.version, token, webSocket, offline, queries, scheduler, random })
    this.store = this.queries?.watched(store) ?? store
    this.store.state$.subscribe((state) => {
      if (this.status.phase !== 'Loading') this.views.check(this.view, state, this.written)
    })
    this.store.handedBack$.subscribe((command) => this.checkIndeterminate(command))
    this.store.status$.subscribe((status) => this.checkUser(status))
    process.follow(code.page?.(this.store, name))
  }

  get status(): PageStatus {
    return this.store.status.getState()
  }

  /** The state without the rows of queries. */
  get view(): State {
    return this.queries?.view ?? this.store.getState()
  }

  /** The page ends without a last message. */
  close(): void {
    this.parts.process.end()
  }

  /** None of its code runs for this time. Then the browser tells it that it is visible again. */
  sleep(ms: number): void {
    const { process } = this.parts
    process.gate.stopUntil(process.run.time.now + ms)
    this.notify('visibilitychange')
  }

  notify(type: 'online' | 'visibilitychange'): void {
    this.parts.process.after(0, () => this.parts.window.dispatchEvent(new Event(type)))
  }

  renewToken(): void {
    this.parts.process.enter(() => void this.store.renewToken())
  }

  logOut(): void {
    this.parts.data.hasFailed = true
    this.parts.process.enter(() => this.parts.process.follow(this.offline!.erase()))
  }

  /** Follows a query as code of the page, until that ends. */
  query$(name: string, args: unknown): Observable<QueryResult<unknown>> {
    const { process } = this.parts
    return new Observable((subscriber) =>
      process.enter(() => this.store.query$(name, args).pipe(process.whileAlive()).subscribe(subscriber)),
    )
  }

  /** Resolves as `Indeterminate` if the page closes first. */
  dispatch(command: Command, signal: AbortSignal): Promise<DispatchEnding> {
    const { process, user, code } = this.parts
    const checkEnd = this.cluster.checks.commands.dispatched(command, { user: user?.id, version: code.version })
    const call = { command }
    this.pending.add(call)
    return new Promise((resolve) => {
      const waiting = new Subscription(() => {
        this.pending.delete(call)
        resolve({ _tag: 'Indeterminate' })
      })
      const ended = (end: DispatchEnding): void => {
        const history = checkEnd(end)
        if (history !== null && 'index' in end) this.checkShown(history, end.index)
        if (end._tag === 'Indeterminate' && !signal.aborted) this.checkIndeterminate(command)
        resolve(end)
        waiting.unsubscribe()
      }
      process.lifetime.add(waiting)
      process.enter(() => this.store.dispatch(command, { signal }).progress$.pipe(process.whileAlive()).subscribe(ended))
    })
  }

  /** A page of the active version shows its command when that is acknowledged. */
  private checkShown(history: History, index: number): void {
    if (this.status.fit !== 'Current') return
    this.written.set(history, Math.max(index, this.written.get(history) ?? 0))
    this.views.check(this.view, this.store.getState(), this.written)
  }

  private checkUser({ phase, user }: PageStatus): void {
    const { name, user: expected } = this.parts
    if (phase === 'Loading' || user === (expected?.id ?? null)) return
    this.cluster.run.story.fail('pages show their view', `The page of ${name} has become that of ${user ?? 'a visitor'}.`)
  }

  /** A page knows the end of each command, unless it has lost its database, or a new history has begun. */
  private checkIndeterminate(command: Command): void {
    const { checks, run } = this.cluster
    const { data, name } = this.parts
    const hasNewHistory = checks.histories.length > 1
    if (data.hasFailed || hasNewHistory) return
    run.story.fail('each command once', `${commandText(command, name)} is indeterminate without a cause.`)
  }
}
