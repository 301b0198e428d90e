import { filter, firstValueFrom, from, interval, type ObservableInput, of, startWith, Subject, type Subscription, takeUntil } from 'rxjs'
import { canHaveMembers } from '../../../src/options/kind.js'
import { type Incarnation, type NodeId, nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { type Configuration, votersOnly } from '../../../src/raft/state/configuration.js'
import type { Run } from '../../../src/raft/state/runs.js'
import { newestVersion } from '../../../src/raft/state/version.js'
import { messageOf } from '../../../src/thrown.js'
import type { Network, NetworkEvent } from '../../network/network.js'
import { realClock } from '../../base/time/clock.js'
import type { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { numbered } from './everyMessage.js'
import { done } from './use.js'

/**
 * A new network for one test of `networkConformance`. The test lets the servers n1, n2 and n3 join. It also writes to
 * n4, which is not there.
 *
 * @example
 * const trial = (): NetworkTrial => {
 *   const scheduler = new VirtualScheduler()
 *   const network = memoryNetwork({ scheduler })
 *   return { join: (id) => network.join(id), scheduler }
 * }
 */
export interface NetworkTrial {
  /** The network as the server `id` sees it. `incarnation` is the name of its data directory. */
  readonly join: (id: string, incarnation: string) => Network
  /** The scheduler of the network, if its time is virtual. The suite moves it. Default: real time. */
  readonly scheduler?: VirtualScheduler
  /** Counts what is open below the network, such as subscriptions at a broker. With it, the suite finds a leak. */
  readonly subscriptions?: () => number
  /** Removes what the test leaves behind. */
  readonly end?: () => ObservableInput<unknown>
}

type Received = Extract<NetworkEvent, { readonly _tag: 'Received' }>

const incarnationOf = (id: string): Incarnation => id.charCodeAt(1).toString(16).padStart(32, '0') as Incarnation

const configuration = ((named: Configuration): Configuration => ({
  ...named,
  ...(named._tag === 'Simple' && { voters: named.voters.map(({ id }) => ({ id, incarnation: incarnationOf(id) })) }),
}))(votersOnly(['n1', 'n2', 'n3'].map(nodeId)))

/** The number of the messages that only find out whether a link is open. */
const probe = 0
const msBetweenTries = 5

/** A server that has joined. It keeps the messages and events that it got. */
export class Joined {
  readonly message$ = new Subject<Message>()
  readonly events: NetworkEvent[] = []
  run: Run
  private readonly lifetime: Subscription
  private failure: { readonly error: unknown } | null = null

  constructor(
    readonly id: NodeId,
    trial: NetworkTrial,
    readonly incarnation = incarnationOf(id),
  ) {
    this.run = { number: 3, nonce: incarnation, found: 5, written: 8, version: newestVersion, stateMachineVersion: 7 }
    const event$ = trial.join(id, incarnation)(this.message$, { incarnation, run: () => this.run, configuration$: of(configuration) })
    this.lifetime = from(event$).subscribe({
      next: (event) => this.events.push(event),
      error: (error: unknown) => (this.failure = { error }),
    })
  }

  send(to: NodeId, re: number, sender = this.id): void {
    this.message$.next(numbered(sender, to, re))
  }

  /** Counts a write in its run, and returns the new count. */
  write(): number {
    this.run = { ...this.run, written: this.run.written + 1 }
    return this.run.written
  }

  leave(): void {
    this.lifetime.unsubscribe()
  }

  /** What arrived, without the probes. */
  get received(): ReadonlyArray<Received> {
    return this.heard.filter(({ message }) => !isProbe(message))
  }

  /** The numbers of the messages that arrived from `sender`, without the probes. */
  numbersFrom(sender: NodeId): ReadonlyArray<number> {
    return this.received.flatMap(({ message }) => (message.from === sender && 're' in message ? [message.re] : []))
  }

  hears(sender: NodeId): boolean {
    return this.heard.some(({ message }) => message.from === sender && isProbe(message))
  }

  wasNotified(tag: 'Unreachable' | 'Ended', peer: NodeId): boolean {
    return this.events.some((event) => event._tag === tag && 'peer' in event && event.peer === peer)
  }

  throwIfFailed(): void {
    if (this.failure === null) return
    const { error } = this.failure
    const text = canHaveMembers(error) && !('message' in error) ? JSON.stringify(error) : messageOf(error)
    throw new Error(`the network of ${this.id} ended: ${text}`, { cause: error })
  }

  private get heard(): ReadonlyArray<Received> {
    return this.events.filter((event) => event._tag === 'Received')
  }
}

const isProbe = (message: Message): boolean => 're' in message && message.re === probe

/** Uses the network of one test. */
export class NetworkUse {
  /** What the test waits for, to explain a timeout. */
  awaited: string | null = null
  private readonly all: Joined[] = []
  private readonly ended$ = new Subject<void>()

  constructor(readonly trial: NetworkTrial) {}

  join(id: string, incarnation?: Incarnation): Joined {
    const joined = new Joined(nodeId(id), this.trial, incarnation)
    this.all.push(joined)
    return joined
  }

  /** Lets these servers join, and waits until each hears all others. */
  async connected<Ids extends ReadonlyArray<string>>(...ids: Ids): Promise<{ readonly [I in keyof Ids]: Joined }> {
    const servers = ids.map((id) => this.join(id))
    await this.meet(...servers)
    return servers as unknown as { readonly [I in keyof Ids]: Joined }
  }

  /** Waits until each of these hears all others from now on. */
  async meet(...servers: ReadonlyArray<Joined>): Promise<void> {
    for (const server of servers) server.events.length = 0
    await this.until(
      `A message between each two of ${servers.map(({ id }) => id).join(', ')}`,
      () => servers.every((server) => servers.every(({ id }) => id === server.id || server.hears(id))),
      () => {
        for (const server of servers) for (const { id } of servers) if (id !== server.id) server.send(id, probe)
      },
    )
  }

  now(): number {
    return (this.trial.scheduler ?? realClock).now()
  }

  /** Waits until `holds`, and does `act` before each look. */
  async until(awaited: string, holds: () => boolean, act: () => void = () => undefined): Promise<void> {
    this.awaited = awaited
    const look$ = interval(msBetweenTries, this.trial.scheduler ?? realClock).pipe(
      startWith(null),
      filter(() => {
        for (const server of this.all) server.throwIfFailed()
        if (!holds()) act()
        return holds()
      }),
      takeUntil(this.ended$),
    )
    await firstValueFrom(look$)
  }

  /** Waits until nothing new has arrived for so long, or until `holds`. */
  async silence(ms = 100, holds: () => boolean = () => false): Promise<void> {
    let known = -1
    let looks = 0
    await this.until('A pause between events', () => {
      if (holds()) return true
      // Keep-alives repeat the run for ever.
      const events = this.all.reduce((sum, { events }) => sum + events.filter(({ _tag }) => _tag !== 'RunHeard').length, 0)
      looks = events === known ? looks + 1 : 0
      known = events
      return looks * msBetweenTries >= ms
    })
  }

  async end(): Promise<void> {
    this.ended$.next()
    for (const server of this.all) server.leave()
    if (this.trial.end !== undefined) await done(this.trial.end())
  }
}
