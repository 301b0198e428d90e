import { either } from 'fp-ts'
import type { KeyLimits } from '../../src/idempotency/limits.js'
import { tableAfter } from '../../src/idempotency/table.js'
import { contentIn, hasKey } from '../../src/raft/annotated.js'
import { mostUpToDate } from '../../src/raft/rules/transfer.js'
import { versionOf } from '../../src/raft/state/configuration.js'
import { leads, type Server } from '../../src/raft/state/server.js'
import { knowsLastingKeys } from '../../src/raft/state/version.js'
import { cutIntoPieces } from '../../src/scan/annotation.js'
import { type ScanBatch, commandsOf, expiry, upkeep } from '../../src/scan/batch.js'
import type { Code } from '../../src/scan/code.js'
import { decide, decideByKeys, type Decided, decideWholeState, warnOfFieldOfClass } from '../../src/scan/decide.js'
import { requestIn } from '../../src/scan/keys/request.js'
import type { LeadEvent, EntryRun } from '../../src/scan/lead.js'
import { marksAmong } from '../../src/scan/marks.js'
import { type Finding, nextFinding } from '../../src/scan/newLeader.js'
import { LeaderKeys } from '../server/machine/leaderKeys.js'
import { LeaderTip, type NotYet, type Tip } from './leaderTip.js'
import type { RunningScan } from './runningScan.js'
import type { ScanConfig } from './scanConfig.js'

/** Performs the effect `Reduce` for the leader of one term, on the state at the end of its log. */
export class LeaderReducer {
  finding: Finding = 'Unseen'
  private readonly tip: LeaderTip
  /** The state after each entry of the last run, until Raft has had them. It may refuse the last ones. */
  private readonly reduced = new Map<Uint8Array, Tip>()
  private readonly leaderKeys: LeaderKeys

  constructor(
    private readonly scan: RunningScan,
    private readonly options: ScanConfig,
    /** True if this server could not write a moment ago, and the lead has come back to it. */
    private readonly hasComeBack: boolean,
  ) {
    this.tip = new LeaderTip(scan, options)
    this.leaderKeys = new LeaderKeys(options.scheduler, scan.code.warnOnce)
  }

  reduce(server: Server, batch: ScanBatch, roomBytes: number): LeadEvent | NotYet {
    const { now } = this.options
    const begunAt = now()
    const deadline = this.deadlineFrom(begunAt)
    const tip = this.tip.find(server, deadline)
    if (typeof tip === 'string') return tip
    this.reduced.clear()
    if (batch === expiry) return { _tag: 'Reduced', run: this.runOf(this.expireKeys(tip)), tookMs: 0 }
    if (this.judge(tip) === 'UpkeepDue') return { _tag: 'UpkeepDue' }
    // Another voter gets the lead soon. If none can write, each command fails with a sentence.
    if (this.finding === 'Unfit' && this.hasSuccessor(server)) return 'Waiting'
    const entries = batch === upkeep ? this.reduceUpkeep(tip) : this.reduceCommands(server, tip, batch, roomBytes, deadline)
    return entries === 'Busy' ? entries : { _tag: 'Reduced', run: this.runOf(entries), tookMs: now() - begunAt }
  }

  /** Looks at the state at the end of the log. */
  look(server: Server): Finding | NotYet {
    const tip = this.tip.find(server, this.deadlineFrom(this.options.now()))
    return typeof tip === 'string' ? tip : this.judge(tip)
  }

  /** Raft has had entries. */
  submitted({ log }: Server): void {
    const last = log.at(log.lastIndex)?.command
    const tip = last && this.reduced.get(last)
    if (tip === undefined) return
    this.tip.moveTo(log.lastIndex, tip)
    this.reduced.clear()
  }

  /** Without reports each voter seems fit, so only the return of the lead shows that none is. */
  private hasSuccessor(server: Server): boolean {
    const { conditions, hasReports } = this.options
    const isAnswered = leads(server) && mostUpToDate(server) !== null
    return isAnswered && !conditions.has('NoSuccessor') && (hasReports || !this.hasComeBack)
  }

  private deadlineFrom(time: number): number {
    return time + this.options.heartbeatMs / 4
  }

  private judge({ replica, fit }: Tip): Finding {
    if (either.isRight(replica.value)) warnOfFieldOfClass(this.scan.code, replica.value.right)
    return (this.finding = nextFinding(this.finding, replica, fit, this.options.hasUpkeep))
  }

  /** Notes the state after an entry. */
  private after(tip: Tip, { entry, replica, verdict, checked }: Decided<unknown>): Tip {
    const next: Tip = { replica, keys: tableAfter(tip.keys, verdict), fit: checked === undefined ? tip.fit : { _tag: 'Fits', checked } }
    this.reduced.set(entry, next)
    return next
  }

  /** A member with 0.9.0 drops no key early. With a day of keys it could run out of memory, so none lasts till then. */
  private keyLimitsIn({ log, commitIndex }: Server): KeyLimits {
    const { keyLimits } = this.options
    const mayLast = knowsLastingKeys(versionOf(log.configurationAt(commitIndex)))
    return mayLast ? keyLimits : { ...keyLimits, longMs: keyLimits.keepMs, longBytes: Infinity }
  }

  private expireKeys(tip: Tip): ReadonlyArray<Uint8Array> {
    const decided = decideByKeys(tip.replica, { keys: { at: this.leaderKeys.logTime(tip.keys) } })
    this.after(tip, decided)
    return [decided.entry]
  }

  private reduceUpkeep(tip: Tip): ReadonlyArray<Uint8Array> {
    const { code } = this.scan
    try {
      if (tip.fit._tag !== 'Fits') return []
      const decided = decideWholeState(code, tip.replica, tip.fit.checked)
      this.after(tip, decided)
      return [decided.entry]
    } catch (thrown) {
      code.warnOnce(`The leader cannot write its whole state to the log. ${code.describe(thrown).text}`, 'upkeep')
      return []
    }
  }

  private reduceCommands(
    server: Server,
    first: Tip,
    batch: ScanBatch,
    roomBytes: number,
    deadline: number,
  ): ReadonlyArray<Uint8Array> | 'Busy' {
    const { now, heartbeatMs, maxEntryBytes } = this.options
    const { code, decisions } = this.scan
    const entries: Uint8Array[] = []
    const markAt = batch._tag === 'Received' ? marksAmong(batch.message.commands) : undefined
    let tip = first
    let room = roomBytes
    let time = now()
    for (const command of commandsOf(batch)) {
      const { replica, keys, fit } = tip
      const begunAt = time
      const re = batch._tag === 'Received' && entries.length === 0 ? batch.message.seq : undefined
      const admission = hasKey(command) ? this.leaderKeys.admit(keys, requestIn(command), this.keyLimitsIn(server)) : undefined
      const decided =
        admission?._tag === 'Answered'
          ? decideByKeys(replica, admission.verdict, re)
          : decide(code, replica, fit, { command: contentIn(command), re, keys: admission?.keys, mark: markAt?.(entries.length) })
      const { entry } = decided
      time = now()
      if (time - begunAt > heartbeatMs) code.warnOnce(slowCommand(time - begunAt, heartbeatMs, code), 'slow')
      // Only the first entry of a run can wait for room or have pieces. So this command is reduced again as a first.
      if (entries.length > 0 && entry.length > Math.min(room, maxEntryBytes)) break
      // The fault may be the leader's own. Then the command waits for a new check, and perhaps for another leader.
      if (decided.verdict.threw?.isOfCodec === true && this.tip.hasLostFit(fit)) return entries.length > 0 ? entries : 'Busy'
      tip = this.after(tip, decided)
      // No reader gets a state that carries fields. The leader then applies its entry as a follower does.
      if (fit._tag !== 'Fits' || !fit.checked.carries)
        decisions.keep(entry, { before: replica, followed: decided, keys: tip.keys, tookMs: Math.max(0, time - begunAt) })
      entries.push(entry)
      room -= entry.length
      if (time >= deadline || entry.length > Math.min(room, maxEntryBytes)) break
    }
    return entries
  }

  private runOf(entries: ReadonlyArray<Uint8Array>): EntryRun {
    const [first] = entries
    if (first === undefined || first.length <= this.options.maxEntryBytes) return { pieces: [], entries }
    const [pieces, entry] = cutIntoPieces(first, this.options.maxEntryBytes)
    this.reduced.set(entry, this.reduced.get(first)!)
    return { pieces, entries: [entry] }
  }
}

const slowCommand = (tookMs: number, heartbeatMs: number, { isJson, layout }: Code): string =>
  `A command has blocked the leader for ${Math.round(tookMs)} ms, which is longer than a heartbeat (${heartbeatMs} ms). ` +
  'If the reducer does long work, do that work before you propose, or split it into several commands. ' +
  (isJson || layout !== null
    ? 'A command also copies each object and array that it changes, so spread a large one over several small ones (docs/scan.md). '
    : 'This codec also sees the whole state for each command, so describe a large state by arrays and records of io-ts or zod (docs/scan.md). ') +
  'Repeats are not logged.'
