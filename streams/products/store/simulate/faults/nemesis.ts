import { seeded } from '../../../../testing/random.js'
import type { PlannedStoreFault, StoreFaultName } from '../options.js'
import type { Scene } from './fault.js'
import { faults } from './plan.js'

/** After this time, the messages that a fault has delayed have arrived, and `/readyz` knows of it. */
const aftermathMs = 3_000

/** Begins the faults of a plan, and counts those that had an effect. */
export class Nemesis {
  readonly counts: Partial<Record<StoreFaultName, number>> = {}
  readonly begun: PlannedStoreFault[] = []
  private readonly ongoing = new Map<Promise<void>, StoreFaultName>()

  constructor(readonly scene: Scene) {}

  /** Resolves when all faults are over. The time of the plan stands still while an act is alone. */
  async follow(plan: ReadonlyArray<PlannedStoreFault>): Promise<void> {
    const { operator, app, run } = this.scene.cluster
    let reachedMs = 0
    for (const planned of plan) {
      const [name, atMs] = planned
      const { turn } = faults[name]
      await operator.sleep(atMs - reachedMs)
      reachedMs = atMs
      if (turn === 'operator' && [...this.ongoing.values()].some((other) => faults[other].turn === turn)) continue
      this.begun.push(planned)
      if (turn === 'alone') await this.allOver().then(() => operator.sleep(aftermathMs))
      this.begin(planned)
      if (turn === 'alone') await this.allOver()
    }
    await operator.sleep(this.scene.options.durationMs - reachedMs)
    await this.allOver()
    if (app.previous !== undefined) this.begin(['deploy', 0, 0, run.seed])
    await this.allOver()
  }

  private allOver(): Promise<unknown> {
    return Promise.all(this.ongoing.keys())
  }

  private begin([name, , forMs, seed]: PlannedStoreFault): void {
    const { cluster } = this.scene
    const disturb = (more: number): void => {
      cluster.disturbances += more
      cluster.disturbedAt = cluster.run.time.now
      cluster.run.time.wake()
    }
    disturb(1)
    const over: Promise<void> = faults[name].act(this.scene, seeded(seed), forMs).then((hadEffect) => {
      if (hadEffect) this.counts[name] = (this.counts[name] ?? 0) + 1
      this.ongoing.delete(over)
      disturb(-1)
    }, cluster.operator.threw)
    this.ongoing.set(over, name)
  }
}
