import { constants } from 'node:fs'
import { concat, concatMap, defer, EMPTY, from, merge, mergeMap, type Observable, takeUntil, tap } from 'rxjs'
import type { HardState, Persist } from '../../../src/raft/effect.js'
import { type LogIndex, logIndex, maxIndex, writeSeq } from '../../../src/raft/ids.js'
import { type BatchSize, encodeBatch, sizeOfBatch } from './batch.js'
import type { OpenFile } from './deletion.js'
import { whileWriting } from './errors.js'
import type { Handles } from './handles.js'
import type { Identity } from './identity.js'
import { segmentFile, voteFile } from './layout.js'
import type { Notify } from './notice.js'
import type { FormerSegment } from './readLog.js'
import type { Found } from './recover.js'
import { removeFile } from './removal.js'
import { segmentOrigin } from './replay.js'
import type { WaitForSpace } from './freeSpace.js'
import type { SerialQueue } from './serialQueue.js'
import { encodeSegment, type SegmentState } from './segment.js'
import { encodeSlot, slotOffset, voteFileBytes } from './vote.js'

export interface WriterOptions {
  readonly directory: string
  readonly identity: Identity
  readonly segmentBytes: number
  readonly growBytes: number
  /** Emits once, when it is time to write the durable marker. */
  readonly idle$: Observable<unknown>
  /** The queue of its work. Each piece begins after the one before it. */
  readonly row: SerialQueue
  readonly notify: Notify
  readonly waitForSpace: WaitForSpace
}

const { O_WRONLY, O_CREAT, O_EXCL } = constants

/** The largest buffer that is kept for the next write. A larger one is dropped. */
const keptBufferBytes = 4 << 20

/** The end of the log. Each piece of work begins when the one before it is on disk. */
export class Writer {
  private readonly voteFd: number
  private state: SegmentState
  private segment: number
  private path: string
  private fd: number
  private end: number
  /** The length of the file. The bytes after `end` are zeros. */
  private size: number
  /** The highest index of an entry in this segment, and the earlier segments, oldest first. */
  private highest: LogIndex
  private former: ReadonlyArray<FormerSegment>
  private origin: number
  /** The number of the last write, which is on disk. */
  private write: number
  /** The number of the last batch's write, which may still be in flight. */
  private begun = 0
  /** The number of this run; 0 until it has begun. */
  private run = 0
  /** The last slot of the vote file, and the write that its marker names. */
  private slot: number
  private marked: number
  private buffer = Buffer.allocUnsafeSlow(1 << 16)
  private markerDue = false

  constructor(
    private readonly handles: Handles,
    { recovered, logged, slot, voteFd, segment, fd, end, size, highest, former }: Found,
    private readonly options: WriterOptions,
  ) {
    const { log, snapshot, commitIndex, write } = recovered
    // Term and vote in the log. A new segment begins with these, even if later ones are about to be written, because it
    // must continue this log.
    this.state = { ...logged, base: log.base, snapshot, lastIndex: log.lastIndex, commitIndex }
    this.voteFd = voteFd
    this.segment = segment
    this.path = segmentFile(options.directory, segment)
    this.fd = fd
    this.end = end
    this.size = size
    this.highest = highest
    this.former = former
    this.origin = segmentOrigin(options.identity, segment)
    this.write = write
    this.slot = slot?.number ?? 0
    this.marked = slot?.durable ?? 0
    this.armMarker()
  }

  get bytes(): number {
    return this.former.reduce((sum, { bytes }) => sum + bytes, this.size) + voteFileBytes
  }

  get openFiles(): ReadonlyArray<OpenFile> {
    return [
      { path: this.path, fd: this.fd },
      { path: voteFile(this.options.directory), fd: this.voteFd },
    ]
  }

  /** Makes `batch` durable as one write. Then removes the segments that it makes superfluous. */
  append(batch: ReadonlyArray<Persist>): Observable<never> {
    const written = this.options.row(() => {
      const { lastIndex, commitIndex } = this.state
      const size = sizeOfBatch(batch, lastIndex, commitIndex)
      if (size.records === 0) return EMPTY
      return this.end < this.options.segmentBytes
        ? this.appendToSegment(batch, size)
        : concat(
            this.rotate(),
            defer(() => this.appendToSegment(batch, size)),
          )
    })
    if (batch.some(({ write }) => write.snapshot !== null))
      this.options.row(() =>
        concat(
          this.rotate(),
          defer(() => this.forget()),
        ),
      )
    return written
  }

  /**
   * Removes the segments whose entries are all in the snapshot that the log continues on disk (§7). It begins with the
   * oldest, and makes each removal durable before the next. So a crash leaves consecutive segments.
   */
  forget(): Observable<never> {
    const { handles, former, options } = this
    // A segment may have had entries beyond the end of the log, which were truncated.
    const needed = former.findIndex(({ highest }) => Math.min(highest, this.state.lastIndex) > this.state.base.index)
    const superfluous = former.slice(0, needed < 0 ? former.length : needed)
    const removed = (): Observable<never> =>
      concat(
        handles.fsyncDirectory(options.directory),
        defer(() => {
          this.former = this.former.slice(1)
          return EMPTY
        }),
      )
    return from(superfluous).pipe(
      // After one that stays, none is removed: they are consecutive.
      concatMap((segment) =>
        this.former[0] === segment ? removeFile(handles, segmentFile(options.directory, segment.segment), options.notify, removed) : EMPTY,
      ),
      whileWriting(options.directory),
    )
  }

  /** Writes `hardState` to the copies that do not have it yet. */
  updateCopies(hardState: HardState): Observable<never> {
    const { lastIndex: firstIndex, commitIndex } = this.state
    const write = { snapshot: null, hardState, truncateFrom: null, firstIndex, entries: [], commitIndex }
    return this.append([{ _tag: 'Persist', seq: writeSeq(0), write }])
  }

  /**
   * Begins a run: writes both slots of the vote file anew. The number of the first slot is the number of the run. So
   * each run has a higher number than those before it, even if one of the two slots is damaged later.
   */
  begin(): Observable<never> {
    return this.options.row(() => {
      this.run = this.slot + 1
      return concat(
        this.saveVote(this.state),
        defer(() => this.saveVote(this.state)),
      )
    })
  }

  /** The number of this run, and how many writes are on disk. */
  get progress(): { readonly number: number; readonly written: number } {
    return { number: this.run, written: this.write }
  }

  /** Writes the durable marker to the vote file: everything written so far is on disk. */
  mark(): Observable<never> {
    return this.options.row(() => (this.marked < this.write ? this.saveVote(this.state) : EMPTY))
  }

  private appendToSegment(batch: ReadonlyArray<Persist>, size: BatchSize): Observable<never> {
    const { handles, fd, end, origin } = this
    const write = this.write + 1
    this.begun = write
    const fileSize = this.sizeWith(end + size.bytes)
    const written = fileSize > this.size ? fileSize - end : size.bytes
    const target = this.bufferOf(written).subarray(0, written)
    encodeBatch(batch, size, { origin, offset: end, write }, target)
    target.fill(0, size.bytes)
    const logged = handles.writeDurably(fd, target, end, this.options.waitForSpace(this.path))
    const advance = (): void => {
      const { lastIndex, commitIndex, snapshot } = size
      const { currentTerm, votedFor } = size.hardState ?? this.state
      const { base } = snapshot ?? this.state
      const stored = snapshot === null ? this.state.snapshot : { ref: snapshot.ref, size: snapshot.size }
      this.state = { currentTerm, votedFor, base, snapshot: stored, lastIndex, commitIndex }
      this.highest = maxIndex(this.highest, size.highest)
      this.write = write
      this.end = end + size.bytes
      this.size = Math.max(this.size, fileSize)
      this.armMarker()
    }
    return (size.hardState === null ? logged : merge(logged, this.saveVote(size.hardState))).pipe(
      whileWriting(this.path),
      tap({ complete: advance }),
    )
  }

  /**
   * The length of a file that must hold `end` bytes. It grows by large pieces of zeros, because a sync takes half as
   * long if the length did not change. A full segment has no zeros at its end.
   */
  private sizeWith(end: number): number {
    const { growBytes, segmentBytes } = this.options
    return Math.max(end, Math.min(Math.ceil(end / growBytes) * growBytes, segmentBytes))
  }

  private saveVote({ currentTerm, votedFor }: HardState): Observable<never> {
    const {
      handles,
      voteFd,
      options: { identity, directory, waitForSpace },
    } = this
    const path = voteFile(directory)
    const number = ++this.slot
    this.marked = this.write
    const slot = encodeSlot(identity, { number, hardState: { currentTerm, votedFor }, durable: this.marked })
    return handles.writeDurably(voteFd, slot, slotOffset(number), waitForSpace(path)).pipe(whileWriting(path))
  }

  /** Makes a new segment: first its header, then its name, then the first record. */
  private rotate(): Observable<never> {
    const {
      handles,
      options: { directory, identity, waitForSpace },
    } = this
    const segment = this.segment + 1
    const write = this.write + 1
    const header = encodeSegment(identity, segment, write, this.state)
    const path = segmentFile(directory, segment)
    return handles.openDurable(path, O_WRONLY | O_CREAT | O_EXCL).pipe(
      waitForSpace(path),
      mergeMap((fd) =>
        concat(
          handles.writeDurably(fd, header, 0, waitForSpace(path)),
          handles.fsyncDirectory(directory),
          handles.close(this.fd),
          defer(() => {
            this.former = [...this.former, { segment: this.segment, bytes: this.size, highest: this.highest }]
            this.highest = logIndex(0)
            this.segment = segment
            this.path = path
            this.fd = fd
            this.end = this.size = header.length
            this.origin = segmentOrigin(identity, segment)
            this.write = write
            return EMPTY
          }),
        ),
      ),
      whileWriting(path),
    )
  }

  private bufferOf(bytes: number): Buffer {
    if (bytes <= this.buffer.length) return this.buffer
    const buffer = Buffer.allocUnsafeSlow(2 ** Math.ceil(Math.log2(bytes)))
    if (buffer.length <= keptBufferBytes) this.buffer = buffer
    return buffer
  }

  /**
   * The marker is written when nothing else was written for a while. A write does not restart the timer. When the timer
   * fires, it looks whether there was a write meanwhile. One in flight counts too, or a slow disk would seem idle, and
   * get a marker after each write.
   */
  private armMarker(): void {
    if (this.markerDue || this.marked === this.write) return
    this.markerDue = true
    const { write } = this
    this.options.idle$.pipe(takeUntil(this.handles.ended$)).subscribe(() => {
      this.markerDue = false
      if (this.begun > this.write) return // The end of that write starts the timer again.
      if (this.write === write) this.mark()
      else this.armMarker()
    })
  }
}
