import { setImmediate as nextTurn } from 'node:timers/promises'
import { type BehaviorSubject, concat, defer, firstValueFrom, ignoreElements, Observable, Subject, type Subscription, timer } from 'rxjs'
import { applying } from '../../../../src/products/kv/apply.js'
import { type Edit, isChange } from '../../../../src/products/kv/edit.js'
import { layoutOf } from '../../../../src/products/kv/image.js'
import { blocksLayout } from '../../../../src/products/kv/packed/imageWriting.js'
import { beginLayer, withBase } from '../../../../src/products/kv/layers.js'
import { sizeOfChange } from '../../../../src/products/kv/keyValue.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { snapshotPieces } from '../../../../src/products/kv/snapshot.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { logIndex, type Term } from '../../../../src/raft/ids.js'
import type { AppliedCommand, OpenStateMachine, Pieces } from '../../../stateMachine/durableStateMachine.js'
import { type ApplyMsg, stateMachineFailed } from '../../../stateMachine/stateMachine.js'
import { messageOf } from '../../../storage/disk/errors.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { discarded } from '../server/images.js'
import type { KvStateOptions } from '../server/state.js'
import { unfit } from '../server/storeSnapshots.js'
import { damageInRead, isDamage, unreadable } from './damage.js'
import { Defragmenter } from './defragmenter.js'
import type { Pinned } from './engineFile.js'
import { Idle } from './idle.js'
import { imageOf } from './imageWriting.js'
import type { Lifetime } from './lifetime.js'
import { PagesFile } from './pages.js'
import { periodMs, Readers } from './readers.js'
import { build, checkPortable, portableOf, receive, untilClosed, withBeginning } from './receive.js'
import { ReceivedImage } from './receivedImage.js'
import { mark, scrubbing } from './scrub.js'
import { fileOf, openState, receivedFile, removeState } from './stateFiles.js'
import { tablesOf } from './tables.js'
import { type Moment, type Opened, WrittenStore } from './writtenStore.js'

/** Changes are written after this time, or when there are so many of them. Clients feel a long write as a pause. */
const writeAfterMs = 1_000
const writeFromChanges = 512
const writeFromBytes = 8 << 20
/** With so many bytes of changes in memory, commands wait for the disk. */
const maxUnwrittenBytes = 64 << 20
/** A former database is closed after this time. Until then, what was read from it can be read on. */
const closeAfterMs = 60_000
/** An operator who asks for space waits so long for readers of old versions to show themselves. */
const hurriedSilenceMs = 1_000

/**
 * A store in a directory that is open. Commands change it in memory. What has changed is written in the background, a
 * moment at a time, and then belongs to the base of the store.
 *
 *   commands   123---45--6----
 *   written    -----(123)--(456)
 */
export class OpenState implements OpenStateMachine<Uint8Array, KvResult> {
  private edits: Edit[] = []
  private unwrittenBytes = 0
  /** The index that was written last. */
  private writtenIndex: number
  private writing: Promise<void> | null = null
  private timer: Subscription | undefined
  private failure: { readonly error: unknown } | null = null
  private isClosed = false
  private readonly closed$ = new Subject<never>()
  private readonly idle = new Idle()
  private readonly former: WrittenStore[] = []
  private closing: Subscription | undefined
  private copies = 0
  private replacing: Promise<void> | undefined
  private lastWritten: KvStore
  private compacting: Subscription | undefined
  private scrub: Subscription | undefined
  private readonly defragmenter: Defragmenter
  readonly image: ReceivedImage
  /** Someone asked for space that readers still hold. */
  private owesSpace = false

  private constructor(
    private readonly directory: string,
    private readonly options: KvStateOptions,
    private readonly store$: BehaviorSubject<KvStore>,
    private readonly lifetime: Lifetime,
    private readonly readers: Readers,
    private written: WrittenStore,
    private term: Term,
  ) {
    this.lastWritten = store$.value
    this.writtenIndex = this.lastWritten.appliedIndex
    const now = (): number => options.scheduler.now()
    this.defragmenter = new Defragmenter({ directory, lifetime, now, file: () => this.written.file, onMoved: () => this.leaveFile() })
    this.image = new ReceivedImage(directory, written.file.database.pageBytes, lifetime, () => this.mustBeOpen())
    void this.compact()
  }

  static async open(directory: string, options: KvStateOptions, store$: BehaviorSubject<KvStore>, lifetime: Lifetime): Promise<OpenState> {
    let state: OpenState | undefined = undefined
    const readers = new Readers(
      () => options.scheduler.now(),
      (error) => {
        const damage = damageInRead(error)
        if (damage !== null) state?.fail(damage)
      },
    )
    const report = lifetime.progress('Checking the store')
    const { isChecked, ...file } = await openState(directory, lifetime.untilSpace, (rows) => report(`${rows} rows`))
    const { written, store, term } = await WrittenStore.open(file, readers, options.limits).catch(async (error: unknown) => {
      await file.database.close()
      throw error
    })
    store$.next(store)
    state = new OpenState(directory, options, store$, lifetime, readers, written, term)
    if (!isChecked) state.beginScrub()
    return state
  }

  private get path(): string {
    return fileOf(this.directory, this.written.file.number)
  }

  /** It ends with its file. Only a crash or a failure leaves the file marked. */
  private beginScrub(): void {
    const { path } = this
    this.scrub = scrubbing(path, this.written.file.database, this.options.scheduler).subscribe({
      error: (error: unknown) => this.fail(error),
    })
    this.scrub.add(() => mark(path, this.failure !== null))
  }

  applied(): AppliedCommand | null {
    const { appliedIndex } = this.store$.value
    return appliedIndex === 0 ? null : { index: logIndex(appliedIndex), term: this.term }
  }

  apply(commands: ReadonlyArray<ApplyMsg>): Observable<ReadonlyArray<KvResult>> {
    const capacity$ = defer(async () => {
      if (this.unwrittenBytes >= maxUnwrittenBytes) await this.writeAll()
      if (this.failure !== null) throw this.failure.error
    }).pipe(ignoreElements())
    return concat(
      capacity$,
      inTimeSlices(this.options.scheduler, () => this.applying(commands)),
    )
  }

  sync(): Observable<unknown> {
    return defer(() => this.writeAll())
  }

  read(): Pieces {
    return this.copying(this.store$.value)
  }

  /** A copy goes to the disk of this server, as fast as that takes it. So compactions can wait for its end. */
  private async *copying(store: KvStore): AsyncGenerator<Uint8Array, void> {
    const report = this.lifetime.progress('Copying the store for a follower')
    let bytes = 0
    this.copies++
    try {
      for (const piece of snapshotPieces(store)) {
        if (piece.length > 0) yield piece
        report(`${Math.round((bytes += piece.length) / 2 ** 20)} MiB`)
        await nextTurn()
      }
    } finally {
      this.copies--
    }
  }

  /** Emits the pieces of such a copy. Compactions wait until the subscription ends. */
  readPortable(): Observable<Iterator<Uint8Array>> {
    return new Observable((subscriber) => {
      this.copies++
      subscriber.next(snapshotPieces(this.store$.value))
      return () => void this.copies--
    })
  }

  /** Emits the pieces of an image with all that was applied. Writes go on while they are read. */
  readImage(): Observable<Iterator<Uint8Array>> {
    return new Observable((subscriber) => {
      const begin = ({ path, release }: Pinned): void => {
        const pieces = this.copyingPages(path)
        subscriber.add(() => void pieces.return())
        subscriber.add(release)
        pieces.next()
        subscriber.next(pieces)
      }
      this.writeAll()
        .then(() => (subscriber.closed ? undefined : this.written.file.database.pin(begin)))
        .catch((error: unknown) => subscriber.error(error))
    })
  }

  /** Its first step only reads the headers, which fix the state. */
  private *copyingPages(path: string): Generator<Uint8Array, void> {
    const report = this.lifetime.progress('Copying the store for a follower')
    let file: PagesFile | undefined
    let bytes = 0
    try {
      file = PagesFile.open(path)
      yield new Uint8Array(0)
      for (const piece of imageOf(file)) {
        yield piece
        report(`${Math.round((bytes += piece.length) / 2 ** 20)} MiB`)
      }
    } catch (error) {
      throw this.fail(error)
    } finally {
      file?.close()
    }
  }

  /** Fails for a leader's snapshot of `index` that is damaged, and says why. */
  async check(snapshot: AsyncIterable<Uint8Array>, index: number): Promise<void> {
    try {
      const { beginning, pieces } = await withBeginning(untilClosed(snapshot, this.closed$))
      await (layoutOf(beginning) === null ? checkPortable(pieces) : this.image.check(pieces, index))
    } catch (error) {
      const message = isDamage(error)
        ? `The leader's snapshot was refused: ${messageOf(error)}. Run \`rxraft verify\` on its data.`
        : `The leader's snapshot could not be checked (${messageOf(error)}). Check the disk of this server.`
      if (error !== discarded && !this.isClosed) this.lifetime.warn({ _tag: 'SnapshotRefused', message })
      throw error
    }
  }

  /** A database beside the present one takes the new state. It counts as soon as it is complete. */
  replace(pieces: AsyncIterable<Uint8Array>): Observable<unknown> {
    return defer(() => (this.replacing = this.install(pieces)))
  }

  private async install(pieces: AsyncIterable<Uint8Array>): Promise<void> {
    await this.writeAll()
    const make = await this.receive(pieces)
    this.mustBeOpen()
    await this.defragmenter
      .pause()
      .then(() => this.takeOver(make))
      .finally(() => this.isClosed || this.defragmenter.resume())
  }

  /** Gives the function that makes a database of a snapshot, whatever its form. */
  private async receive(snapshot: AsyncIterable<Uint8Array>): Promise<(number: number) => Promise<Opened>> {
    const { directory, options, readers, lifetime } = this
    const { beginning, pieces } = await withBeginning(untilClosed(snapshot, this.closed$))
    const layout = layoutOf(beginning)
    if (layout !== null && layout !== blocksLayout) {
      const failed = (error: unknown): never => {
        throw isDamage(error) ? unfit({ _tag: 'DamagedSnapshot', reason: messageOf(error) }) : error
      }
      return async (number) => WrittenStore.open(await this.image.install(beginning, pieces, number).catch(failed), readers, options.limits)
    }
    await receive(
      layout === null ? pieces : untilClosed(portableOf(pieces, options), this.closed$),
      receivedFile(directory),
      lifetime.untilSpace,
    )
    return (number) => this.build(number)
  }

  private mustBeOpen(): void {
    if (this.isClosed) throw new Error('it was closed')
  }

  private build(number: number): Promise<Opened> {
    const { directory, readers } = this
    const { untilSpace, progress } = this.lifetime
    const report = progress('Building the store from a snapshot')
    const onProgress = (part: number): void => {
      this.mustBeOpen()
      report(`${Math.floor(part * 100)} %`)
    }
    return build({ directory, number, readers, limits: this.options.limits, untilSpace, onProgress })
  }

  private async takeOver(make: (number: number) => Promise<Opened>): Promise<void> {
    const { directory, written: former } = this
    const { written, store, term } = await make(former.file.number + 1)
    this.scrub?.unsubscribe()
    this.lastWritten = store
    this.written = written
    this.term = term
    this.edits = []
    this.unwrittenBytes = 0
    this.writtenIndex = store.appliedIndex
    this.store$.next(store)
    this.former.push(former)
    await removeState(directory, former.file.number).catch(() => undefined)
    this.closing?.unsubscribe()
    this.closing = this.options.scheduler.schedule(() => void this.closeFormer(), closeAfterMs)
    // An image may have versions that its sender had not removed yet.
    this.compactLater()
  }

  sizeBytes(): number {
    return this.written.file.database.size().fileBytes
  }

  /** The part of `sizeBytes` that has rows. */
  usedBytes(): number {
    return this.written.file.database.size().usedBytes
  }

  /**
   * Gives the space of what was deleted and compacted back to the disk. What readers still need follows when they have
   * ended. Unless `hasSlowReader`, a reader has ended if it is silent for a second. Gives null, or a sentence that says
   * why it cannot. Fails if the state is closed meanwhile.
   */
  async defragment(hasSlowReader: boolean): Promise<string | null> {
    const removeAll = async (): Promise<boolean> => {
      await this.written.compacting
      return this.isClosed || this.removeOld()
    }
    await this.writeAll()
    try {
      if (!(await removeAll()) && !hasSlowReader) {
        const endSilent = this.readers.markSilence()
        await firstValueFrom(timer(hurriedSilenceMs, this.options.scheduler))
        endSilent()
      }
      this.owesSpace = !(await removeAll())
      if (this.owesSpace) this.compactLater()
      const refusal = await this.defragmenter.run()
      this.mustBeOpen()
      return refusal
    } catch (error) {
      throw this.fail(error)
    }
  }

  /** The copy has checked the rows, so the scrub ends with its file. */
  private async leaveFile(): Promise<void> {
    const { number, database } = this.written.file
    this.scrub?.unsubscribe()
    this.written.file = { number: number + 1, database }
    await removeState(this.directory, number).catch(() => undefined)
  }

  async close(): Promise<void> {
    this.isClosed = true
    this.closed$.error(new Error('it was closed'))
    this.scrub?.unsubscribe()
    this.timer?.unsubscribe()
    await this.defragmenter.pause()
    await this.image.discard()
    await this.replacing?.catch(() => undefined)
    this.closing?.unsubscribe()
    this.compacting?.unsubscribe()
    await this.writing?.catch(() => undefined)
    await this.closeFormer()
    await this.written.close()
  }

  private async closeFormer(): Promise<void> {
    for (const former of this.former.splice(0)) await former.close()
  }

  private *applying(commands: ReadonlyArray<ApplyMsg>): TimeSliced<ReadonlyArray<KvResult>> {
    const results: KvResult[] = []
    while (results.length < commands.length) {
      if (results.length > 0) yield
      const batch = batchFrom(commands, results.length)
      this.idle.beginCommand()
      const { store, applied } = yield* applying(this.store$.value, batch)
      this.term = batch.at(-1)!.term
      this.store$.next(store)
      for (const { result, edits } of applied) {
        results.push(result)
        for (const edit of edits) this.note(edit)
      }
      this.idle.endCommand()
    }
    this.schedule()
    return results
  }

  private note(edit: Edit): void {
    this.edits.push(edit)
    this.unwrittenBytes += isChange(edit) ? sizeOfChange(edit) : writeFromBytes
  }

  private schedule(): void {
    if (this.edits.length >= writeFromChanges || this.unwrittenBytes >= writeFromBytes) this.begin()
    else if (!this.isClosed) this.timer ??= this.options.scheduler.schedule(() => this.begin(), writeAfterMs)
  }

  private begin(): void {
    this.timer?.unsubscribe()
    this.timer = undefined
    this.writeAll().catch(() => undefined) // The server stops with it.
  }

  /** Writes all that was applied before the call. */
  private async writeAll(): Promise<void> {
    const { appliedIndex } = this.store$.value
    while (this.writtenIndex < appliedIndex) {
      this.writing ??= this.write().finally(() => (this.writing = null))
      await this.writing
    }
  }

  private async write(): Promise<void> {
    try {
      const moment = await this.idle.run(() => this.freeze())
      this.mustBeOpen()
      const base = await this.written.write(moment)
      await this.idle.run(() => this.store$.next(withBase(this.store$.value, base)))
      this.writtenIndex = moment.store.appliedIndex
      // A sweep reads its keys from an older base, until it is written.
      if (this.edits.every(isChange)) this.lastWritten = moment.store
      void this.compact()
    } catch (error) {
      throw this.fail(error)
    }
  }

  /** Removes old versions, and gives their space back. What is left follows later, even if nothing more is written. */
  private async compact(): Promise<void> {
    try {
      if (!this.isClosed) this.defragmenter.countRows()
      const when = this.lastWritten.alarms.length > 0 ? 'alarmed' : 'usually'
      const isDone = await this.removeOld()
      if (this.isClosed) return
      const isDue = (this.owesSpace && isDone) || this.defragmenter.isDue(when)
      if (isDue || !isDone) this.compactLater()
      if (!isDue || this.written.compacting !== null || this.defragmenter.isBusy()) return
      this.owesSpace &&= !isDone
      await this.defragmenter.run()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Gives false if readers still need some old versions. */
  private async removeOld(): Promise<boolean> {
    return this.copies === 0 && (await this.written.compact(this.lastWritten))
  }

  private compactLater(): void {
    this.compacting?.unsubscribe()
    if (!this.isClosed) this.compacting = this.options.scheduler.schedule(() => void this.compact(), periodMs)
  }

  private fail(cause: unknown): unknown {
    const message = `Writing the state in ${this.directory} failed (${messageOf(cause)}). Check the disk, then start the server again: it goes on from the last complete write.`
    // Damage may be the cause of any failure, and the next start names it.
    if (!this.isClosed) mark(this.path, true)
    this.failure ??= { error: isDamage(cause) ? unreadable(this.directory, cause) : stateMachineFailed(message, cause) }
    this.lifetime.stop(this.failure.error)
    return this.failure.error
  }

  /** The present moment. Later changes form a layer of their own. */
  private freeze(): Moment {
    const { store$, edits, term } = this
    const store = store$.value
    const moment = { store, tables: tablesOf(store), term, edits }
    this.edits = []
    this.unwrittenBytes = 0
    store$.next(beginLayer(store))
    return moment
  }
}

/** The commands that are applied before other work gets a turn. Each key in them may wait for a page of the disk. */
const commandsPerBatch = 32
const bytesPerBatch = 16 << 10

/** The next batch. It has at least one command. */
const batchFrom = (commands: ReadonlyArray<ApplyMsg>, first: number): ReadonlyArray<ApplyMsg> => {
  let bytes = 0
  return commands.slice(first, first + commandsPerBatch).filter(({ command }, i) => (bytes += command.length) <= bytesPerBatch || i === 0)
}
