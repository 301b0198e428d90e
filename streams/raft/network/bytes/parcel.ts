import * as t from 'io-ts'
import { Incarnation } from '../../../../src/raft/ids.js'
import { Run } from '../../../../src/raft/state/runs.js'
import { unlessThrown } from '../../../../src/thrown.js'
import { joined } from './piece.js'

/*
 * The bytes that pieces carry:
 *
 *   length of the envelope u32 | envelope as JSON | content
 *
 * There is no connection, so each parcel has all that the greeting of TCP says once.
 */

const Envelope = t.type({
  /** The content is a message of Raft, the nonce of a challenge or of its proof, or a step of a replica's probe. */
  kind: t.keyof({ Message: null, Challenge: null, Proof: null, Knock: null, Ticket: null, Probe: null, Answer: null }),
  /** The `clusterId` of a replica's founding. It is empty under `createRaft`, and null between two foundings. */
  founding: t.union([t.string, t.null]),
  incarnation: t.union([Incarnation, t.null]),
  run: t.union([Run, t.null]),
  constants: t.record(t.string, t.number),
})
export type Envelope = t.TypeOf<typeof Envelope>

export interface Parcel {
  readonly envelope: Envelope
  readonly content: Uint8Array
}

const lengthBytes = 4

/** An envelope has some hundred bytes. The bounds for waiting parcels count only their content, so it needs its own. */
const maxEnvelopeBytes = 4_096

export const encodeParcel = ({ envelope, content }: Parcel): Uint8Array => {
  const json = Buffer.from(JSON.stringify(envelope))
  const length = Buffer.allocUnsafe(lengthBytes)
  length.writeUInt32BE(json.length)
  return joined([length, json, content])
}

/** Null if the bytes are no parcel of this release. */
export const parcelIn = (bytes: Uint8Array): Parcel | null =>
  unlessThrown(() => {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    const length = buffer.readUInt32BE()
    if (length > maxEnvelopeBytes) return null
    const end = lengthBytes + length
    const envelope: unknown = JSON.parse(buffer.toString('utf8', lengthBytes, end))
    return Envelope.is(envelope) ? { envelope, content: bytes.subarray(end) } : null
  }) ?? null
