import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { Execute } from '../dispatch/executor.js'
import type { AppCode } from '../../../../src/products/store/versions/migration.js'
import type { ReplicaState, StoreResult } from '../../../../src/products/store/log/replica.js'

/** What the rollout of a new version needs from its store. */
export interface VersionContext extends AppCode {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'id' | 'role$' | 'state$' | 'stopped$' | 'propose' | 'changeMembership'>
  readonly state$: ServerStates
  readonly store$: BehaviorSubject<ReplicaState>
  /**
   * Emits once, when the replica has all that was committed before. So the stages that a restart replays cause nothing.
   */
  readonly caughtUp$: Observable<unknown>
  readonly execute: Execute
  readonly activation: 'automatic' | 'manual'
  /** True if the result of this member's trials does not count (abstention.ts). */
  readonly abstains?: (() => boolean) | undefined
  readonly heartbeatMs: number
  readonly maxCommandBytes: number
  readonly scheduler: SchedulerLike
}
