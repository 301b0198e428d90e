import { slackOfCall } from './lag.js'
import type { Server } from './state/server.js'

/* Beside Raft's own rules, a wait has one of two names. So a reader sees whether it allows for the lag (lag.ts). */

/** The state of Raft, and the time at which something is decided. */
export interface Moment {
  readonly server: Server
  readonly now: number
}

/** For a verdict on another server. It allows for the lag in each round trip that the wait includes. */
export const isOverdue = (since: number, limitMs: number, { server, now }: Moment, roundTrips = 1): boolean =>
  now - since > limitMs + roundTrips * slackOfCall(server)

/** For a retry, a pause, the age of a fact, or a limit of the user's. No lag stretches it. */
export const hasElapsed = (since: number, ms: number, now: number): boolean => now - since >= ms
