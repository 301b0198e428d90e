import { Duplex } from 'node:stream'
import { Subscription } from 'rxjs'
import { whole } from '../../simulate/random.js'
import type { Process } from '../runtime/process.js'

const latencyMs = { min: 5, max: 60 }
const segmentBytes = 16_384

/** A user's way to the internet. */
export class Link {
  /** Null: online. Offline, connections are reset, or they carry nothing and stay open. */
  outage: 'reset' | 'silent' | null = null
  bytesPerMs = Infinity
  sentBytes = 0
  /** The time of the last call. */
  connectedAt = 0
  readonly ends = new Set<End>()

  /** The ends of a new TCP connection at the page and at the server. The latter is null if the call does not arrive. */
  connect(page: Process, server: Process | undefined): readonly [Duplex, Duplex | null] {
    const delayMs = whole(page.random, latencyMs)
    this.connectedAt = page.run.time.now
    const near = new End(page, this, delayMs)
    if (this.outage === null && server !== undefined) {
      near.other = new End(server, this, delayMs)
      near.other.other = near
    } else if (this.outage !== 'silent') near.receive(delayMs, () => near.destroy())
    return [near, near.other]
  }

  /** Ends the present connections. */
  cut(outage: 'reset' | 'silent'): void {
    for (const end of this.ends) {
      end.other = null
      if (outage === 'reset') end.receive(0, () => end.destroy())
    }
  }
}

/** One end of a connection. Its events run as code of its owner. */
class End extends Duplex {
  other: End | null = null
  private readonly arriving: (() => void)[] = []
  private readonly hangUp = new Subscription(() => {
    this.link.ends.delete(this)
    this.send((other) => other.destroy())
  })

  constructor(
    private readonly owner: Process,
    private readonly link: Link,
    private readonly delayMs: number,
  ) {
    super()
    link.ends.add(this)
    owner.lifetime.add(this.hangUp)
  }

  /** Keeps the order, also if the owner stands still meanwhile. */
  receive(afterMs: number, arrive: () => void): void {
    this.arriving.push(arrive)
    this.owner.after(afterMs, () => this.arriving.shift()!())
  }

  override _read(): void {
    // The other end pushes.
  }

  override _writev(chunks: ReadonlyArray<{ readonly chunk: Buffer }>, done: () => void): void {
    this.transmit(Buffer.concat(chunks.map(({ chunk }) => chunk)), done)
  }

  override _final(done: () => void): void {
    this.send((other) => other.push(null))
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.hangUp.unsubscribe()
    done(error)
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
