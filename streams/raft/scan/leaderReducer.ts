import { either } from 'fp-ts'
import { contentIn, hasKey, lacksOutcome } from '../../../src/raft/annotated.js'
import { after, type LogIndex } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { cutIntoPieces } from '../../../src/scan/annotation.js'
import { type Batch, commandsOf, expiry, upkeep } from '../../../src/scan/batch.js'
import { type Code, InvalidState } from '../../../src/scan/code.js'
import { codecFitOf } from '../../../src/scan/codecFit.js'
import { decide, decideByKeys, type Decided, decideWholeState, warnOfFieldOfClass } from '../../../src/scan/decide.js'
import { type KeyTable, tableAfter } from '../../../src/scan/keys/table.js'
import type { LeadEvent, Run } from '../../../src/scan/lead.js'
import { type Finding, nextFinding, nextVoter } from '../../../src/scan/newLeader.js'
import type { Replica } from '../../../src/scan/replica.js'
import type { CodecWatch } from './codecWatch.js'
import { LeaderKeys } from './leaderKeys.js'
import type { RunningScan } from './runningScan.js'
import type { ScanConfig } from './scanConfig.js'
import { isInstance } from '../../../src/thrown.js'

/** The state after an entry of the leader's log. */
interface Tip {
  readonly index: LogIndex
  readonly replica: Replica
  readonly keys: KeyTable
}

/** Performs the effect `Reduce` for the leader of one term, on the state at the end of its log. */
export class LeaderReducer {
  finding: Finding = 'Unseen'
  private tip: Tip | null = null
  /** The last entry that was reduced, until Raft has had it. */
  private last: (Pick<Decided<unknown>, 'entry'> & Omit<Tip, 'index'>) | null = null
  private readonly leaderKeys: LeaderKeys

  constructor(
    private readonly scan: RunningScan,
    private readonly codecWatch: CodecWatch,
    private readonly options: ScanConfig,
  ) {
    this.leaderKeys = new LeaderKeys(scan, options)
  }

  /** `Busy`: the turn is used up, so call again. `Waiting`: call again when the server has moved. */
  reduce(server: Server, batch: Batch, roomBytes: number): LeadEvent | 'Busy' | 'Waiting' {
    const { now, heartbeatMs, conditions } = this.options
    const begunAt = now()
    const deadline = begunAt + heartbeatMs / 4
    const tip = this.followLog(server, deadline)
    if (typeof tip === 'string') return tip
    if (batch === expiry) return { _tag: 'Reduced', run: this.runOf(this.expireKeys(tip)), tookMs: 0 }
    const { replica } = tip
    if (this.look(replica) === 'UpkeepDue') return { _tag: 'UpkeepDue' }
    // Another voter gets the lead soon. If there is none, each command fails with a sentence.
    if (this.finding === 'Unreadable' && nextVoter(server) !== null && conditions?.has('NoSuccessor') !== true) return 'Waiting'
    if (!this.codecWatch.holdsCommands(server)) this.codecWatch.dispatch({ _tag: 'WriteDue', replica })
    if (this.codecWatch.holdsCommands(server)) return 'Waiting'
    const entries = batch === upkeep ? this.reduceUpkeep(tip) : this.reduceCommands(server, tip, batch, roomBytes, deadline)
    return { _tag: 'Reduced', run: this.runOf(entries), tookMs: now() - begunAt }
  }

  /** Looks at the state at the end of the log. */
  look(replica: Replica): Finding {
    if (either.isRight(replica.value)) warnOfFieldOfClass(this.scan.code, replica.value.right)
    this.codecWatch.look(replica)
    this.finding = nextFinding(this.finding, replica, this.options.hasUpkeep)
    return this.finding
  }

  /** Raft has had entries. If it has refused any, the next batch finds its state by following the log. */
  submitted({ log }: Server): void {
    if (this.last === null || log.at(log.lastIndex)?.command !== this.last.entry) return
    this.tip = { index: log.lastIndex, replica: this.last.replica, keys: this.last.keys }
    this.last = null
  }

  private followLog({ log }: Server, deadline: number): Tip | 'Busy' | 'Waiting' {
    const { scan, options } = this
    if (this.tip === null || this.tip.index <= scan.index) {
      this.tip = { index: scan.index, replica: scan.replica, keys: scan.keys }
      scan.decisions.reset()
    }
    if (this.tip.index < log.base.index) return 'Waiting' // The snapshot is being read.
    for (let index = after(this.tip.index); index <= log.lastIndex; index = after(index)) {
      const { kind, command } = log.at(index)!
      if (kind !== 'command') continue
      // Such a command may be slow. It must not block the leader before it is committed.
      if (options.hasUpkeep && lacksOutcome(command)) return 'Waiting'
      const { replica, verdict } = scan.follow(this.tip.replica, index, command)
      this.tip = { index, replica, keys: tableAfter(this.tip.keys, verdict) }
      if (options.now() >= deadline) return 'Busy'
    }
    return this.tip
  }

  private expireKeys({ replica, keys }: Tip): ReadonlyArray<Uint8Array> {
    const verdict = { keys: { at: this.leaderKeys.logTime(keys) } }
    this.last = { ...decideByKeys(replica, verdict), keys: tableAfter(keys, verdict) }
    return [this.last.entry]
  }

  private reduceUpkeep({ replica, keys }: Tip): ReadonlyArray<Uint8Array> {
    const { code } = this.scan
    try {
      this.last = { ...decideWholeState(code, replica, this.codecWatch.look(replica)), keys }
      return [this.last.entry]
    } catch (thrown) {
      code.warnOnce(`The leader cannot write its state to the log: deploy a codec that accepts it. ${code.describe(thrown).text}`, 'upkeep')
      return []
    }
  }

  private reduceCommands(server: Server, tip: Tip, batch: Batch, roomBytes: number, deadline: number): ReadonlyArray<Uint8Array> {
    const { now, heartbeatMs, maxEntryBytes } = this.options
    const { code, decisions } = this.scan
    const entries: Uint8Array[] = []
    const first = tip.replica
    let { replica, keys } = tip
    let room = roomBytes
    let time = now()
    for (const command of commandsOf(batch)) {
      const begunAt = time
      const re = batch._tag === 'Received' && entries.length === 0 ? batch.message.seq : undefined
      const fit = replica.value === first.value ? this.codecWatch.look(first) : codecFitOf(code, replica)
      const admission = hasKey(command) ? this.leaderKeys.admit(keys, command) : undefined
      const decided =
        admission?._tag === 'Answered'
          ? decideByKeys(replica, admission.verdict, re)
          : decide(code, replica, fit, { command: contentIn(command), re, keys: admission?.keys })
      const { entry } = decided
      time = now()
      if (time - begunAt > heartbeatMs) code.warnOnce(slowCommand(time - begunAt, heartbeatMs, code), 'slow')
      // Only the first entry of a run can wait for room or have pieces. So this command is reduced again as a first.
      if (entries.length > 0 && entry.length > Math.min(room, maxEntryBytes)) break
      keys = tableAfter(keys, decided.verdict)
      // With the fields of a later seed, the reducer's state may lack what `decode` gives to readers.
      if (code.isJson || replica.fields.later.length === 0)
        decisions.keep(entry, { before: replica, followed: decided, keys, tookMs: Math.max(0, time - begunAt) })
      if (isInstance(decided.thrown, InvalidState)) this.codecWatch.dispatch({ _tag: 'ResultRefused', replica })
      entries.push(entry)
      this.last = { entry, replica: decided.replica, keys }
      replica = decided.replica
      room -= entry.length
      if (time >= deadline || entry.length > Math.min(room, maxEntryBytes)) break
    }
    return entries
  }

  private runOf(entries: ReadonlyArray<Uint8Array>): Run {
    const [first] = entries
    if (first === undefined || first.length <= this.options.maxEntryBytes) return { pieces: [], entries }
    const [pieces, entry] = cutIntoPieces(first, this.options.maxEntryBytes)
    this.last = { ...this.last!, entry }
    return { pieces, entries: [entry] }
  }
}

const slowCommand = (tookMs: number, heartbeatMs: number, { isJson }: Code): string =>
  `A command has blocked the leader for ${Math.round(tookMs)} ms, which is longer than a heartbeat (${heartbeatMs} ms). ` +
  'If the reducer does long work, do that work before you propose, or split it into several commands. ' +
  (isJson
    ? 'A command also copies each object and array that it changes, so spread a large one over several small ones (docs/scan.md). '
    : 'The codec also encodes and decodes the whole state for each command, so keep a large state in the tables of a store. ') +
  'Repeats are not logged.'
