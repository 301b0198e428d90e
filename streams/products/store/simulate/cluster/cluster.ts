import { Subject, Subscription } from 'rxjs'
import { type MemoryNetwork, memoryNetwork } from '../../../../network/memory/memoryNetwork.js'
import type { Store } from '../../createStore.js'
import { DispatchError } from '../../dispatch/dispatch.js'
import type { State } from '../../../../../src/values/state.js'
import { newestLeader } from '../../../../testing/checkers/recovers.js'
import { Alarm } from '../../../../testing/simulate/alarm.js'
import type { Target } from '../../../../testing/simulate/faults/fault.js'
import { nameOf } from '../../../../testing/simulate/names.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { AnyApp } from '../application.js'
import { StoreChecks } from '../checks/checks.js'
import { type Process, randomFor } from '../../../../testing/runtime/process.js'
import { userCodes } from '../users/code.js'
import { Bucket } from './bucket.js'
import { AppMachine, type Proposal, type Running } from './machine.js'
import type { StoreRun } from '../story.js'

/** The time without faults after which the cluster must have done what is awaited. */
export const progressWithinMs = 120_000
/** The time after a fault in which the protocol does not rest. Healing takes less. */
const healingMs = 10_000
/** Without faults, a message and the write that it causes take less. */
const quietMs = 12
const requestMs = { min: 1, max: 20 }

/** The machines of an application, and their network. */
export class Cluster implements Target<AppMachine> {
  readonly machines: AppMachine[] = []
  readonly network: MemoryNetwork
  readonly conditions: Target['conditions']
  readonly observer = { unreachable: 0 }
  readonly bucket = new Bucket()
  readonly checks: StoreChecks
  readonly userCodeOf: ReturnType<typeof userCodes>
  /** Emits each replica when it is open. */
  readonly opened$ = new Subject<Running>()
  /** Emits each entry that a store is about to propose. */
  readonly proposing$ = new Subject<Proposal>()
  /** A release whose migration was edited after the activation. A replica with it may stop. */
  edited: AppMachine['release'] | null = null
  /** The number of faults and acts of the operator that go on. */
  disturbances = 0
  /** The time at which the last one began or ended. */
  disturbedAt = 0
  private readonly claims = new Set<string>()

  constructor(
    readonly app: AnyApp,
    readonly run: StoreRun,
    readonly operator: Process,
  ) {
    const random = randomFor(run.seed, 'network')
    // Every fifth cluster spans regions, so its replicas send batches ahead.
    const delayMs = run.seed % 5 === 0 ? { min: 19, max: 21 } : { min: 1, max: 5 }
    const tellsEnds = random() < 0.5
    this.conditions = { calmDelayMs: delayMs, tellsEnds, tuning: app }
    this.network = memoryNetwork({ scheduler: run.time.protocol, random, delayMs, tellsEnds })
    this.checks = new StoreChecks(app, run)
    this.userCodeOf = userCodes(app)
    this.restWhenIdle()
  }

  get servers(): ReadonlyArray<AppMachine> {
    return this.machines.filter(({ isInUse }) => isInUse)
  }

  /** Takes a further machine into use: one that was used before, or a new one. */
  add(): AppMachine {
    const { machines, app } = this
    const id = nameOf(machines.length + 1)
    const release = machines[0]?.release ?? app.previous ?? app
    const machine = machines.find(({ isInUse }) => !isInUse) ?? new AppMachine(id, id, release, this)
    if (!machines.includes(machine)) machines.push(machine)
    return Object.assign(machine, { isInUse: true, release })
  }

  leader(): AppMachine | null {
    const { servers } = this
    const newest = newestLeader(servers.flatMap(({ server }) => server ?? []))
    return servers.find(({ id }) => id === newest?.id) ?? null
  }

  /** True for a replica that may stop, because it cannot follow an activation. Then it gets the right code. */
  hasWrongCode({ id, release }: AppMachine): boolean {
    if (release === this.edited) return true
    // The activation does not wait for a replica that is away without a vote.
    const hasNoVote = this.servers.some(({ running }) => running?.store.health().learners.includes(id) === true)
    return hasNoVote && release !== this.app && this.checks.hasAppVersion(this.checks.history.last)
  }

  readonly claim = (what: string): (() => void) | null => {
    if (this.claims.has(what)) return null
    this.claims.add(what)
    return () => void this.claims.delete(what)
  }

  /** Waits until nothing is lacking. The run fails if that takes too long without faults. */
  async waitFor(lacking: () => ReadonlyArray<string>): Promise<void> {
    const { time, story } = this.run
    const since = time.now
    while (lacking().length > 0) {
      if (time.now > Math.max(since, this.disturbedAt) + progressWithinMs)
        story.fail('progress', `After ${progressWithinMs} ms without a new fault: ${lacking().join(' ')}`)
      time.wake()
      await this.operator.sleep(100)
    }
  }

  allReady(): Promise<void> {
    return this.waitFor(() => this.servers.flatMap((machine) => machine.whyNotReady() ?? []))
  }

  /** Waits until each replica has applied, and given to its reader, all that any replica has now. */
  async allEqual(): Promise<void> {
    await this.allReady()
    const count = Math.max(2, this.checks.history.changes.length)
    await this.waitFor(() => this.servers.flatMap(({ id, volume }) => (volume.reader.count < count ? `${id} lacks changes.` : [])))
  }

  /** A replica that a load balancer may choose. Its probes are late, so the replica need not be ready. */
  anyReplica(random: () => number): Running | undefined {
    return oneOf(
      random,
      this.servers.flatMap(({ running, server }) => (server === null ? [] : running!)),
    )
  }

  /** Runs a route at a replica for a client. The answer is lost if the replica dies before it has arrived. */
  async request<T>(client: Process, route: (store: Store<State>) => T | Promise<T>): Promise<T> {
    let replica: Running | undefined
    do await client.sleep(whole(client.random, requestMs))
    while ((replica = this.anyReplica(client.random)) === undefined)
    const { process, store } = replica
    return new Promise((resolve, reject) => {
      const connection = new Subscription(() => client.after(1, () => reject(new DispatchError({ _tag: 'Indeterminate' }))))
      process.lifetime.add(connection)
      process.after(0, () => {
        const answer = (async () => route(store))()
        const arrive = (): void => {
          resolve(answer)
          connection.unsubscribe()
        }
        const send = (): unknown => process.after(whole(client.random, requestMs), arrive)
        answer.then(send, send)
      })
    })
  }

  private restWhenIdle(): void {
    const { time } = this.run
    const { stats } = this.network
    let sent = 0
    const alarm = new Alarm(time.protocol, () => {
      const isCalm = this.disturbances === 0 && time.now > this.disturbedAt + healingMs
      alarm.set(isCalm ? quietMs : 1_000)
      if (isCalm && stats.sent === sent && this.isIdle()) time.rest()
      sent = stats.sent
    })
    alarm.set(healingMs)
  }

  private isIdle(): boolean {
    const last = this.leader()?.server?.log.lastIndex
    return this.servers.every((machine) => machine.server?.lastApplied === last && machine.whyNotReady() === null)
  }
}
