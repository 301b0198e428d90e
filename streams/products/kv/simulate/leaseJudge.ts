import { defer, from, type Observable, tap } from 'rxjs'
import { either } from 'fp-ts'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { LeaseId } from '../../../../src/products/kv/ids.js'
import { decodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { Delivery, Transport } from '../transport.js'

/** How long each machine's clock has run. */
type Clocks = ReadonlyArray<number>

/** A server's promise to a client: the lease lives for one more time to live, at least from this moment on. */
interface Promised {
  readonly ttlMs: number
  readonly from: Clocks
}

/**
 * I20: no lease ends before one time to live has passed since the last request for it whose answer reached the client.
 * A new leader may give more time, and never less.
 *
 * The clock of a leader may be too fast. So the time must have passed on the clock of at least one machine: the leader
 * that ended the lease has waited for all of it.
 */
export class LeaseJudge {
  readonly name = 'no lease ends before its time, under any leader'
  /** A lease that ended too early, in words; null: there is none. */
  early: string | null = null
  private readonly asked = new Map<LeaseId, Clocks>()
  private readonly promised = new Map<LeaseId, Promised>()
  private readonly ended = new Map<LeaseId, Clocks>()
  /** Their clients ended these. */
  private readonly givenUp = new Set<LeaseId>()

  constructor(private readonly clocks: () => Clocks) {}

  /** The same transport. The judge hears what a client asks there, and the answers. */
  hears(transport: Transport): Transport {
    const send = (endpoint: string, requests: ReadonlyArray<Uint8Array>): Observable<Delivery> =>
      defer(() => {
        const sentAt = this.clocks()
        for (const request of requests) this.sent(commandIn(request), sentAt)
        return from(transport.send(endpoint, requests)).pipe(tap((delivery) => this.answered(delivery, sentAt)))
      })
    return { ...transport, send }
  }

  private sent(command: KvCommand, at: Clocks): void {
    if (command._tag === 'RevokeLease') this.givenUp.add(command.id)
    // A later try gets the result of the first one.
    if (command._tag === 'GrantLease' && !this.asked.has(command.id)) this.asked.set(command.id, at)
  }

  private answered(delivery: Delivery, sentAt: Clocks): void {
    for (const reply of delivery._tag === 'Answered' ? delivery.replies : []) {
      if (reply._tag !== 'LeaseGranted' && reply._tag !== 'LeaseRenewed') continue
      const { id, ttlMs } = reply
      this.promised.set(id, { ttlMs, from: reply._tag === 'LeaseGranted' ? this.asked.get(id)! : sentAt })
      this.compare(id)
    }
  }

  /** The log ends a lease. */
  ends(command: Uint8Array): void {
    const revoked = commandIn(command)
    if (revoked._tag !== 'RevokeLease' || this.ended.has(revoked.id)) return
    this.ended.set(revoked.id, this.clocks())
    this.compare(revoked.id)
  }

  private compare(id: LeaseId): void {
    const promised = this.promised.get(id)
    const ended = this.ended.get(id)
    if (promised === undefined || ended === undefined || this.givenUp.has(id)) return
    const livedMs = Math.max(...ended.map((ms, machine) => ms - promised.from[machine]!))
    if (livedMs < promised.ttlMs)
      this.early ??= `lease ${id} ended ${livedMs} ms after a request that gave it ${promised.ttlMs} ms, by the fastest clock`
  }
}

const commandIn = (request: Uint8Array): KvCommand => {
  const decoded = decodeRequest(request)
  if (either.isLeft(decoded)) throw new TypeError(decoded.left.reason)
  return decoded.right.command
}
