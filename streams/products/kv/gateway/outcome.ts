import type { KvResult } from '../../../../src/products/kv/result.js'

/** Not done: this server does not lead. `leader` is the leader, as far as this server knows. */
export interface NotLeader {
  readonly _tag: 'NotLeader'
  readonly leader: string | null
}

/** Not done: a bound is reached; `limit` names it. */
export interface Overloaded {
  readonly _tag: 'Overloaded'
  readonly limit: string
}

/** Unknown: it may have been done, or may still be done. */
export interface Indeterminate {
  readonly _tag: 'Indeterminate'
}

/** The outcome of a request. */
export type GatewayOutcome =
  /** The store answered or refused. */
  | { readonly _tag: 'Replied'; readonly result: KvResult }
  /** Not done: no leader took it in time. */
  | { readonly _tag: 'NoLeader'; readonly waitedMs: number }
  | Overloaded
  /** A read was not answered in time. It changes nothing, so no doubt remains. */
  | { readonly _tag: 'NoAnswer'; readonly waitedMs: number }
  | Indeterminate

/** The outcome of every request that may have been done. */
export const indeterminate: Indeterminate = { _tag: 'Indeterminate' }
