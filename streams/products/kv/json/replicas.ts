import * as t from 'io-ts'

/** A replica on a machine of a sharded store, as `/v1/status` gives it. */
export const ReplicaStatus = t.intersection([
  t.type({ group: t.number, term: t.number, leader: t.union([t.string, t.null]), revision: t.number, keys: t.number }),
  /** Why it has stopped. */
  t.partial({ failure: t.string }),
])
export type ReplicaStatus = t.TypeOf<typeof ReplicaStatus>
