import { Subject } from 'rxjs'
import { present } from '../../../streams/base/rx/present.js'
import type { MemoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { founders } from '../../../streams/products/store/simulate/cluster/replica.js'
import type { Process } from '../../../streams/testing/runtime/process.js'
import { newestLeader } from '../../../streams/testing/checkers/recovers.js'
import { Host } from './host.js'
import { networkOf } from './network.js'
import { openScanShop } from './scanShop.js'
import type { Scene } from './scenes.js'
import { openStoreShop } from './storeShop.js'

const setUpMs = 30_000

/** Three voters, and the operator who acts on them. */
export class Cluster {
  readonly hosts: ReadonlyArray<Host>
  readonly network: MemoryNetwork
  readonly elected$ = new Subject<void>()
  private readonly electedAt: number[] = []

  constructor(
    readonly operator: Process,
    { kind, hasReports }: Scene,
  ) {
    const { run } = operator
    const openShop = kind === 'store' ? openStoreShop : openScanShop
    const onElected = (): void => this.elected$.next()
    this.elected$.subscribe(() => this.electedAt.push(this.now))
    this.network = networkOf(run, hasReports)
    this.hosts = founders.map((id) => new Host(id, { run, network: this.network, openShop, onElected }))
  }

  get now(): number {
    return this.operator.run.time.now
  }

  tell(what: string): void {
    this.operator.run.story.tell('test', what)
  }

  leader(): Host | null {
    const newest = newestLeader(this.hosts.flatMap(({ shop }) => (shop && present(shop.raft.state$)) ?? []))
    return this.hosts.find(({ id }) => id === newest?.id) ?? null
  }

  isSendingSnapshotTo({ id }: Host): boolean {
    const role = this.leader()?.use(({ raft }) => present(raft.state$)?.role)
    return role?._tag === 'Leader' && role.sending(id) !== undefined && role.follower(id)?.silentHeartbeats === 0
  }

  electionsSince(ms: number): number {
    return this.electedAt.filter((at) => at >= ms).length
  }

  /** Waits for a step of a scene's preparation. Throws if it does not come, because the scene would test nothing. */
  async waitUntil(what: string, isSo: () => boolean, everyMs = 100): Promise<void> {
    if (!(await this.operator.until(isSo, setUpMs, everyMs))) throw new Error(`The scene cannot begin before ${what}.`)
  }

  /** Resolves as soon as `host` leads, so an unfit replica has had no time to hand over again. */
  async giveLeadTo(host: Host): Promise<void> {
    const asking = setInterval(() => void this.leader()?.use(({ raft }) => raft.transferLeadership(host.id)), 100)
    await this.waitUntil(`${host.id} leads`, () => this.leader() === host, 1)
    clearInterval(asking)
  }
}
