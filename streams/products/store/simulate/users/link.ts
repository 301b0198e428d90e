import { Duplex } from 'node:stream'
import { Subscription } from 'rxjs'
import { whole } from '../../../../testing/simulate/random.js'
import type { Process } from '../../../../testing/runtime/process.js'

const latencyMs = { min: 5, max: 60 }
const segmentBytes = 16_384

/** A user's way to the internet. */
export class UserLink {
  /** Null: online. Offline, connections are reset, or they carry nothing and stay open. */
  outage: 'reset' | 'silent' | null = null
  bytesPerMs = Infinity
  sentBytes = 0
  /** The time of the last call. */
  connectedAt = 0
  /** The host to which a load balancer gives the next call. Null: the one that the page names. */
  nextHost: string | null = null
  readonly ends = new Set<End>()

  /** The ends of a new TCP connection at the page and at the server. The latter is null if the call does not arrive. */
  connect(page: Process, server: Process | undefined): readonly [Duplex, Duplex | null] {
    const delayMs = whole(page.random, latencyMs)
    this.connectedAt = page.run.time.now
    this.nextHost = null
    const near = new End('page', page, this, delayMs)
    if (this.outage === null && server !== undefined) {
      near.other = new End('server', server, this, delayMs)
      near.other.other = near
    } else if (this.outage !== 'silent') near.receive(delayMs, () => near.destroy())
    return [near, near.other]
  }

  /** A load balancer moves the page. */
  moveTo(host: string): void {
    this.nextHost = host
    this.cut('reset')
  }

  /** Resets the page's connections. A proxy holds what the page has sent, until the returned function is called. */
  resetAtPage(): () => void {
    const ends = [...this.ends]
    for (const end of ends)
      if (end.side === 'page') end.reset()
      else end.hold()
    return () => ends.forEach((end) => end.release())
  }

  /** Ends the present connections. */
  cut(outage: 'reset' | 'silent'): void {
    for (const end of this.ends) {
      end.other = null
      if (outage === 'reset') end.reset()
    }
  }
}

/** One end of a connection. Its events run as code of its owner. */
class End extends Duplex {
  other: End | null = null
  /** The number of arrivals that are held back. Null: they pass. */
  private held: number | null = null
  private readonly arriving: (() => void)[] = []
  private readonly hangUp = new Subscription(() => {
    this.link.ends.delete(this)
    this.send((other) => other.destroy())
  })

  constructor(
    readonly side: 'page' | 'server',
    private readonly owner: Process,
    private readonly link: UserLink,
    private readonly delayMs: number,
  ) {
    super()
    link.ends.add(this)
    owner.lifetime.add(this.hangUp)
  }

  /** Keeps the order, also if the owner stands still meanwhile. */
  receive(afterMs: number, arrive: () => void): void {
    this.arriving.push(arrive)
    this.owner.after(afterMs, this.deliver)
  }

  reset(): void {
    this.owner.after(0, () => this.destroy())
  }

  hold(): void {
    this.held ??= 0
  }

  release(): void {
    for (let i = 0; i < (this.held ?? 0); i++) this.owner.after(0, this.deliver)
    this.held = null
  }

  override _read(): void {
    // The other end pushes.
  }

  override _write(bytes: Buffer, _: unknown, done: () => void): void {
    this.transmit(bytes, done)
  }

  override _final(done: () => void): void {
    this.send((other) => other.push(null))
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.hangUp.unsubscribe()
    done(error)
  }

  private readonly deliver = (): void => {
    if (this.held !== null) this.held++
    else this.arriving.shift()!()
  }

  private transmit(bytes: Buffer, done: () => void): void {
    const segment = bytes.subarray(0, segmentBytes)
    this.owner.after(Math.floor(segment.length / this.link.bytesPerMs), () => {
      this.link.sentBytes += segment.length
      this.send((other) => other.push(segment))
      if (bytes.length > segmentBytes && !this.destroyed) this.transmit(bytes.subarray(segmentBytes), done)
      else done()
    })
  }

  private send(arrive: (other: End) => void): void {
    const { other } = this
    other?.receive(this.delayMs, () => other.other === this && !other.destroyed && arrive(other))
  }
}
