import { lacksOutcome } from '../../../src/raft/annotated.js'
import { after, type LogIndex } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { type CodecFit, codecFitOf, fitBeside } from '../../../src/scan/codecFit.js'
import { type KeyTable, tableAfter } from '../../../src/scan/keys/table.js'
import type { Replica } from '../../../src/scan/replica.js'
import type { TimeSliced } from '../../../src/service/timeSlices.js'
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

/** An `encode` that has thrown may recover. So a command causes a new check after this many heartbeats. */
const heartbeatsPerCheck = 40

/** Finds the state at the end of the log for the leader of one term, and checks it if another leader wrote it. */
export class LeaderTip {
  #followed: (Omit<Tip, 'fit'> & { readonly index: LogIndex }) | null = null
  /** The result of the check for that state, or the check while it runs. */
  #fit: CodecFit | TimeSliced<CodecFit> | null = null
  #checkedAt = 0

  constructor(
    private readonly scan: RunningScan,
    private readonly options: ScanConfig,
  ) {}

  find(server: Server, deadline: number): Tip | NotYet {
    const { scheduler, heartbeatMs, now } = this.options
    const followed = this.#followLog(server, deadline)
    if (typeof followed === 'string') return followed
    const isExpired = this.#result?._tag === 'Unwritable' && scheduler.now() - this.#checkedAt >= heartbeatsPerCheck * heartbeatMs
    let fit = (this.#fit = this.#fit === null || isExpired ? codecFitOf(this.scan.code, followed.replica) : this.#fit)
    while (!('_tag' in fit)) {
      const step = fit.next()
      if (step.done === true) fit = this.#endCheck(step.value, followed.index)
      else if (now() >= deadline) return 'Busy'
    }
    return { ...followed, fit }
  }

  /** The leader has appended its own entry. */
  moveTo(index: LogIndex, { replica, keys, fit }: Tip): void {
    this.#followed = { index, replica, keys }
    this.#fit = fit
  }

  get #result(): CodecFit | null {
    return this.#fit !== null && '_tag' in this.#fit ? this.#fit : null
  }

  #endCheck(fit: CodecFit, index: LogIndex): CodecFit {
    this.#checkedAt = this.options.scheduler.now()
    this.scan.noteFit(fit, index)
    const isWatched = fit._tag === 'Fits' && this.scan.code.layout !== null
    return (this.#fit = isWatched ? { ...fit, checked: { ...fit.checked, dates: watchDates(fit.checked) } } : fit)
  }

  #followLog({ log }: Server, deadline: number): (Omit<Tip, 'fit'> & { readonly index: LogIndex }) | NotYet {
    const { scan, options } = this
    if (this.#followed === null || this.#followed.index <= scan.index) this.#takeApplied()
    let followed = this.#followed!
    if (followed.index < log.base.index) return 'Waiting' // The snapshot is being read.
    for (let index = after(followed.index); index <= log.lastIndex; index = after(index)) {
      const { kind, command } = log.at(index)!
      if (kind !== 'command') continue
      // Such a command may be slow. It must not block the leader before it is committed.
      if (options.hasUpkeep && lacksOutcome(command)) return 'Waiting'
      const { replica, verdict } = scan.follow(followed.replica, index, command)
      if (!hasSameState(replica, followed.replica)) this.#fit = null
      followed = this.#followed = { index, replica, keys: tableAfter(followed.keys, verdict) }
      if (options.now() >= deadline) return 'Busy'
    }
    return followed
  }

  /** The leader goes on from the very objects that its readers have, unless its own state carries fields. */
  #takeApplied(): void {
    const { index, replica, keys, decisions } = this.scan
    const followed = this.#followed
    const result = this.#result
    decisions.reset()
    if (followed?.index !== index) this.#fit = followed !== null && hasSameState(replica, followed.replica) ? this.#fit : null
    else if (result === null || (result._tag === 'Fits' && result.checked.carries)) return
    else if (!hasSameState(replica, followed.replica)) this.#fit = fitBeside(result, replica)
    this.#followed = { index, replica, keys }
  }
}

const hasSameState = (a: Replica, b: Replica): boolean => a.value === b.value && a.stored === b.stored
