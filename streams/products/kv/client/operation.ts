import { either } from 'fp-ts'
import { AsyncSubject } from 'rxjs'
import { anonymous, isRead, type KvCommand } from '../../../../src/products/kv/command.js'
import type { HistoryId } from '../../../../src/products/kv/ids.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { Signal } from '../../../base/abort.js'
import type { ClientTuning } from './options.js'
import { abortedWith, type ClientFailure, closed, indeterminate, malformed, type Outcome, unavailable } from './outcome.js'
import type { Ticket } from '../../service/session.js'

/** An operation from its call to its outcome. */
export class Operation {
  readonly outcome$ = new AsyncSubject<Outcome>()
  readonly reads: boolean
  readonly bytes: number
  readonly deadline: number
  /** Null for reads, without a session, and before its first attempt. */
  ticket: Ticket | null = null
  /** True while it is in a batch without an answer. */
  isAway = false
  /** True if an earlier attempt may have arrived. */
  mayBeApplied = false
  /** The servers at which the client has stopped waiting for an earlier attempt. */
  lateAt: Set<string> | undefined
  /** True for a read that must not see the writes after it: it finds where a watch begins. */
  isBarrier = false
  attempts = 0
  hasEnded = false

  constructor(
    readonly command: KvCommand,
    readonly timeoutMs: number,
    { scheduler }: Pick<ClientTuning, 'scheduler'>,
    readonly signal?: Signal,
  ) {
    this.deadline = scheduler.now() + timeoutMs
    this.reads = isRead(command)
    this.bytes = bytesOf(command)
  }

  /**
   * The bytes to send, to a cluster with this history if one is known. Left if the command is malformed, for example
   * with half a revision.
   */
  encode(history: HistoryId | null): either.Either<ClientFailure, Uint8Array> {
    const caller = this.ticket === null ? anonymous : this.ticket.session.caller(this.ticket.serial)
    return either.tryCatch(() => encodeRequest({ caller, command: this.command, ...(history !== null && { history }) }), malformed)
  }

  /**
   * True if it may be tried again although it may have arrived. Opening a session twice does no harm: the spare one
   * expires.
   */
  isRepeatable(): boolean {
    return this.reads || this.ticket !== null || this.command._tag === 'Register'
  }

  /** The outcome of an operation that the client gives up. */
  outcomeAt(giving: 'deadline' | 'close' | 'abort', why: string | null): Outcome {
    const mayBeApplied = !this.reads && (this.mayBeApplied || this.isAway)
    if (giving === 'abort') return abortedWith(this.signal?.reason, mayBeApplied)
    if (mayBeApplied) return indeterminate(giving === 'deadline' ? `no answer came within ${this.timeoutMs} ms` : 'this client was closed')
    return giving === 'close' ? closed : unavailable(this.timeoutMs, why)
  }

  /** It goes to another group, with another session. */
  beginAnew(): void {
    this.ticket?.session.release(this.ticket.serial)
    this.ticket = null
    this.mayBeApplied = false
    this.attempts = 0
  }

  end(outcome: Outcome): void {
    this.hasEnded = true
    this.ticket?.session.release(this.ticket.serial)
    this.outcome$.next(outcome)
    this.outcome$.complete()
  }
}

/** The approximate size of a command in a batch. */
const bytesOf = (command: KvCommand): number => {
  if (command._tag !== 'Txn') return 64 + ('value' in command ? command.value.length : 0)
  return [...command.success, ...command.failure].reduce((bytes, op) => bytes + bytesOf(op), 64 + 64 * command.compares.length)
}
