import * as t from 'io-ts'
import { joinIntoCopy } from '../../../src/bytes.js'
import { Incarnation } from '../../../src/raft/ids.js'
import { Run } from '../../../src/raft/state/runs.js'
import { unlessThrown } from '../../../src/thrown.js'

/*
 * The bytes that fragments carry:
 *
 *   length of the envelope u32 | envelope as JSON | content
 *
 * A byte message is an envelope with its content. A message of Raft is one kind of content.
 * There is no connection, so each one has all that the greeting of TCP says once. A bundle has several byte messages:
 *
 *   0 u32 | length of a message u32 | that message | length of the next u32 | …
 */

const Greeting = t.type({
  /**
   * The content is a message of Raft, the nonce of a challenge or of its proof, a step of a replica's probe, a request
   * for missing fragments, or the nonce of the receiver's run, which the sender refuses as a copy. A nudge is empty.
   */
  kind: t.keyof({
    Message: null,
    Challenge: null,
    Proof: null,
    Knock: null,
    Ticket: null,
    Probe: null,
    Answer: null,
    Missing: null,
    Nudge: null,
    Copy: null,
  }),
  /** The `clusterId` of a replica's founding. It is empty under `createRaft`, and null between two foundings. */
  founding: t.union([t.string, t.null]),
  incarnation: t.union([Incarnation, t.null]),
  run: t.union([Run, t.null]),
  constants: t.record(t.string, t.number),
})

/** From `protocol` 2 on, a server reads bundles, and the kinds `Missing`, `Nudge` and `Copy`. 0.9.0 names none. */
const Envelope = t.intersection([Greeting, t.partial({ protocol: t.number })])
export const newestProtocol = 2

export type Envelope = t.TypeOf<typeof Envelope>

export interface ByteMessage {
  readonly envelope: Envelope
  readonly content: Uint8Array
}

const lengthBytes = 4

/** An envelope has some hundred bytes. Bounds for waiting messages count only their content, so it needs its own. */
const maxEnvelopeBytes = 4_096

export const encodeByteMessage = ({ envelope, content }: ByteMessage): Uint8Array => {
  const json = Buffer.from(JSON.stringify(envelope))
  return joinIntoCopy([lengthOf(json.length), json, content])
}

const lengthOf = (length: number): Uint8Array => {
  const bytes = Buffer.allocUnsafe(lengthBytes)
  bytes.writeUInt32BE(length)
  return bytes
}

export const bundleOf = (messages: ReadonlyArray<Uint8Array>): Uint8Array =>
  joinIntoCopy([lengthOf(0), ...messages.flatMap((message) => [lengthOf(message.length), message])])

/** The length of a bundle of `count` messages whose lengths add up to `bytes`. */
export const bundledLength = (count: number, bytes: number): number => lengthBytes * (count + 1) + bytes

/** The messages in a bundle, or the bytes themselves if they are none. */
export const unbundled = (bytes: Uint8Array): ReadonlyArray<Uint8Array> => {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  if (bytes.length < lengthBytes || view.getUint32(0) !== 0) return [bytes]
  const messages: Uint8Array[] = []
  for (let at = lengthBytes; at + lengthBytes <= bytes.length;) {
    const end = at + lengthBytes + view.getUint32(at)
    // A copy, or an entry that the log keeps would keep the whole bundle.
    messages.push(bytes.slice(at + lengthBytes, end))
    at = end
  }
  return messages
}

/** Null if the bytes are not a message of this release. */
export const byteMessageIn = (bytes: Uint8Array): ByteMessage | null =>
  unlessThrown(() => {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    const length = buffer.readUInt32BE()
    if (length > maxEnvelopeBytes) return null
    const end = lengthBytes + length
    const envelope: unknown = JSON.parse(buffer.toString('utf8', lengthBytes, end))
    return Envelope.is(envelope) ? { envelope, content: bytes.subarray(end) } : null
  }) ?? null
