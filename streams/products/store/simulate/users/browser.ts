import { type Observable, of, startWith, Subject, switchMap } from 'rxjs'
import { InvalidOption } from '../../../../../src/options/invalidOption.js'
import { type QueryResult, refuseQuery } from '../../../../../src/products/store/query/results.js'
import type { State } from '../../../../../src/values/state.js'
import type { Command } from '../../define/slice.js'
import type { DispatchEnding } from '../../dispatch/dispatch.js'
import type { User } from '../../serve/user.js'
import type { History } from '../checks/history.js'
import type { Cluster } from '../cluster/cluster.js'
import { Process } from '../../../../testing/runtime/process.js'
import { commandText } from '../story.js'
import type { UserCode } from './code.js'
import { UserLink } from './link.js'
import { Page } from './page.js'
import { SiteData } from './siteData.js'
import type { Web } from './web.js'

/** The browser of a user. Visits use one page from the login on. The link and the data outlive each page. */
export class Browser {
  readonly link = new UserLink()
  readonly data = new SiteData()
  /** The code of the present page. */
  code: UserCode
  /** The last page of each code. A visit may go on after a page of another version has replaced its own. */
  private readonly pages = new Map<UserCode, Page>()
  /** The result of `authenticate`. Null if the application has no users. */
  private user: User | null = null
  private loads = 0
  private readonly loaded$ = new Subject<void>()

  constructor(
    readonly name: string,
    private readonly cluster: Cluster,
    private readonly web: Web,
  ) {
    this.code = cluster.userCodeOf(cluster.app.previous?.version)
  }

  /** The number of commands that the page reports as pending. */
  get pending(): number {
    return this.page?.status.pending ?? 0
  }

  get isLoading(): boolean {
    return this.page === undefined || this.page.status.phase === 'Loading'
  }

  async logIn(): Promise<void> {
    const { authenticate = () => true } = this.cluster.app.serve!
    const result = (await authenticate(this.token())) ?? false
    if (result === false) throw new InvalidOption('serve.tokenOf', `must give ${this.name} a token that \`authenticate\` accepts`)
    if (result !== true) this.user = typeof result === 'string' ? { id: result } : result
    this.load()
  }

  close(): void {
    this.page?.close()
  }

  reload(): void {
    if (this.page === undefined) return
    this.close()
    this.load()
  }

  getState(code: UserCode): State {
    return this.pages.get(code)!.store.getState()
  }

  /** A command of a visit that has this code. */
  dispatch(code: UserCode, command: Command, signal: AbortSignal): Promise<DispatchEnding> {
    if (code === this.code) return this.page!.dispatch(command, signal)
    return Promise.resolve({ _tag: 'Stopped', message: 'A page of another version has replaced that of the visit.' })
  }

  /** A query of a visit that has this code. Each new page follows it again. */
  query$(code: UserCode, name: string, args: unknown): Observable<QueryResult<unknown>> {
    const replaced = refuseQuery('OtherVersion', 'A page of another version has replaced that of the visit.')
    return this.loaded$.pipe(
      startWith(undefined),
      switchMap(() => (code === this.code ? this.page!.query$(name, args) : of(replaced))),
    )
  }

  /** Notes the present state and the pending commands. The returned function names those that the page lacks. */
  catchingUp(): () => ReadonlyArray<string> {
    const { checks } = this.cluster
    const { history } = checks
    const { index } = history.last
    const pending = this.page?.pending ?? new Set()
    const calls = [...pending]
    return () => {
      const isHistoryOver = history !== checks.history
      if (!isHistoryOver && !this.hasCaughtUp(history, index)) return [`The page of ${this.name} lacks entry ${index}.`]
      return calls.filter((call) => pending.has(call)).map(({ command }) => `${this.name} waits for the end of ${commandText(command)}.`)
    }
  }

  /** Undefined before the login. */
  get page(): Page | undefined {
    return this.pages.get(this.code)
  }

  private hasCaughtUp(history: History, index: number): boolean {
    if (this.page === undefined) return false
    const { status, views, view, queries } = this.page
    // A page of another version gets no state. It only learns which version is active.
    if (status.fit !== 'Current' && status.version === history.last.version) return true
    return status.phase === 'Received' && views.find(view, history, index) !== null && queries?.haveCaughtUp(history, index) !== false
  }

  private readonly token = (): string => tokenOf(this.cluster, this.name)

  private load(): void {
    this.openTab((page, code) => {
      this.code = code
      this.pages.set(code, page)
    })
    this.loaded$.next()
  }

  /** Opens a page that shares the link and the data. `onOpen` is not called if its code throws. */
  openTab(onOpen: (page: Page, code: UserCode) => void): void {
    const { name, user, token, data, cluster } = this
    const { run, servers } = cluster
    const window = new EventTarget()
    const events = { addEventListener: window.addEventListener.bind(window), removeEventListener: window.removeEventListener.bind(window) }
    const process = new Process(`the page of ${name}`, run, {
      start: ++this.loads,
      globals: (page) => ({ ...data.globalsOf(page), ...events }),
    })
    // Any replica may serve the files, so a new page can come before its version.
    const { release } = servers[this.loads % servers.length]!
    const code = cluster.userCodeOf(release.version)
    const webSocket = this.web.socketsOf(process, this.link)
    const { pagesKeys } = this.web
    process.enter(() => onOpen(new Page({ name, user, token, code, process, window, webSocket, data, pagesKeys }, cluster), code))
  }
}

export const tokenOf = ({ app }: Cluster, name: string): string => app.serve!.tokenOf?.(name) ?? name

/** Waits until each page shows all that any replica has now. */
export const pagesCatchUp = (cluster: Cluster, browsers: ReadonlyArray<Browser>): Promise<void> => {
  const pages = browsers.map((browser) => browser.catchingUp())
  return cluster.waitFor(() => pages.flatMap((lacking) => lacking()))
}
