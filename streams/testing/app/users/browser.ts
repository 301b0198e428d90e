import { Subscription } from 'rxjs'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { DispatchEvent } from '../../../store/dispatch/dispatch.js'
import { type ConnectedStore, connectStore } from '../../../store/page/connectStore.js'
import { offlineStorage } from '../../../store/page/offline/offlineStorage.js'
import type { PageStatus } from '../../../store/page/status.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import type { Command } from '../../../store/define/slice.js'
import { some } from '../../simulate/random.js'
import type { History } from '../checks/history.js'
import { Views } from '../checks/views.js'
import type { Cluster } from '../cluster/cluster.js'
import { Process } from '../runtime/process.js'
import { commandText } from '../story.js'
import type { UserCode } from './code.js'
import { Link } from './link.js'
import { SiteData } from './siteData.js'
import type { Web } from './web.js'

interface Page {
  readonly process: Process
  readonly store: ConnectedStore<State>
  readonly views: Views
  /** The index of its last acknowledged command in each history. */
  readonly written: Map<History, number>
}

/** The browser of a user. It has one page from the login on. */
export class Browser {
  readonly link = new Link()
  readonly data = new SiteData()
  /** The code of its page. */
  code: UserCode
  /** The last page of each code. A visit may outlast its page. */
  private readonly stores = new Map<UserCode, ConnectedStore<State>>()
  private page: Page | null = null
  private loads = 0
  private loadedAt = 0
  /** The commands that have not ended, by their waits. */
  private readonly commands = new Map<Subscription, Command>()

  constructor(
    readonly name: string,
    private readonly cluster: Cluster,
    private readonly web: Web,
  ) {
    this.code = cluster.userCodeOf(cluster.app.previous?.version)
  }

  get pending(): number {
    return this.page?.store.status.getState().pending ?? 0
  }

  get phase(): PageStatus['phase'] {
    return this.page?.store.status.getState().phase ?? 'Loading'
  }

  async logIn(): Promise<void> {
    const { app } = this.cluster
    const { authenticate = () => true } = app.serve!
    const verdict = (await authenticate(this.token())) ?? false
    if (verdict === false) throw new InvalidOption('serve.tokenOf', `must give ${this.name} a token that \`authenticate\` accepts`)
    const user = verdict === true ? null : typeof verdict === 'string' ? { id: verdict } : verdict
    this.load(user)
  }

  /** The page ends without a last word. */
  close(): void {
    this.page?.process.end()
  }

  reload(): void {
    this.close()
    if (this.page !== null) this.load(this.page.views.user)
  }

  getState(code = this.code): State {
    return this.stores.get(code)!.getState()
  }

  dispatch(command: Command, signal: AbortSignal): Promise<DispatchEvent> {
    const { process, store, views, written } = this.page!
    const judge = this.cluster.truth.commands.dispatched(command, views.user?.id ?? null, this.code.version)
    return new Promise((resolve) => {
      const waiting = new Subscription(() => resolve({ _tag: 'Indeterminate' }))
      const end = (event: DispatchEvent): void => {
        const history = judge(event)
        if (history !== null && 'index' in event && store.status.getState().fit === 'Current') {
          written.set(history, Math.max(event.index, written.get(history) ?? 0))
          views.check(store.getState(), written)
        }
        if (event._tag === 'Indeterminate' && !signal.aborted && !this.mayNotKnow())
          this.cluster.run.story.fail('each command once', `${commandText(command)} of ${this.name} is indeterminate without a cause.`)
        resolve(event)
        waiting.unsubscribe()
      }
      this.commands.set(waiting, command)
      waiting.add(() => this.commands.delete(waiting))
      process.lifetime.add(waiting)
      process.enter(() => store.dispatch(command, { signal }).pipe(process.whileAlive()).subscribe(end))
    })
  }

  /** Returns a function that says what the page still lacks of the present: a state, or the end of a command. */
  awaiting(): () => ReadonlyArray<string> {
    const { truth } = this.cluster
    const { history } = truth
    const [{ index }, commands] = [history.last, [...this.commands]]
    return () => {
      const hasState = this.phase === 'Received' && this.page!.views.find(this.getState(), history, index) !== null
      const status = this.page?.store.status.getState()
      const isTold = status?.fit !== 'Current' && status?.version === history.last.version
      if (!hasState && !isTold && history === truth.history) return [`The page of ${this.name} lacks entry ${index}.`]
      return commands.flatMap(([waiting, command]) => (waiting.closed ? [] : `${this.name} waits for the end of ${commandText(command)}.`))
    }
  }

  /** True if the page may have lost its session or its database. The fastest clock runs ten times as fast. */
  private mayNotKnow(): boolean {
    const { app, truth, run } = this.cluster
    const ttlMs = Math.min(...[app, app.previous].map((release) => release?.sessionTtlMs ?? 600_000))
    return this.data.hasFailed || truth.histories.length > 1 || run.time.now - this.loadedAt > ttlMs / 10
  }

  private readonly token = (): string => this.cluster.app.serve!.tokenOf?.(this.name) ?? this.name

  private load(user: Views['user']): void {
    const { app, run, servers, truth, userCodeOf } = this.cluster
    const process = new Process(`the page of ${this.name}`, run, { start: ++this.loads, globals: (page) => this.data.globalsOf(page) })
    const { scheduler, random } = process
    // Any replica may serve the files, so a new page can come before its version.
    const code = (this.code = userCodeOf(servers[this.loads % servers.length]!.release.version))
    const views = new Views(this.name, user, code, app, truth, run.story)
    this.loadedAt = run.time.now
    process.enter(() => {
      const store = connectStore({
        url: some(random, servers, servers.length).map(({ id }) => `ws://${id}`),
        slices: code.slices,
        version: code.version,
        token: this.token,
        webSocket: this.web.socketsOf(process, this.link),
        offline: app.serve!.offline === true ? offlineStorage({ name: 'simulated', user: views.user?.id ?? null }) : undefined,
        scheduler,
        random,
      })
      const written = new Map<History, number>()
      this.stores.set(code, store)
      this.page = { process, store, views, written }
      store.state$.subscribe((state) => store.status.getState().phase !== 'Loading' && views.check(state, written))
      process.follow(code.page?.(store, this.name))
    })
  }
}

/** Waits until each page shows all that any replica has now. */
export const pagesCatchUp = (cluster: Cluster, browsers: ReadonlyArray<Browser>): Promise<void> => {
  const pages = browsers.map((browser) => browser.awaiting())
  return cluster.waitFor(() => pages.flatMap((lacking) => lacking()))
}
