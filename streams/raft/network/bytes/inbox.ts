import { isBytes, shown } from '../../../../src/options/kind.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import type { Rejected } from '../network.js'
import type { EndpointSettings } from './options.js'
import { maxLateness, type Piece, pieceIn } from './piece.js'
import { type Missing, Reassembly } from './reassembly.js'
import { Recent } from './recent.js'
import { Seal } from './seal.js'

/** A piece may be overtaken by about this many others. */
const windowSize = 4_096
/** The room for unfinished parcels, in messages of the greatest length. */
const unfinishedMessages = 4

/** What is known of one run of a sender. */
export interface Sender {
  readonly id: NodeId
  readonly seal: Seal
  /** The highest number that has come, for each remainder by `windowSize`. */
  readonly seen: Float64Array
  /** The highest number of all. */
  newest: number
}

/** A piece that was meant for this server. `parcel` is null while that lacks other pieces. */
export interface Arrival {
  readonly _tag: 'Arrival'
  readonly sender: Sender
  readonly parcel: Uint8Array | null
  /** The length of the whole parcel, roughly. */
  readonly length: number
}

/** Opens and joins the pieces that arrive. It takes none twice, so recorded heartbeats cannot stand in for a leader. */
export class Inbox {
  private readonly senders = new Recent<Sender>()
  private readonly reassembly: Reassembly<Sender>

  constructor(private readonly settings: EndpointSettings) {
    this.reassembly = new Reassembly<Sender>(unfinishedMessages * settings.maxMessageBytes)
  }

  /** Null for what is ignored. It keeps no reference to `bytes`, and nothing of a sender without the secret. */
  take(bytes: unknown): Arrival | Rejected | null {
    const { id, cluster, secrets, scheduler } = this.settings
    if (!isBytes(bytes)) return rejected('frame', `\`arrived$\` must emit a Uint8Array, not ${shown(bytes)}.`)
    const piece = pieceIn(bytes)
    if (piece === null) return rejected('frame', 'Bytes have arrived that no server has sent. Pass on the bytes of each `send` unchanged.')
    if (piece.to !== id || piece.cluster !== cluster) return null
    if (piece.isSealed !== secrets.length > 0) return unproved(piece, `only ${piece.isSealed ? 'that server' : id} has a secret`)
    const link = piece.link.toString('latin1')
    const known = this.senders.get(link)
    const seal = known?.seal ?? new Seal(secrets, Buffer.from(piece.link))
    const body = seal.open(piece)
    if (body === null) return unproved(piece, 'they have another secret, or were changed on their way')
    const sender = known ?? { id: piece.from, seal, seen: new Float64Array(windowSize).fill(-1), newest: 0 }
    const slot = piece.number % windowSize
    const mayBeTaken = piece.number <= sender.seen[slot]! || piece.number < sender.newest - maxLateness
    // A piece that was sent again is old, but surely new if its parcel lacks it.
    if (mayBeTaken && !this.reassembly.lacks(sender, piece)) return null
    sender.seen[slot] = Math.max(sender.seen[slot]!, piece.number)
    sender.newest = Math.max(sender.newest, piece.number)
    this.senders.set(link, sender)
    return { _tag: 'Arrival', sender, parcel: this.reassembly.add(sender, piece, body, scheduler.now()), length: piece.count * body.length }
  }

  /** True while a parcel lacks pieces. */
  get isWaiting(): boolean {
    return this.reassembly.heldBytes > 0
  }

  /** The pieces for which their senders should be asked now. Call it often while the inbox waits. */
  missing(): ReadonlyArray<readonly [Sender, Missing]> {
    return this.reassembly.review(this.settings.scheduler.now())
  }
}

const rejected = (kind: Rejected['kind'], reason: string): Rejected => ({ _tag: 'Rejected', from: null, kind, reason })

const unproved = ({ from }: Piece, why: string): Rejected =>
  rejected('handshake', `Bytes in the name of ${from} were ignored, because ${why}. Give all servers the same secret.`)
