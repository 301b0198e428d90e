import type { Observable } from 'rxjs'
import { anonymous, isQuery } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import { type Key, key } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { Client } from '../client/client.js'
import { createClient } from '../client/createClient.js'
import type { Outcome } from '../client/outcome.js'
import { seeded } from '../../../testing/random.js'
import type { SimulationContext } from '../../../testing/simulate/context.js'
import { oneOf, whole } from '../../../testing/simulate/random.js'
import type { Asked } from '../../../testing/simulate/observer.js'
import { askAnywhere } from './anywhere.js'
import type { ServiceNetwork } from './network.js'
import { drawOperation, type ServiceOperation } from './operation.js'
import { transportOver } from './transport.js'

/** The time limit for an operation. A write that is given up has an unknown outcome. */
const timeoutMs = 6_000
const lookEveryMs = 50
/** The shares of the operations that go to any server, and not through our client. */
const anywhere = { reads: 0.7, writes: 0.3 }

/** What the clients of one simulation share. */
export interface ServiceGroup {
  readonly areCalling: boolean
  readonly network: ServiceNetwork
  /** True if a write with an idempotency key may be tried again. */
  readonly remembersKeys: boolean
  /** The version of each key that a client saw last. */
  readonly known: ReadonlyMap<Key, KeyValue | null>
  /** The servers that can be asked now. */
  readonly servers: ReadonlyArray<string>
  ended(asked: Asked & { readonly command: ServiceOperation }, outcome: Outcome): void
}

/** A user of the service: one operation after another, at its own pace, with our client or without it. */
export class ServiceClient {
  private readonly random: () => number
  private readonly client: Client
  private serial = 0
  private nextCallAt: number
  isIdle = true

  constructor(
    private readonly id: number,
    seed: number,
    private readonly everyMs: number,
    private readonly context: SimulationContext,
    private readonly group: ServiceGroup,
  ) {
    this.random = seeded(seed)
    const { scheduler } = context
    const random = seeded(Math.floor(this.random() * 2 ** 32))
    const transport = transportOver(group.network)
    this.client = createClient({ transport, endpoints: group.servers, scheduler, random, timeoutMs, attemptTimeoutMs: 1_000 })
    this.nextCallAt = Math.floor(this.random() * everyMs)
    this.callLater()
  }

  private callLater(): void {
    const { scheduler, observer } = this.context
    scheduler.schedule(() => observer.attempt(() => this.call()), Math.max(1, this.nextCallAt - scheduler.now()))
  }

  private call(): void {
    const { context, group, random, everyMs } = this
    const call = context.scheduler.now()
    this.nextCallAt = call + (group.areCalling ? whole(random, { min: everyMs >> 1, max: everyMs + (everyMs >> 1) }) : lookEveryMs)
    if (!group.areCalling) return this.callLater()
    const serial = ++this.serial
    const command = drawOperation(random, `${this.id}.${serial};`, group.known)
    this.isIdle = false
    this.send(command).subscribe((outcome) =>
      context.observer.attempt(() => {
        this.isIdle = true
        group.ended({ client: this.id, serial, command, call }, outcome)
        this.callLater()
      }),
    )
  }

  private send({ command }: ServiceOperation): Observable<Outcome> {
    const { random, group, serial } = this
    const { scheduler } = this.context
    const reads = isQuery(command)
    const part = reads ? anywhere.reads : group.remembersKeys ? anywhere.writes : 0
    if (random() >= part) return this.client.execute(command)
    const caller: Caller = reads ? anonymous : { _tag: 'Once', idempotencyKey: key(`${this.id}.${serial}`) }
    const server = (): string => oneOf(random, group.servers)
    const consistency = serial % 2 === 0 ? 'linearizable' : 'lease'
    return askAnywhere({ caller, command }, { network: group.network, scheduler, random, server, consistency, timeoutMs })
  }
}
