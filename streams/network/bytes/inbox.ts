import { isBytes, shown } from '../../../src/options/kind.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Rejected } from '../network.js'
import type { EndpointSettings } from './options.js'
import { maxLateness, type Fragment, fragmentIn } from './fragment.js'
import { type Missing, Reassembly } from './reassembly.js'
import { Recent } from './recent.js'
import { Seal } from './seal.js'

/** A fragment may be overtaken by about this many others. */
const windowSize = 4_096
/** The room for unfinished messages, as a number of messages of the greatest length. */
const unfinishedMessages = 4

/**
 * A message waits this long at most for an earlier one. If a heartbeat overtook a long request, its follower would
 * refuse it, and the leader would send all again. The wait must stay far below an election timeout.
 */
const maxHoldMs = 150

/** What is known of one run of a sender. */
export interface Sender {
  readonly id: NodeId
  readonly seal: Seal
  /** The highest number that has come, for each remainder by `windowSize`. */
  readonly seen: Float64Array
  /** The highest number of all. */
  newest: number
}

/** A fragment that was meant for this server. `message` is null while that lacks other fragments. */
export interface Arrival {
  readonly _tag: 'Arrival'
  readonly sender: Sender
  readonly message: Uint8Array | null
  /** The length of the whole message, roughly. */
  readonly length: number
}

/** Opens and joins the fragments that arrive. It takes none twice, so recorded heartbeats cannot imitate a leader. */
export class Inbox {
  private readonly senders = new Recent<Sender>()
  private readonly reassembly: Reassembly<Sender>
  /** The whole messages that wait for an earlier one, by the numbers of their fragments. */
  private held: Array<{ readonly arrival: Arrival; readonly first: number; readonly at: number }> = []

  constructor(private readonly settings: EndpointSettings) {
    this.reassembly = new Reassembly<Sender>(unfinishedMessages * settings.maxMessageBytes)
  }

  /** Returns what may be heard now. It keeps no reference to `bytes`, and nothing of a sender without the secret. */
  take(bytes: unknown): ReadonlyArray<Arrival> | Rejected {
    const { id, cluster, secrets, scheduler } = this.settings
    if (!isBytes(bytes)) return rejected('frame', `\`arrived$\` must emit a Uint8Array, not ${shown(bytes)}.`)
    const fragment = fragmentIn(bytes)
    if (fragment === null)
      return rejected('frame', 'Bytes have arrived that no server has sent. Pass on the bytes of each `send` unchanged.')
    if (fragment.to !== id || fragment.cluster !== cluster) return []
    if (fragment.isSealed !== secrets.length > 0) return unproved(fragment, `only ${fragment.isSealed ? 'that server' : id} has a secret`)
    const link = fragment.link.toString('latin1')
    const known = this.senders.get(link)
    const seal = known?.seal ?? new Seal(secrets, Buffer.from(fragment.link))
    const body = seal.open(fragment)
    if (body === null) return unproved(fragment, 'they have another secret, or were changed on their way')
    const sender = known ?? { id: fragment.from, seal, seen: new Float64Array(windowSize).fill(-1), newest: 0 }
    const slot = fragment.number % windowSize
    const mayBeTaken = fragment.number <= sender.seen[slot]! || fragment.number < sender.newest - maxLateness
    // A fragment that was sent again is old, but surely new if its message lacks it.
    if (mayBeTaken && !this.reassembly.lacks(sender, fragment)) return []
    sender.seen[slot] = Math.max(sender.seen[slot]!, fragment.number)
    sender.newest = Math.max(sender.newest, fragment.number)
    this.senders.set(link, sender)
    const message = this.reassembly.add(sender, fragment, body, scheduler.now())
    const arrival: Arrival = { _tag: 'Arrival', sender, message, length: fragment.count * body.length }
    if (message === null || !this.isWaiting) return [arrival]
    const first = fragment.number - fragment.index
    this.held.splice(this.held.findLastIndex((one) => one.first < first) + 1, 0, { arrival, first, at: scheduler.now() })
    return this.release()
  }

  /** True while a message lacks fragments, or waits for one that does. */
  get isWaiting(): boolean {
    return this.reassembly.heldBytes > 0 || this.held.length > 0
  }

  /** The messages that wait no longer. Call it often while the inbox waits. */
  release(): ReadonlyArray<Arrival> {
    const since = this.held.length > windowSize ? Infinity : this.settings.scheduler.now() - maxHoldMs
    const { free = [], waiting = [] } = Object.groupBy(this.held, ({ arrival, first, at }) =>
      at > since && this.reassembly.growsBefore(arrival.sender, first, since) ? 'waiting' : 'free',
    )
    this.held = waiting
    return free.map(({ arrival }) => arrival)
  }

  /** The fragments for which their senders should be asked now. Call it often while the inbox waits. */
  missing(): ReadonlyArray<readonly [Sender, Missing]> {
    return this.reassembly.review(this.settings.scheduler.now())
  }
}

const rejected = (kind: Rejected['kind'], reason: string): Rejected => ({ _tag: 'Rejected', from: null, kind, reason })

const unproved = ({ from }: Fragment, why: string): Rejected =>
  rejected('handshake', `Bytes in the name of ${from} were ignored, because ${why}. Give all servers the same secret.`)
