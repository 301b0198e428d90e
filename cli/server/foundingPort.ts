import { accessOf } from '../../streams/open/admin/access.js'
import { founding } from '../../streams/open/admin/founding.js'
import { refused } from '../../streams/open/admin/protocol.js'
import { serveAdmin } from '../../streams/open/admin/serve.js'
import { healthOf } from '../../streams/open/health.js'
import type { TunedReplica } from '../../streams/open/options.js'
import type { Autopilot } from '../../streams/raft/autopilot/autopilot.js'
import type { AdmitAdmin } from '../../streams/raft/network/tcp/options.js'
import { defaultClock as scheduler } from '../../streams/raft/server/options/options.js'

const otherwise = refused('NotUnderstood', 'It is a server of `rxraft serve`: name its HTTP port in --endpoints.')

/**
 * A server with an autopilot answers `rxraft found` at its port for servers, and no other command. An empty store has
 * no users who could be asked for a right, so the caller proves what a member does.
 */
export const foundingPort = (options: TunedReplica, autopilot: Autopilot, raft: Parameters<typeof healthOf>[1]): AdmitAdmin =>
  serveAdmin({
    welcome: { id: options.id, cluster: options.cluster },
    access: () => accessOf(options, healthOf(autopilot, raft)),
    answers: { Found: founding(autopilot, options) },
    otherwise,
    events: autopilot.events,
    scheduler,
  })
