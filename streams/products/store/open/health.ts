import { describeStage } from '../../../../src/products/store/versions/rollout.js'
import type { ReplicaHealth } from '../../../replica/health.js'
import type { Part } from '../../../replica/part.js'
import type { ArchiveHealth } from '../archive/health.js'
import type { Store } from '../createStore.js'
import type { Activation } from '../versions/activation.js'
import type { FormerCode } from '../versions/formerCode.js'

/* A program handles both kinds of replica with one type, so a store adds its fields to that type. */
declare module '../../../replica/health.js' {
  interface ReplicaHealth {
    /** The active version of a store; null before it is known. */
    readonly version?: number | null
    /**
     * The progress of a store's next version, or what delays it. A waiting version leaves the replica ready.
     */
    readonly activation?: Activation | null
    /**
     * Says which members still need an old migration or old reducers to start, and so whether you can delete that code.
     */
    readonly formerCode?: FormerCode | null
    /** The archive of a store that has one. It never affects `isReady`. */
    readonly archive?: ArchiveHealth
  }
}
export type { ReplicaHealth }

/** The fields that a store adds to the health. The part of the archive adds `archive`. */
export const storeHealth: Part<Pick<Store<unknown>, 'getVersion' | 'activation' | 'formerCode'>> = {
  health: (store) => ({ version: store.getVersion(), activation: store.activation(), formerCode: store.formerCode() }),
  openHealth: ({ version, activation, archive }) => ({
    ...(activation && { activation: openActivation(activation, version ?? 0) }),
    ...(archive && { archive: openArchive(archive) }),
  }),
}

const openActivation = (activation: Activation, active: number): Activation => {
  if (activation._tag !== 'Failed') return activation
  const stage = { ...activation, problem: '`rxraft status` has the details.' }
  return { ...stage, message: describeStage(stage, active) }
}

/** A problem has its cause after a colon. */
const openArchive = (archive: ArchiveHealth): ArchiveHealth => ({ ...archive, problem: archive.problem?.replace(/: .*/s, '.') ?? null })
