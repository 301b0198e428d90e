import type { Auth } from './auth/state.js'
import { authCodec } from './auth/codec.js'
import type { Base } from './base.js'
import { array, ascii, type Codec, flag, historyIdCodec, keyCodec, natural, nullable, struct } from './codec.js'
import type { Divisions } from './division/state.js'
import type { KeysCheck } from './keysCheck.js'
import { emptyHistory } from './history.js'
import { type HistoryId, nextRevision, type Revision } from './ids.js'
import { Layer } from './layer.js'
import type { KvLimits } from './limits.js'
import { limitsCodec } from './limitsCodec.js'
import type { Part, Shard } from './part.js'
import { PersistentTree } from '../service/persistentTree.js'
import { type Draft, emptyDraft, type KvStore } from './store.js'

/** The fields of a store other than its keys, history, clients and leases. */
export interface StoreHead extends Pick<
  KvStore,
  'appliedIndex' | 'revision' | 'compactRevision' | 'liveBytes' | 'areLimitsSet' | 'alarms'
> {
  readonly historyId: HistoryId | null
  readonly historyBytes: number
  readonly isLeased: boolean
  readonly limits: KvLimits
  readonly auth: Auth
  readonly shard: Shard
  /** `headCodec` leaves it out: only a later format of the state has it. */
  readonly hashCheck?: KeysCheck | null
  /** The same. */
  readonly divisions?: Divisions
}

export const headOf = ({ history, leases, ...store }: KvStore): StoreHead => ({
  ...store,
  historyBytes: history.bytes,
  isLeased: leases.isUsed,
})

export const historyIdOrNull: Codec<HistoryId | null> = nullable(historyIdCodec)
export const alarmsCodec = array(ascii)
export const shardCodec = struct<Shard>({ prefix: keyCodec, given: array(struct<Part>({ prefix: keyCodec, group: natural() })) })
export const allLimits = limitsCodec<KvLimits>()

/** Fields may only be added at the end, with another format of the state that holds them. */
export const headCodec = struct<StoreHead>({
  appliedIndex: natural(),
  revision: natural<Revision>(),
  compactRevision: natural<Revision>(),
  liveBytes: natural(),
  historyBytes: natural(),
  historyId: historyIdOrNull,
  alarms: alarmsCodec,
  isLeased: flag,
  areLimitsSet: flag,
  limits: allLimits,
  auth: authCodec,
  shard: shardCodec,
})

/** The store whose keys and history `base` has. It lacks its clients and leases. */
export const draftOver = ({ historyBytes, isLeased, ...head }: StoreHead, base: Base): Draft => {
  const draft = emptyDraft(head.limits, head.appliedIndex, head.compactRevision)
  draft.leases.isUsed = isLeased
  const { chunks } = emptyHistory(nextRevision(head.revision))
  return {
    ...draft,
    ...head,
    keys: PersistentTree.of(new Layer(base.keysAt(base.revision)), true),
    history: { first: head.compactRevision, next: nextRevision(head.revision), chunks, base, bytes: historyBytes },
  }
}
