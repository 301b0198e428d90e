import { randomBytes } from 'node:crypto'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Sender } from './inbox.js'
import { maxQueued } from './outbox.js'
import type { Envelope, ByteMessage } from './byteMessage.js'
import { nonceBytes } from './fragment.js'

/*
 * A seal proves the secret, but a recording has that seal too. It may even come from a former cluster with the same
 * name. So a server hears a run of another server only after that run has repeated a fresh nonce:
 *
 *   sender     --a--b------------Proof--c--
 *   receiver   ----Challenge--------(ab)-c-     a and b wait, so the challenge loses no message
 */

/** Lets only the messages of runs through that have answered a challenge. */
export class Challenges {
  private readonly nonces = new WeakMap<Sender, Buffer>()
  private readonly proved = new WeakSet<Sender>()
  /** The messages of the other runs, oldest first. */
  private held: Array<{ readonly sender: Sender; readonly message: ByteMessage }> = []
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

  /** Returns the messages of this sender that may be heard now. */
  take(sender: Sender, message: ByteMessage): ReadonlyArray<ByteMessage> {
    const { kind } = message.envelope
    if (kind === 'Proof') return this.nonces.get(sender)?.equals(message.content) === true ? this.release(sender) : []
    if (kind === 'Challenge') this.post(sender.id, 'Proof', message.content)
    else if (this.proved.has(sender)) return [message]
    else this.hold(sender, message)
    if (!this.proved.has(sender)) this.challenge(sender)
    return []
  }

  /** Each message repeats the challenge, because the last one or its proof may be lost. */
  private challenge(sender: Sender): void {
    const nonce = this.nonces.get(sender) ?? randomBytes(nonceBytes)
    this.nonces.set(sender, nonce)
    this.post(sender.id, 'Challenge', nonce)
  }

  private hold(sender: Sender, message: ByteMessage): void {
    this.held.push({ sender, message })
    this.heldBytes += message.content.length
    while (this.heldBytes > this.maxHeldBytes || this.held.length > maxQueued.messages)
      this.heldBytes -= this.held.shift()!.message.content.length
  }

  private release(sender: Sender): ReadonlyArray<ByteMessage> {
    this.proved.add(sender)
    const messages = this.held.filter((one) => one.sender === sender).map(({ message }) => message)
    this.held = this.held.filter((one) => one.sender !== sender)
    for (const { content } of messages) this.heldBytes -= content.length
    return messages
  }
}
