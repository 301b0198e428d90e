import type { Settings } from './settings.js'
import type { Server } from './state/server.js'

/*
 * Not in the paper, where a server that is late is lost. A replica shares its event loop with an application, which
 * may block it. Then each message and each timer waits for a turn of that loop. So a replica allows for a *lag*, and
 * its verdicts on others stretch by it. beside/lags.ts says which lag that is.
 *
 * A lag only lengthens a wait, so no vote, commit, read or lease rests on it. Retries keep the timeouts of the
 * settings, because a message is lost as often as in a calm cluster.
 */

/** A heartbeat waits two turns for its timer, and one more until it is read. */
const turnsOfHeartbeat = 3
/** A greeting over TLS takes about this many turns of its two ends. */
const turnsOfGreeting = 8

type Timeouts = Settings['electionTimeoutMs']

/** The election timeouts that are in force. The shortest has grown by three lags, and the longest by six. */
export const timeoutsOf = ({ settings: { electionTimeoutMs }, lagMs }: Pick<Server, 'settings' | 'lagMs'>): Timeouts =>
  lagMs === undefined
    ? electionTimeoutMs
    : { min: electionTimeoutMs.min + turnsOfHeartbeat * lagMs, max: electionTimeoutMs.max + 2 * turnsOfHeartbeat * lagMs }

/**
 * A timeout that was drawn from the settings, at the same place between the stretched ones. So the timeouts of two
 * servers still differ by turns. A low priority draws beyond the longest timeout, which counts up to three times.
 */
export const stretchedDraw = (drawnMs: number, { min, max }: Timeouts, lagMs: number): number =>
  drawnMs + Math.ceil(turnsOfHeartbeat * lagMs * (1 + Math.min(3, (drawnMs - min) / (max - min || min))))

/** The further time for a round trip through the leader, such as a read. */
export const slackOfCall = ({ lagMs = 0 }: Pick<Server, 'lagMs'>): number => 2 * turnsOfHeartbeat * lagMs

/** The further time for a connection or a probe, if one of its ends has this lag. */
export const slackOfConnection = (lagMs: number): number => turnsOfGreeting * lagMs
