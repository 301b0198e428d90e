import type { Observable, SchedulerLike } from 'rxjs'
import { root } from '../../../../src/products/kv/auth/state.js'
import { anonymous, type KvCommand, type KvRequest } from '../../../../src/products/kv/command.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { Role } from '../../../../src/raft/state/role.js'

/** Everything that a leader does by itself needs these. */
export interface LeaderWork {
  readonly role$: Observable<Role['_tag']>
  readonly store: () => KvStore
  readonly scheduler: SchedulerLike
}

/** A request of the server itself, with all rights. */
export const asRoot = ({ auth: { isEnabled, revision } }: Pick<KvStore, 'auth'>, command: KvCommand): KvRequest => ({
  ...(isEnabled && { user: { name: root, authRevision: revision } }),
  caller: anonymous,
  command,
})
