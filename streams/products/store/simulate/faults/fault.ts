import type { Fault } from '../../../../testing/simulate/faults/fault.js'
import type { NumberRange } from '../../../../testing/simulate/random.js'
import type { Cluster } from '../cluster/cluster.js'
import type { ResolvedOptions } from '../options.js'
import type { Browser } from '../users/browser.js'
import type { User } from '../users/user.js'

/** All that a fault can reach. */
export interface Scene {
  readonly cluster: Cluster
  readonly users: ReadonlyArray<User>
  readonly browsers: ReadonlyArray<Browser>
  readonly options: ResolvedOptions
}

/** A fault, or an act of the operator. */
export interface StoreFault {
  readonly weight: number
  readonly forMs?: NumberRange
  /** The operator does one thing at a time, beside other faults. While an act is `alone`, all others wait. */
  readonly turn?: 'operator' | 'alone'
  /** The option of the application without which it cannot happen. */
  readonly needs?: 'serve' | 'serve.offline' | 'previous' | 'archive'
  /** Resolves when it is over: with true if it had an effect. */
  readonly act: (scene: Scene, random: () => number, forMs: number) => Promise<boolean>
}

/** The end of a shorter fault is not told. */
const momentMs = 500

/** A fault that begins, lasts for its time, and ends. */
export const lasting = ({ begin, ...fault }: Fault<Scene>): StoreFault => ({
  ...fault,
  act: async (scene, random, forMs) => {
    const { operator, run } = scene.cluster
    const ongoing = begin(scene, random)
    if (ongoing === null) return false
    run.story.tell('fault', ongoing.what)
    await operator.sleep(forMs)
    const hadEffect = ongoing.hadEffect()
    ongoing.end()
    if (forMs > momentMs) run.story.tell('fault', `is over: ${ongoing.what}`)
    return hadEffect
  },
})
