import type { RaftEvent } from '../../src/raft/event.js'

/** Release 0.8.0 recorded a `LagChanged` as a `Paused` with `lagMs`. Null for any other event. */
export const formerLagIn = (event: { readonly _tag: string; readonly lagMs?: unknown }): Extract<RaftEvent, { readonly _tag: 'LagChanged' }> | null =>
  event._tag === 'Paused' && typeof event.lagMs === 'number' ? { _tag: 'LagChanged', lagMs: event.lagMs } : null
