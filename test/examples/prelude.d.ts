/** The names that examples use without explaining them. Their reader has such values already. */
import type { Network, Raft, Storage, VirtualScheduler } from 'rxraft'
import type { Client, KvServer } from 'rxraft/kv'
import type { Credentials } from 'rxraft/node'
import type { Reducer, Slice, Store } from 'rxraft/store'
import type { Recording, Seen, TraceLine } from 'rxraft/testing'
import type * as ioTs from 'io-ts'
import type { Observable } from 'rxjs'

declare global {
  const servers: ReadonlyArray<Raft<number, number>>
  const server: Raft<number, number>
  const kvServer: KvServer
  const client: Client
  /** io-ts. */
  const t: typeof ioTs
  const store: Store<{ readonly counter: number }>
  const counter: Slice<number, { added: Reducer<number, number> }>
  const network: Network
  const storage: Storage
  const scheduler: VirtualScheduler
  const random: () => number
  /** The name of a data directory, as `readIdentity` returns it. */
  const incarnation: string
  /** Certificates and a key, as texts in PEM. */
  const credentials: Credentials
  /** Notifies the operator. */
  const alarm: (text: string) => void
  const recording: Recording
  const lines: ReadonlyArray<TraceLine>
  /** Any result. */
  const found: unknown[]
  const outside$: Observable<Seen<number>>
}
