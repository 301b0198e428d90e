import * as t from 'io-ts'
import {
  AsyncSubject,
  auditTime,
  BehaviorSubject,
  concatMap,
  defer,
  exhaustMap,
  firstValueFrom,
  ignoreElements,
  interval,
  merge,
  type Observable,
  of,
  ReplaySubject,
  retry,
  Subscription,
  timeout,
  timer,
} from 'rxjs'
import type { StoreCommand } from '../../../../src/store/entry.js'
import { sessionId } from '../../../../src/service/ids.js'
import { locked, released } from '../../../base/browser/locks.js'
import { connected } from '../../../raft/storage/indexedDb/browser.js'
import type { Records } from '../../../raft/storage/records/records.js'
import { utf8 } from '../../../raft/wire/codec.js'
import { Dispatched, DispatchError, type DispatchEvent } from '../../dispatch.js'
import type { Pending } from '../../outbox.js'
import { admitted } from '../../reducing.js'
import { valueOf } from '../../text.js'
import { messageIn } from '../messages.js'
import { StoredCommand, tabs, valueIn } from './database.js'
import { KeptCommands } from './keptCommands.js'
import { KeptState } from './keptState.js'
import type { RestoredCommand, Visit, VisitingPage } from './visit.js'

export interface TabVisitOptions {
  /** The name of the database. */
  readonly name: string
  readonly version: number
  readonly onTrouble: (warning: string) => void
}

/** How long the database may take to open. Then the page goes on without it. */
const openMs = 5_000

/** The time between two writes of a changing state, two looks for closed tabs, and two tries of a write. */
const pauseMs = 1_000

const Command = t.intersection([t.type({ type: t.string }), t.partial({ payload: t.unknown })])

/**
 * The visit of one tab. Each tab stores and sends its own commands, and holds a lock of its own meanwhile. A tab that
 * gets the lock of another one knows that it is closed, and takes its commands. So one tab at a time has a command.
 */
export class TabVisit implements Visit {
  readonly unsaved$ = new BehaviorSubject(0)
  readonly restored$: ReplaySubject<RestoredCommand>
  /** Emits when all is stored, and the lock is free. */
  readonly closed$ = new AsyncSubject<void>()
  private readonly tab = (globalThis as unknown as { crypto: { randomUUID?(): string } }).crypto.randomUUID?.() ?? ''
  private readonly lifetime = new Subscription()
  private readonly commands: KeptCommands
  private readonly state: KeptState
  /** The pending commands that were dispatched in this page. */
  private readonly own = new Set<Pending>()
  private readonly reported = new Set<string>()
  /** Null until the database is open, and for ever if that fails. */
  private records: Records | null = null
  private hasFailed = false
  /** The work on the database, one piece after another. It never rejects. */
  private queue: Promise<unknown>
  private nextSave: Promise<unknown> | null = null
  private closing: Promise<void> | undefined

  constructor(
    private readonly page: VisitingPage,
    private readonly options: TabVisitOptions,
  ) {
    this.commands = new KeptCommands(options.name, this.tab)
    this.state = new KeptState({ ...page, name: options.name, tab: this.tab, shape: options.version })
    this.restored$ = new ReplaySubject(2 * page.maxPending)
    this.queue = this.open()
  }

  readonly run$: Observable<unknown> = defer(() => this.queue).pipe(
    concatMap(() => {
      const { followed$, scheduler } = this.page
      const saving$ = followed$.pipe(
        auditTime(pauseMs, scheduler),
        concatMap(() => this.save()),
      )
      const adopting$ = interval(pauseMs, scheduler).pipe(exhaustMap(() => this.enqueue((records) => this.adopt(records, false))))
      return merge(of(null), merge(saving$, adopting$).pipe(ignoreElements()))
    }),
  )

  added(item: Pending): void {
    this.own.add(item)
    this.commands.unsaved.add(item)
    this.unsaved$.next(this.commands.unsaved.size)
    void this.save()
  }

  store(items: ReadonlyArray<Pending>): Observable<unknown> {
    const mark = (records: Records): Promise<void> =>
      this.commands
        .mark(records, items, (error) => this.report(unstored, error))
        .catch((error: unknown) => {
          this.report('Commands are not sent, because the database cannot note that. They wait', error)
          throw error
        })
    return defer(() => this.enqueue(mark)).pipe(retry({ delay: () => timer(pauseMs, this.page.scheduler) }))
  }

  /**
   * "Nothing was proposed" is true only when no later page can find the command. So such an end waits for the deletion.
   */
  ended(item: Pending, event: DispatchEvent): void {
    const isOwn = this.own.delete(item)
    if (!isOwn) this.announce(valueOf(item.text) as StoreCommand, event)
    this.commands.end(item)
    const saved = this.save()
    if ('index' in event) item.dispatched.end(event)
    else void saved.then(() => void item.dispatched.end(this.commands.has(item) ? { _tag: 'Indeterminate' } : event))
  }

  /** A later page sends the stored commands, so they may still be applied. */
  close(): Promise<void> {
    if (!this.hasFailed) for (const { dispatched } of this.own) dispatched.end({ _tag: 'Indeterminate' })
    this.restored$.complete()
    return (this.closing ??= this.save().then(async () => {
      this.records = null
      this.lifetime.unsubscribe()
      await firstValueFrom(released(this.lockOf(this.tab)), { defaultValue: null })
      this.closed$.next()
      this.closed$.complete()
    }))
  }

  private async open(): Promise<void> {
    const { followed$ } = this.page
    try {
      if (!('indexedDB' in globalThis)) throw new Error('This platform has no IndexedDB: use `offline` only in a browser.')
      const lock = await this.hold(locked(this.lockOf(this.tab)))
      if (lock !== 'held') throw new Error('This page has no Web Locks: serve it over https, or from localhost.')
      this.records = await this.hold(connected(this.options.name))
    } catch (error) {
      this.hasFailed = true
      this.report('Nothing is stored, so pending commands are lost if the page is closed', error)
      return
    }
    const restored = await this.state
      .restore(this.records, followed$.value)
      .catch((error: unknown) => this.report('The stored state cannot be read, so the page waits for a server', error))
    if (restored !== null && restored !== undefined) followed$.next(restored)
    await this.adopt(this.records, true)
  }

  /** The first value of a resource, which is kept until the visit ends. */
  private hold<T>(resource$: Observable<T>): Promise<T> {
    const soon$ = resource$.pipe(timeout({ first: openMs, scheduler: this.page.scheduler }))
    return new Promise((next, error) => this.lifetime.add(soon$.subscribe({ next, error })))
  }

  private lockOf(tab: string): string {
    return `${this.options.name} ${tab}`
  }

  private enqueue(work: (records: Records) => Promise<unknown>): Promise<unknown> {
    const done = this.queue.then(() => this.records && work(this.records)).finally(() => this.unsaved$.next(this.commands.unsaved.size))
    this.queue = done.catch(() => undefined)
    return done
  }

  /**
   * The state goes first: it has the effects of the commands that are deleted. Calls share a save that has not begun.
   */
  private save(): Promise<unknown> {
    if (this.hasFailed) return this.enqueue(() => Promise.resolve())
    return (this.nextSave ??= this.enqueue(async (records) => {
      this.nextSave = null
      await this.saveState(records).catch((error: unknown) => this.report('The state is not stored', error))
      await this.commands.deleteEnded(records).catch((error: unknown) => this.report('Commands that have ended stay stored', error))
      await this.commands.save(records).catch((error: unknown) => this.report(unstored, error))
    }))
  }

  private async saveState(records: Records): Promise<void> {
    const followed = this.page.followed$.value
    if (followed.phase === 'Received') await this.state.store(records, followed)
  }

  /** Takes the commands of closed tabs, while there is room for more. */
  private async adopt(records: Records, isFirst: boolean): Promise<void> {
    const outbox = this.page.outbox()
    const items: Pending[] = []
    try {
      for (const tab of (await firstValueFrom(records.within(tabs))).map((record) => valueIn(t.string, record))) {
        const isFull = items.length + (isFirst ? 0 : outbox.size) >= this.page.maxPending
        if (tab === null || tab === this.tab || isFull || this.closing !== undefined) continue
        items.push(...(await this.takeIfClosed(records, tab)))
      }
    } catch (error) {
      this.report('The commands of closed pages cannot be taken. They stay stored', error)
    }
    if (items.length > 0) outbox.adopt(items, isFirst)
  }

  private async takeIfClosed(records: Records, tab: string): Promise<ReadonlyArray<Pending>> {
    const take = (): Promise<ReadonlyArray<Pending>> => this.commands.takeFrom(records, tab, (found) => this.pendingIn(found))
    return firstValueFrom(locked(this.lockOf(tab)).pipe(concatMap((lock) => (lock === 'held' ? take() : of([])))))
  }

  /** The commands of one batch stay together, and share its name. */
  private pendingIn(found: ReadonlyArray<unknown>): ReadonlyArray<Pending> {
    const groups = new Map<unknown, Pending[]>()
    for (const record of found) {
      const item = this.pendingOf(valueIn(StoredCommand, record))
      if (item === null) continue
      const key = item.batch === null ? item : JSON.stringify(item.batch)
      const group = groups.get(key)
      if (group === undefined) groups.set(key, [item])
      else group.push({ ...item, batch: group[0]!.batch })
    }
    return [...groups.values()].flat()
  }

  /** A command that was sent is sent again as it is, even if this code does not know it: a log may have it. */
  private pendingOf(stored: StoredCommand | null): Pending | null {
    const given = stored === null ? null : messageIn(Command, stored.text)
    if (stored === null || given === null) {
      this.report('A stored command is lost', 'It is damaged, or a later release has written it.')
      return null
    }
    const { reducing, isFollowing } = this.page
    const { text, batch } = stored
    const logged = admitted(reducing, given, Infinity)
    if (logged._tag === 'Left' && batch === null) {
      this.announce(given, { _tag: 'Refused', message: logged.left })
      return null
    }
    // The state that the page follows may have the effect of a sent command already.
    const command = logged._tag === 'Left' || (batch !== null && isFollowing()) ? null : logged.right
    const since = reducing.reducerOf(given.type)?.since ?? 1
    const name = batch && { ...batch, session: sessionId(batch.session) }
    return { command, text, bytes: utf8.encode(text).length, since, dispatched: new Dispatched(), batch: name }
  }

  /** A failure that no subscriber hears becomes a warning. */
  private announce(command: StoreCommand, event: DispatchEvent): void {
    const isHeard = this.restored$.observed
    this.restored$.next({ command, event })
    if (!isHeard && event._tag !== 'Reduced')
      this.options.onTrouble(`${command.type} of a closed page: ${new DispatchError(event).message}`)
  }

  /** Each kind of failure is reported once. */
  private report(what: string, error: unknown): void {
    if (!this.reported.has(what)) this.options.onTrouble(`${what} (database ${this.options.name}): ${String(error)}`)
    this.reported.add(what)
  }
}

const unstored = 'Commands are not stored, so they are lost if the page is closed'
