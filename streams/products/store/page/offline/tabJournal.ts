import {
  AsyncSubject,
  auditTime,
  BehaviorSubject,
  concatMap,
  filter,
  firstValueFrom,
  from,
  interval,
  map,
  Observable,
  pairwise,
  of,
  ReplaySubject,
  type Subject,
  Subscription,
  take,
  takeUntil,
  tap,
} from 'rxjs'
import * as shape from '../../../../../src/products/store/format/shape.js'
import type { StoreCommand } from '../../../../../src/products/store/format/command.js'
import {
  type OutboxBatch,
  type BatchId,
  indeterminate,
  type Outcomes,
  type Response,
  type RestoredCommands,
} from '../../../../../src/products/store/dispatch/outbox.js'
import type { StorageTask } from '../../../../../src/products/store/page/storage.js'
import { locked, released } from '../../../../base/browser/locks.js'
import { repeatAfter } from '../../../../base/rx/repeating.js'
import { wallNowOf } from '../../../../base/time/clock.js'
import type { Records } from '../../../../storage/records/records.js'
import { DispatchError, type DispatchEnding } from '../../dispatch/dispatch.js'
import type { PendingCommand } from '../../dispatch/outbox.js'
import { clonePlain } from '../../../../../src/values/json.js'
import { loadingState } from '../pageState.js'
import { CommandRecords, commandsIn } from './commandRecords.js'
import { commandsOf, database, inTime, isLost, removeKey, tabs, valueIn, write } from './database.js'
import { logouts } from './logouts.js'
import { mayHaveBatch, restoreCommands } from './restored.js'
import { ResultRecords } from './resultRecords.js'
import { StateRecords } from './stateRecords.js'
import { StorageTasks } from './storageTasks.js'
import { Turns } from './turns.js'
import type { OfflinePage, PageJournal, RestoredCommand } from './types.js'

export interface TabJournalOptions {
  /** The name of the database. */
  readonly name: string
  readonly version: number
  readonly onTrouble: (warning: string) => void
  /** Is told when another tab has logged this one out. */
  readonly erased$: Subject<void>
}

/** The time between two writes of a changing state, two looks for closed tabs, and two tries of a write. */
const pauseMs = 1_000

/** How often a batch tries again to store its serials. Then its stored commands are set aside. */
const maxRetries = 3

const nothingStored = 'Nothing is stored, so pending commands are lost if the page is closed'

/**
 * The journal of one tab. Each tab stores and sends its own commands, and holds a lock of its own meanwhile. A tab that
 * gets the lock of another one knows that it is closed, and takes its commands. So one tab at a time has a command.
 */
export class TabJournal implements PageJournal {
  readonly unsaved$ = new BehaviorSubject(0)
  readonly restored$: ReplaySubject<RestoredCommand>
  readonly handedBack$: ReplaySubject<StoreCommand>
  readonly ready$ = new ReplaySubject<void>(1)
  /** Emits when all is stored, and the lock is free. */
  readonly closed$ = new AsyncSubject<void>()
  private readonly tab = (globalThis as unknown as { crypto: { randomUUID?(): string } }).crypto.randomUUID?.() ?? ''
  private readonly lifetime = new Subscription()
  private readonly commands = new CommandRecords(this.tab)
  private readonly state: StateRecords
  private readonly results: ResultRecords | undefined
  private readonly tasks: StorageTasks
  private readonly turns: Turns
  /** The pending commands that were dispatched in this page. */
  private readonly own = new Set<PendingCommand>()
  /** Stored commands that wait for the database outside of the outbox, so that later ones can go. */
  private readonly setAside = new Set<PendingCommand>()
  private readonly reported = new Set<string>()
  private connection: Held<Records> | undefined
  private closing: Promise<void> | undefined

  constructor(
    readonly page: OfflinePage,
    private readonly options: TabJournalOptions,
  ) {
    const { page$, connection$, maxPending, scheduler, results } = page
    this.state = new StateRecords({ ...page, name: options.name, tab: this.tab, shape: options.version })
    this.results = results && new ResultRecords(results, options.version)
    this.restored$ = new ReplaySubject(2 * maxPending)
    this.handedBack$ = new ReplaySubject(2 * maxPending)
    logouts(options.name)
      .pipe(takeUntil(this.closed$))
      .subscribe(() => this.onErased())
    this.turns = new Turns(this.tab, scheduler)
    this.lifetime.add(connection$.subscribe(({ _tag }) => (this.turns.hasBacklog ||= _tag === 'Waiting')))
    this.tasks = new StorageTasks((task) => from(this.run(task)), scheduler)
    this.lifetime.add(page$.pipe(auditTime(pauseMs, scheduler)).subscribe(() => this.tasks.flush()))
    // A result that is refused goes at once.
    const dropped$ = results?.kept$.pipe(
      pairwise(),
      filter(([before, after]) => [...before.keys()].some((key) => !after.has(key))),
    )
    this.lifetime.add(dropped$?.subscribe(() => this.tasks.flush()))
    this.lifetime.add(interval(pauseMs, scheduler).subscribe(() => this.tasks.event$.next({ _tag: 'AdoptionDue' })))
  }

  keep(command: PendingCommand): void {
    if (this.closing !== undefined) return
    if (this.commands.isEmpty && this.page.connection$.value._tag === 'Following') this.turns.hasBacklog = false
    this.own.add(command)
    this.commands.stamp(command, wallNowOf(this.page.scheduler)())
    this.unbatch([command])
  }

  unbatch(commands: ReadonlyArray<PendingCommand>): void {
    this.commands.set(commands, null)
    this.unsaved$.next(this.commands.unsaved.size)
    this.tasks.flush()
  }

  store(batch: OutboxBatch<PendingCommand>): Observable<Response['result'] | null> {
    const times = {
      oldest: (): number => this.commands.timeOf(this.commands.inOrder()[0]!),
      batch: this.commands.hasSerials(batch) ? null : batch.commands.map((command) => this.commands.timeOf(command)),
    }
    return this.turns
      .wait(this.isStoring ? this.connection?.value : undefined, times)
      .pipe(concatMap((answer) => (answer === null ? this.storeSerials(batch) : of(answer))))
  }

  /** Resolves when the commands of this tab are stored, with the number of those that could not be. */
  flush(): Promise<number> {
    return new Promise((resolve) =>
      this.tasks.flush(() => resolve(this.commands.inOrder().filter((one) => !this.commands.has(one)).length)),
    )
  }

  private get isStoring(): boolean {
    return ['Idle', 'Busy'].includes(this.tasks.state._tag)
  }

  private storeSerials({ id, commands }: OutboxBatch<PendingCommand>): Observable<null> {
    this.commands.set(commands, id)
    return new Observable((subscriber) => this.tasks.flush(() => subscriber.next(null))).pipe(
      take(1),
      repeatAfter(pauseMs, this.page.scheduler),
      map(() => commands.filter((command) => this.commands.isStale(command))),
      filter((stale, retries) => stale.length === 0 || retries === maxRetries),
      take(1),
      tap((stale) => stale.length > 0 && this.putAside(stale)),
      filter((stale) => stale.length === 0),
      map(() => null),
    )
  }

  /** "Nothing was proposed" is true only when no later page can find the command. So it waits for the deletion. */
  end(outcomes: Outcomes<PendingCommand>): void {
    for (const [command, outcome] of outcomes) {
      const isOwn = this.own.delete(command)
      if (this.setAside.has(command)) continue
      this.commands.end(command)
      const sent = clonePlain(command.sent)
      if (!isOwn) this.announce(sent, outcome)
      if (outcome._tag === 'Indeterminate') this.handBack(sent, isOwn)
    }
    this.tasks.flush(() => {
      for (const [command, outcome] of outcomes)
        if (!('index' in outcome)) command.dispatched.end(this.commands.has(command) ? indeterminate : outcome)
    })
  }

  mayBeReduced(batch: BatchId): boolean {
    return mayHaveBatch(this.page.page$.value, batch)
  }

  /** A later page sends the stored commands, so they may still be applied. */
  close(): Promise<void> {
    const { isStoring } = this
    for (const command of this.own) if (isStoring || this.commands.has(command)) command.dispatched.end(indeterminate)
    this.restored$.complete()
    return (this.closing ??= new Promise<void>((resolve) => this.tasks.flush(resolve)).then(async () => {
      this.stopStoring()
      await firstValueFrom(released(this.lockOf(this.tab)).pipe(inTime(this.page.scheduler))).catch(() => undefined)
      this.closed$.next()
      this.closed$.complete()
    }))
  }

  /** Closes the page. Its streams end with no user, no state and no commands. */
  logOut(): Promise<void> {
    const { page$, rootReducer, outbox, close } = this.page
    void this.close()
    outbox().stop('The page was closed.')
    page$.next(loadingState(rootReducer.initial))
    return close()
  }

  /** The page ends first. Otherwise it would send a batch that waits for the database. */
  private onErased(): void {
    if (this.closing === undefined) void this.logOut().then(() => this.options.erased$.next())
    this.stopStoring()
  }

  private async run(task: StorageTask | 'Reopen'): Promise<void> {
    await Promise.resolve() // All commands of this turn share a transaction.
    try {
      if (task === 'Open') await this.open().finally(() => this.ready$.next())
      else if (task === 'Reopen') await this.reopen()
      else if (task === 'Save') await this.save(this.connection!.value)
      else await this.lookAtOtherTabs(this.connection!.value)
    } catch (error) {
      // `close` ends the connection after its save, and a task behind that save may still run.
      if (this.closing !== undefined && this.tasks.state._tag === 'Closed') return
      this.commands.invalidate()
      this.report(nothingStored, error)
      throw error
    } finally {
      this.unsaved$.next(this.commands.unsaved.size)
    }
  }

  private async open(): Promise<void> {
    const { page$, scheduler } = this.page
    try {
      if (!('indexedDB' in globalThis)) throw new Error('This platform has no IndexedDB: use `offline` only in a browser.')
      const lock = await hold(locked(this.lockOf(this.tab)).pipe(inTime(scheduler)), this.lifetime)
      if (lock.value !== 'held') throw new Error('This page has no Web Locks: serve it over https, or from localhost.')
    } catch (error) {
      this.stopStoring()
      throw error
    }
    const records = await this.connect()
    const restored = await this.state
      .restore(records, page$.value)
      .catch(this.survive('The stored state cannot be read, so the page waits for a server'))
    if (restored !== null && this.closing === undefined) page$.next(restored)
    await this.restoreResults(records)
    await this.adopt(records, true)
  }

  /** A database may open and still answer no write, so one is tried. */
  private async reopen(): Promise<void> {
    await write(await this.connect(), [removeKey('probe')])
  }

  private async connect(): Promise<Records> {
    const connection = await hold(
      database(this.options.name, this.page.scheduler, () => this.onErased()),
      this.lifetime,
    )
    this.connection?.subscription.unsubscribe()
    this.connection = connection
    return connection.value
  }

  private stopStoring(): void {
    this.tasks.event$.next({ _tag: 'Closed' })
    this.lifetime.unsubscribe()
  }

  /** The state goes first: it has the effects of the commands that are deleted. */
  private async save(records: Records): Promise<void> {
    await this.restoreResults(records)
    await this.results?.deleteOthers(records, this.page.page$.value).catch(this.survive('Results that the page has dropped stay stored'))
    await this.storeState(records).catch(this.survive('The state is not stored'))
    await this.commands.deleteEnded(records).catch(this.survive('Commands that have ended stay stored'))
    await this.commands.save(records).catch((error: unknown) => {
      this.survive('Commands are not stored, so they are lost if the page is closed')(error)
      return this.commands.deleteStale(records)
    })
    const waiting = [...this.setAside]
    this.setAside.clear()
    if (waiting.length > 0) this.page.outbox().restore({ batches: [], waiting }, this.commands.inOrder())
  }

  private async storeState(records: Records): Promise<void> {
    const page = this.page.page$.value
    const kept = this.page.results?.kept$.value
    if (page.phase !== 'Received') return
    await this.state.store(records, page)
    await this.results?.store(records, kept!, page)
  }

  private async restoreResults(records: Records): Promise<void> {
    await this.results?.restore(records, () => this.page.page$.value).catch(this.survive('The stored results cannot be read'))
  }

  private putAside(commands: ReadonlyArray<PendingCommand>): void {
    for (const command of commands) this.setAside.add(command)
    this.page.outbox().event$.next({ _tag: 'Withdrawn', commands, outcome: indeterminate })
    this.report('Commands are not sent, because the database cannot note that. They wait', 'Later commands overtake them.')
  }

  /** Another tab may have closed, or deleted a result that this one follows. */
  private async lookAtOtherTabs(records: Records): Promise<void> {
    await this.adopt(records, false)
    await this.results
      ?.lacksLive(records, this.page.page$.value)
      .then((lacks) => (lacks ? this.storeState(records) : undefined))
      .catch(this.survive('The state is not stored'))
  }

  /** Takes the commands of closed tabs, while there is room for more. */
  private async adopt(records: Records, isOpening: boolean): Promise<void> {
    const outbox = this.page.outbox()
    const maxSize = this.page.maxPending + (isOpening ? outbox.size : 0)
    const taken: RestoredCommands<PendingCommand>[] = []
    try {
      for (const tab of (await firstValueFrom(records.within(tabs))).map((record) => valueIn(shape.string, record))) {
        const size = outbox.size + taken.flatMap(commandsIn).length
        if (tab === null || tab === this.tab || size >= maxSize || this.closing !== undefined) continue
        const taken$ = locked(this.lockOf(tab)).pipe(
          inTime(this.page.scheduler),
          concatMap((lock) => (lock === 'held' ? this.takeFrom(records, tab) : of(null))),
        )
        const found = await firstValueFrom(taken$)
        if (found !== null) taken.push(found)
      }
    } catch (error) {
      this.survive('The commands of closed pages cannot be taken. They stay stored')(error)
    } finally {
      this.turns.isAdopting = false
      if (taken.length > 0) this.restore(taken)
    }
  }

  /** The outbox keeps the order in which it gets batches, so it gets the batches of all closed tabs at once. */
  private restore(taken: ReadonlyArray<RestoredCommands<PendingCommand>>): void {
    const timeOf = ({ commands }: OutboxBatch<PendingCommand>): number => this.commands.timeOf(commands[0]!)
    const batches = taken.flatMap(({ batches }) => batches).sort((a, b) => timeOf(a) - timeOf(b))
    this.turns.onAdopted()
    this.page.outbox().restore({ batches, waiting: taken.flatMap(({ waiting }) => waiting) }, this.commands.inOrder())
  }

  private async takeFrom(records: Records, tab: string): Promise<RestoredCommands<PendingCommand>> {
    const { refused, isDamaged, times, ...restored } = restoreCommands(
      await firstValueFrom(records.within(commandsOf(tab))),
      this.page.rootReducer,
    )
    this.turns.isAdopting = true
    await this.commands.takeFrom(records, tab, restored, times)
    if (isDamaged) this.report('A stored command is lost', 'It is damaged, or a later release has written it.')
    for (const [command, message] of refused) this.announce(command, { _tag: 'Refused', message })
    return restored
  }

  private lockOf(tab: string): string {
    return `${this.options.name} ${tab}`
  }

  /** `announce` has the warning for the command of a closed page. */
  private handBack(command: StoreCommand, isOwn: boolean): void {
    if (isOwn && !this.handedBack$.observed) this.report('A command may be lost: subscribe to `handedBack$`', command.type)
    this.handedBack$.next(command)
  }

  /** A failure that no subscriber hears becomes a warning. */
  private announce(command: StoreCommand, event: DispatchEnding): void {
    const isHeard = this.restored$.observed
    this.restored$.next({ command, event })
    if (!isHeard && event._tag !== 'Reduced')
      this.options.onTrouble(`${command.type} of a closed page: ${new DispatchError(event).message}`)
  }

  /** Reports an error and lets the task go on, unless the database is lost. */
  private survive(what: string): (error: unknown) => null {
    return (error) => {
      if (isLost(error)) throw error
      this.report(what, error)
      return null
    }
  }

  /** Each kind of failure is reported once. */
  private report(what: string, error: unknown): void {
    if (this.reported.has(what)) return
    this.reported.add(what)
    this.options.onTrouble(`${what} (database ${this.options.name}): ${String(error)}`)
  }
}

interface Held<T> {
  readonly value: T
  readonly subscription: Subscription
}

/** The first value of a resource, which is kept for this lifetime at most. */
const hold = async <T>(resource$: Observable<T>, lifetime: Subscription): Promise<Held<T>> => {
  const value$ = new ReplaySubject<T>(1)
  const subscription = resource$.subscribe(value$)
  lifetime.add(subscription)
  return { value: await firstValueFrom(value$), subscription }
}
