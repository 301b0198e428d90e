import { accessOf } from '../../streams/replica/admin/access.js'
import { founding } from '../../streams/replica/admin/founding.js'
import { refused } from '../../streams/replica/admin/protocol.js'
import { serveAdmin } from '../../streams/replica/admin/serve.js'
import { healthOf } from '../../streams/replica/health.js'
import type { ResolvedReplica } from '../../streams/replica/options.js'
import type { Autopilot } from '../../streams/replica/autopilot/autopilot.js'
import type { AdmitAdmin } from '../../streams/network/tcp/options.js'
import { defaultClock as scheduler } from '../../streams/server/options/options.js'

const otherwise = refused('NotUnderstood', 'It is a server of `rxraft serve`: name its HTTP port in --endpoints.')

/**
 * A server with an autopilot answers `rxraft found` at its port for servers, and no other command. An empty store has
 * no users who could be asked for a right, so the caller proves what a member does.
 */
export const foundingPort = (options: ResolvedReplica, autopilot: Autopilot, raft: Parameters<typeof healthOf>[1]): AdmitAdmin =>
  serveAdmin({
    welcome: { id: options.id, cluster: options.cluster },
    access: () => accessOf(options, healthOf(autopilot, raft)),
    answers: { Found: founding(autopilot, options) },
    otherwise,
    events: autopilot.events,
    scheduler,
  })
