import type { Observable, SchedulerLike } from 'rxjs'
import type { Answers } from '../../../streams/replica/admin/answers.js'
import type { Administered } from '../../../streams/replica/admin/raftAnswers.js'
import type { ReplicaOptions } from '../../../streams/replica/options.js'
import type { Replica } from '../../../streams/replica/replica.js'
import type { Platform } from '../../../streams/replica/diskAndPort.js'
import type { Raft } from '../../../streams/server/contract/raftServer.js'
import type { StopReason } from '../../../streams/server/life/stopReason.js'
import type { WhileLeading } from '../../../streams/server/life/whileLeading.js'

/* The application is a shop that sells numbered tickets. It exists as a store and as a scan. */

export type Kind = 'store' | 'scan'

export const rightPrice = 100

export interface Order {
  readonly ticket: number
  /** It fills the log, so that a disk soon needs more room and another file. */
  readonly padding: string
  /** True if the state keeps the padding, which makes the snapshots large. */
  readonly keepsPadding?: boolean
  /** Its reducer blocks the event loop for this time. */
  readonly blocksMs?: number
}

export interface Bill {
  readonly price: number
  /** True if the replica that ran the reducer had applied the verdict against it. */
  readonly isFromOutvoted: boolean
}

/** The ways in which the program of one replica can differ from the usual one. */
export interface Release {
  readonly snapshots?: { readonly everyEntries: number }
  readonly leases?: { readonly maxClockDrift: number }
  readonly lacksSlice?: boolean
  readonly codec?: 'unreadable' | 'erasing'
}

/** An open replica of the shop. */
export interface Shop {
  readonly replica: Replica & WhileLeading & { readonly stopped$: Observable<StopReason>; close(): unknown }
  readonly raft: Administered['raft'] & Pick<Raft, 'role$' | 'readIndex'>
  readonly answers: (replica: Administered) => Answers
  /** Resolves when the command is acknowledged. */
  readonly sell: (order: Order, signal?: AbortSignal) => Promise<Bill>
  readonly soldTickets: () => ReadonlyArray<number>
  /** Only a store compares the states of its replicas. */
  readonly memory?: { readonly overwritePrice: (price: number) => void; readonly isDisputed: () => boolean }
}

export type OpenShop = (parts: {
  readonly platform: Platform
  readonly options: ReplicaOptions & { readonly scheduler: SchedulerLike }
  readonly release: Release
  readonly isApplying$: Observable<boolean>
  readonly block: (ms: number) => void
}) => Promise<Shop>
