import { randomBytes } from 'node:crypto'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Sender } from './inbox.js'
import { maxQueued } from './outbox.js'
import type { Envelope, Parcel } from './parcel.js'
import { nonceBytes } from './piece.js'

/*
 * A seal proves the secret, but a recording has that seal too. It may even come from a former cluster with the same
 * name. So a server hears a run of another server only after that run has repeated a fresh nonce:
 *
 *   sender     --a--b------------Proof--c--
 *   receiver   ----Challenge--------(ab)-c-     a and b wait, so the challenge loses no message
 */

/** Lets only the parcels of runs through that have answered a challenge. */
export class Challenges {
  private readonly nonces = new WeakMap<Sender, Buffer>()
  private readonly proved = new WeakSet<Sender>()
  /** The parcels of the other runs, oldest first. */
  private held: Array<{ readonly sender: Sender; readonly parcel: Parcel }> = []
  private heldBytes = 0

  constructor(
    private readonly maxHeldBytes: number,
    private readonly post: (to: NodeId, kind: Envelope['kind'], content: Uint8Array) => void,
  ) {}

  /** Makes that server challenge this one, and so begins both proofs before a message has to wait for them. */
  greet(to: NodeId): void {
    this.post(to, 'Challenge', new Uint8Array(0))
  }

  isProved(sender: Sender): boolean {
    return this.proved.has(sender)
  }

  /** Returns the parcels of this sender that may be heard now. */
  take(sender: Sender, parcel: Parcel): ReadonlyArray<Parcel> {
    const { kind } = parcel.envelope
    if (kind === 'Proof') return this.nonces.get(sender)?.equals(parcel.content) === true ? this.release(sender) : []
    if (kind === 'Challenge') this.post(sender.id, 'Proof', parcel.content)
    else if (this.proved.has(sender)) return [parcel]
    else this.hold(sender, parcel)
    if (!this.proved.has(sender)) this.challenge(sender)
    return []
  }

  /** Each parcel repeats the challenge, because the last one or its proof may be lost. */
  private challenge(sender: Sender): void {
    const nonce = this.nonces.get(sender) ?? randomBytes(nonceBytes)
    this.nonces.set(sender, nonce)
    this.post(sender.id, 'Challenge', nonce)
  }

  private hold(sender: Sender, parcel: Parcel): void {
    this.held.push({ sender, parcel })
    this.heldBytes += parcel.content.length
    while (this.heldBytes > this.maxHeldBytes || this.held.length > maxQueued.parcels)
      this.heldBytes -= this.held.shift()!.parcel.content.length
  }

  private release(sender: Sender): ReadonlyArray<Parcel> {
    this.proved.add(sender)
    const parcels = this.held.filter((one) => one.sender === sender).map(({ parcel }) => parcel)
    this.held = this.held.filter((one) => one.sender !== sender)
    for (const { content } of parcels) this.heldBytes -= content.length
    return parcels
  }
}
