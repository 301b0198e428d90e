import { lacksOutcome } from '../../src/raft/annotated.js'
import { after, type LogIndex } from '../../src/raft/ids.js'
import type { Server } from '../../src/raft/state/server.js'
import { type CodecFit, codecFitOf, sharingWith } from '../../src/scan/codecFit.js'
import { withLastRows } from '../../src/scan/partialState.js'
import { type KeyTable, tableAfter } from '../../src/idempotency/table.js'
import type { Replica } from '../../src/scan/replica.js'
import type { TimeSliced } from '../../src/timeSlices.js'
import { unlessThrown } from '../../src/thrown.js'
import { watchDates } from './dateWatch.js'
import type { RunningScan } from './runningScan.js'
import type { ScanConfig } from './scanConfig.js'

/** The state after an entry of the leader's log, and how the leader's codec fits it. */
export interface Tip {
  readonly replica: Replica
  readonly keys: KeyTable
  readonly fit: CodecFit
}

/** `Busy`: the turn is used up, so call again. `Waiting`: call again when the server has moved. */
export type NotYet = 'Busy' | 'Waiting'

/** An `encode` may begin to throw, and may recover. So a command causes a new check after this many heartbeats. */
const heartbeatsPerCheck = 40

type Followed = Omit<Tip, 'fit'> & { readonly index: LogIndex }

type Check =
  | { readonly _tag: 'Due' }
  | { readonly _tag: 'Running'; readonly work: TimeSliced<CodecFit> }
  | { readonly _tag: 'Done'; readonly fit: CodecFit }

const due: Check = { _tag: 'Due' }

/** Finds the state at the end of the log for the leader of one term, and checks it if another leader wrote it. */
export class LeaderTip {
  #followed: Followed | null = null
  /** The check of the state in `#followed`. */
  #check = due
  #checkedAt = 0
  #doubtedAt = -Infinity
  /** True from a failed probe until the next `find`, because `moveTo` may come between them. */
  #isDoubted = false

  constructor(
    private readonly scan: RunningScan,
    private readonly options: ScanConfig,
  ) {}

  find(server: Server, deadline: number): Tip | NotYet {
    // The leader's own state may carry unknown fields already, so the check begins at the applied one.
    if (this.#isDoubted) this.#followed = null
    this.#isDoubted = false
    const followed = this.#followLog(server, deadline)
    if (typeof followed === 'string') return followed
    if (this.#check._tag === 'Due' || this.#hasExpired)
      this.#check = { _tag: 'Running', work: codecFitOf(this.scan.code, followed.replica) }
    while (this.#check._tag === 'Running') {
      const step = this.#check.work.next()
      if (step.done === true) this.#check = { _tag: 'Done', fit: this.#endCheck(step.value, followed.index) }
      else if (this.options.now() >= deadline) return 'Busy'
    }
    return { ...followed, fit: this.#check.fit }
  }

  /** The leader has appended its own entry. */
  moveTo(index: LogIndex, { replica, keys, fit }: Tip): void {
    this.#followed = { index, replica, keys }
    this.#check = { _tag: 'Done', fit }
  }

  /**
   * True if the codec now throws for a state that has fitted, as after the loss of a key. The next `find` then checks
   * that state again. It tries only a few rows, because bad input makes the codec throw too.
   */
  hasLostFit(fit: CodecFit): boolean {
    const { encode, decode, layout, isJson } = this.scan.code
    if (fit._tag !== 'Fits' || isJson || !this.#isLongAgo(this.#doubtedAt)) return false
    if (unlessThrown(() => [decode(encode(withLastRows(layout, fit.checked.state)))]) !== undefined) return false
    this.#doubtedAt = this.options.scheduler.now()
    return (this.#isDoubted = true)
  }

  #isLongAgo(time: number): boolean {
    return this.options.scheduler.now() - time >= heartbeatsPerCheck * this.options.heartbeatMs
  }

  get #hasExpired(): boolean {
    const isRefusal = this.#check._tag === 'Done' && this.#check.fit._tag === 'Unwritable'
    return isRefusal && this.#isLongAgo(this.#checkedAt)
  }

  #endCheck(fit: CodecFit, index: LogIndex): CodecFit {
    this.#checkedAt = this.options.scheduler.now()
    this.scan.noteFit(fit, index)
    const isWatched = fit._tag === 'Fits' && this.scan.code.layout !== null
    return isWatched ? { ...fit, checked: { ...fit.checked, dates: watchDates(fit.checked) } } : fit
  }

  #followLog({ log }: Server, deadline: number): Followed | NotYet {
    const { scan, options } = this
    let followed = this.#followed !== null && this.#followed.index > scan.index ? this.#followed : this.#takeApplied()
    if (followed.index < log.base.index) return 'Waiting' // The snapshot is being read.
    for (let index = after(followed.index); index <= log.lastIndex; index = after(index)) {
      const { kind, command } = log.at(index)!
      if (kind !== 'command') continue
      // Such a command may be slow. It must not block the leader before it is committed.
      if (options.hasUpkeep && lacksOutcome(command)) return 'Waiting'
      const { replica, verdict } = scan.follow(followed.replica, index, command)
      followed = this.#advance({ index, replica, keys: tableAfter(followed.keys, verdict) })
      if (options.now() >= deadline) return 'Busy'
    }
    return followed
  }

  /** Another state needs another check. */
  #advance(next: Followed): Followed {
    if (this.#followed === null || !hasSameState(this.#followed.replica, next.replica)) this.#check = due
    return (this.#followed = next)
  }

  /** No entry is in flight, so the leader can go on from the very objects that its readers have. */
  #takeApplied(): Followed {
    const { index, replica, keys, decisions } = this.scan
    const applied = { index, replica, keys }
    const own = this.#followed
    decisions.reset()
    if (own?.index !== index || hasSameState(own.replica, replica)) return this.#advance(applied)
    // Both are the state after one entry, so the check of one holds for the other.
    if (this.#check._tag !== 'Done') return own
    const { fit } = this.#check
    if (fit._tag !== 'Fits' || fit.checked.carries) return own
    this.moveTo(index, { ...applied, fit: { ...fit, checked: sharingWith(replica, fit.checked) } })
    return applied
  }
}

const hasSameState = (a: Replica, b: Replica): boolean => a.value === b.value && a.stored === b.stored
