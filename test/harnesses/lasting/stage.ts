import { take } from 'rxjs'
import type { Process } from '../../../streams/testing/runtime/process.js'
import { oneOf } from '../../../streams/testing/simulate/random.js'
import { Cluster } from './cluster.js'
import { Customers } from './customers.js'
import { Dashboard, type Poll } from './dashboard.js'
import type { Host } from './host.js'
import { type Position, positions, type Scene } from './scenes.js'

const pollEveryMs = 1_000
/** An unfit replica may lead for only a few milliseconds. So this many new leaders get commands at once. */
const greetedLeaders = 10

/**
 * Each small file costs further syncs. So a slow replica has the default sizes, unless its disk must also fail soon.
 */
const isOnlySlow = ({ slowness, faults }: Scene, position: Position): boolean => {
  const own = faults.filter(({ at }) => at === position)
  const isSlow = own.some(({ name }) => name === 'slowDisk') || faults.some(({ name }) => name === 'busy' || name === 'thinUplink')
  return slowness !== undefined || (isSlow && own.every(({ condition }) => condition.leaves !== 'nothing'))
}

/** The cluster of a scene with its customers and its dashboard. It begins and ends the faults, and judges nothing. */
export class Stage {
  readonly cluster: Cluster
  readonly customers: Customers
  readonly hosts: Readonly<Record<Position, Host>>
  private readonly dashboard: Dashboard

  constructor(
    readonly scene: Scene,
    private readonly operator: Process,
  ) {
    this.cluster = new Cluster(operator, scene)
    this.customers = new Customers(this.cluster)
    this.dashboard = new Dashboard(this.cluster)
    const leader = oneOf(operator.random, this.cluster.hosts)
    const [lower, higher] = this.cluster.hosts.filter((host) => host !== leader)
    this.hosts = { leader, lower: lower!, higher: higher! }
    for (const position of positions) this.hosts[position].hasSmallFiles = !isOnlySlow(scene, position)
  }

  /** Starts a healthy cluster that has served at each replica. */
  async open(): Promise<void> {
    const { cluster, customers, scene, hosts } = this
    cluster.tell(positions.map((position) => `${position} is ${hosts[position].id}`).join(', '))
    for (const position of positions) this.start(position, ['options'])
    await cluster.waitUntil('all are ready', () => cluster.hosts.every((host) => host.use(({ replica }) => replica.health().isReady)))
    customers.orderEverywhere()
    await cluster.waitUntil('all have served', () => cluster.hosts.every((host) => customers.isServed(0, host)))
    await cluster.giveLeadTo(hosts.leader)
    if (scene.commandEveryMs !== null) setInterval(() => customers.orderEverywhere(), scene.commandEveryMs)
    await this.operator.sleep(2_000 + Math.floor(this.operator.random() * 1_000))
  }

  async beginFaults(): Promise<void> {
    const { cluster, hosts } = this
    const { faults, linkFaults } = this.scene
    for (const { at } of faults.filter(({ condition }) => condition.release)) {
      cluster.tell(`deploys another release at ${hosts[at].id}`)
      this.start(at, ['options', 'release'])
      await this.operator.sleep(2_000)
    }
    for (const { condition, at } of faults) condition.prepare?.(hosts[at])
    await cluster.waitUntil('the damage is noticed', () => faults.every(({ condition, at }) => condition.isNoticed?.(hosts[at]) ?? true), 2)
    await cluster.giveLeadTo(hosts.leader)
    cluster.tell('begins the faults')
    cluster.elected$.pipe(take(greetedLeaders)).subscribe(() => this.operator.after(0, () => this.customers.orderEverywhere()))
    for (const {
      condition,
      between: [a, b],
    } of linkFaults)
      condition.begin(cluster.network, hosts[a].id, hosts[b].id)
    for (const { condition, at } of faults) condition.begin?.(hosts[at], this)
  }

  /** Removes the causes. It starts only the replicas that were stopped on purpose, or need another program. */
  async endFaults(): Promise<void> {
    const { cluster, hosts } = this
    const { faults } = this.scene
    const endAll = (): void => faults.forEach(({ condition, at }) => condition.end?.(hosts[at], this))
    cluster.tell('ends the faults')
    cluster.network.heal()
    endAll()
    for (const { at } of faults.filter(({ condition }) => condition.stops ?? condition.release)) this.start(at, ['options'])
    // A restarted replica may have read its damaged state from a snapshot.
    await this.operator.sleep(1_000)
    endAll()
  }

  /** Polls the dashboard for so long, or until a poll is enough. */
  async watch(forMs: number, isEnough: (poll: Poll) => boolean = () => false): Promise<ReadonlyArray<Poll>> {
    const polls = [await this.dashboard.poll()]
    for (let ms = 0; ms < forMs && !isEnough(polls.at(-1)!); ms += pollEveryMs) {
      await this.operator.sleep(pollEveryMs)
      polls.push(await this.dashboard.poll())
    }
    return polls
  }

  private start(position: Position, parts: ReadonlyArray<'options' | 'release'>): void {
    const own = this.scene.faults.filter(({ at }) => at === position).flatMap(({ condition }) => parts.map((part) => condition[part] ?? {}))
    this.hosts[position].start(own.reduce((all, part) => ({ ...all, ...part }), {}))
  }
}
