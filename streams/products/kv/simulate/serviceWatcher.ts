import type { Subscription } from 'rxjs'
import { decodeUtf8 } from '../../../../src/platform.js'
import type { KeyChange } from '../../../../src/products/kv/keyValue.js'
import type { Client } from '../client/client.js'
import { createClient } from '../client/createClient.js'
import type { KvChanges, KvEvent } from '../client/items.js'
import { WatchError } from '../watchError.js'
import { seeded } from '../../../testing/random.js'
import type { SimulationContext } from '../../../testing/simulate/context.js'
import { oneOf, whole } from '../../../testing/simulate/random.js'
import { prefixes, textOf } from './operation.js'
import type { ServiceGroup } from './serviceClient.js'
import { transportOver } from './transport.js'
import type { Truth } from './truth.js'

/** How long a program watches before it starts anew, from where it was. */
const lifetimeMs = { min: 1_000, max: 20_000 }

export interface WatcherOptions {
  readonly seed: number
  readonly context: SimulationContext
  readonly group: Pick<ServiceGroup, 'network' | 'servers'>
  readonly truth: Truth
  /** The highest revision that a client had heard of by now. */
  readonly heardOf: () => number
}

/**
 * I16: a watch of the service gets each change with its prefix once, in order, also after a change of server or a new
 * start of its program.
 */
export class ServiceWatcher {
  static readonly violated = 'a watch of the service gets every change, in order and once'
  private readonly random: () => number
  private readonly prefix: string
  private readonly client: Client
  /** The first revision that it has not got. Null: it watches from now on, and got nothing yet. */
  private next: number | null
  private watching: Subscription | undefined

  constructor(private readonly options: WatcherOptions) {
    const { seed, group, context } = options
    this.random = seeded(seed)
    this.prefix = oneOf(this.random, ['', ...prefixes])
    this.next = this.random() < 0.5 ? 1 : null
    const random = seeded(Math.floor(this.random() * 2 ** 32))
    const { scheduler } = context
    this.client = createClient({
      transport: transportOver(group.network),
      endpoints: group.servers,
      scheduler,
      random,
      attemptTimeoutMs: 1_000,
      watchIdleMs: 2_000,
    })
    scheduler.schedule(() => this.watch(), whole(this.random, lifetimeMs))
  }

  private watch(): void {
    const { context, heardOf } = this.options
    const { observer, scheduler } = context
    const from = this.next
    const heard = heardOf()
    const see = (changes: KvChanges): void => {
      observer.catchUp()
      if (this.next === null && changes.revision <= heard) this.fail(`it begins with revision ${changes.revision}, which was known before`)
      this.see(changes)
    }
    this.watching?.unsubscribe()
    this.watching = this.client.watch(this.prefix, from === null ? {} : { fromRevision: from }).subscribe({
      next: (changes) => observer.attempt(() => see(changes)),
      error: (error: unknown) => observer.attempt(() => this.failed(error)),
    })
    scheduler.schedule(() => this.watch(), whole(this.random, lifetimeMs))
  }

  private see({ revision, events }: KvChanges): void {
    const { truth } = this.options
    const next = this.next ?? revision
    const missed = this.missed(next, revision - 1)
    const right = this.changesAt(revision).map(lineOf)
    const received = events.map((event) => lineOfEvent(event, revision))
    if (revision < next) this.fail(`it is told revision ${revision}, and had all before ${next}`)
    else if (revision > truth.revision) this.fail(`it is told revision ${revision}, and the log makes only ${truth.revision}`)
    else if (missed !== null) this.fail(`it is told revision ${revision}, and missed ${missed}`)
    else if (received.join() !== right.join())
      this.fail(`at revision ${revision} it is told ${received.join()}, and the log says ${right.join()}`)
    this.next = revision + 1
  }

  private changesAt(revision: number): ReadonlyArray<KeyChange> {
    return this.options.truth.changesAt(revision).filter(({ key }) => key.startsWith(this.prefix))
  }

  /** The first revision of these that changed something with the prefix; null if there is none. */
  private missed(from: number, to: number): number | null {
    for (let revision = from; revision <= to; revision++) if (this.changesAt(revision).length > 0) return revision
    return null
  }

  /** True if there are changes that it has not received yet. A program that has not begun misses nothing. */
  get isBehind(): boolean {
    return this.watching !== undefined && this.next !== null && this.missed(this.next, this.options.truth.revision) !== null
  }

  get receivedUpTo(): string {
    return `in the end, a watch of "${this.prefix}" has nothing from revision ${this.next} on, and the log makes ${this.options.truth.revision}`
  }

  /**
   * Only forgotten revisions end a watch. The program goes on with what there is. A watch "from now on" may end so,
   * too: what came after its call was forgotten before it reached a server.
   */
  private failed(error: unknown): void {
    const reason = error instanceof WatchError ? error.reason : null
    if (reason?._tag !== 'Compacted' || (this.next !== null && this.next >= this.options.truth.compactRevision))
      return this.fail(`before revision ${this.next} it ends: ${String(error)}`)
    this.next = reason.compactRevision
    this.watch()
  }

  private fail(what: string): void {
    this.options.context.observer.fail(ServiceWatcher.violated, `a watch of "${this.prefix}": ${what}`)
  }
}

const lineOf = ({ _tag, key, revision, kv }: KeyChange): string => `${_tag} ${key} ${revision} ${textOf(kv) ?? ''}`

const lineOfEvent = (event: KvEvent, revision: number): string =>
  event._tag === 'Put'
    ? `Put ${event.item.key} ${event.item.modRevision} ${decodeUtf8(event.item.value)}`
    : `Delete ${event.key} ${revision} `
