import { mapGroup } from '../../../../src/products/kv/shards/map.js'
import type { HashAlarm } from '../../service/hashCheck/alarm.js'
import { type HttpAnswer, problem, soon } from '../../../base/http/answer.js'
import { present } from '../../../base/rx/present.js'
import type { KvServer } from '../server/kvServer.js'
import type { HttpContext } from './httpContext.js'
import type { Asked } from './route.js'

/** The servers that a request is about: that of its group, or all on this machine. */
const serversOf = ({ options, machine }: HttpContext): ReadonlyArray<KvServer> =>
  machine === null ? [options.server] : [...present(machine.servers$)!.values()]

/** The hash alarms of these servers, and of the map on this machine. */
export const hashAlarmsOf = (context: HttpContext): ReadonlyArray<HashAlarm & { readonly group: number }> =>
  [
    ...serversOf(context).map((server) => ({ group: server.group, alarm: server.hashAlarm() })),
    { group: mapGroup, alarm: context.machine && present(context.machine.mapAlarm$) },
  ].flatMap(({ group, alarm }) => (alarm === null ? [] : [{ group, ...alarm }]))

/** The routes that need the keys. A batch is refused by its replies, which send our client to another server. */
const ofKeys = /^\/v1\/(kv|watch|txn|session|leases|backup)\b/

/** The answer of a replica that is outvoted; null if it may answer. Operators can still log in, look and act. */
export const refusedIfOutvoted = ({ context, route: { path } }: Pick<Asked, 'context' | 'route'>): HttpAnswer | null => {
  const { server } = context.options
  const outvoted =
    path === '/readyz'
      ? serversOf(context).find((one) => one.isOutvoted())
      : context.router === undefined && server.isOutvoted() && ofKeys.test(path)
        ? server
        : undefined
  return outvoted === undefined
    ? null
    : problem(503, 'Outvoted', `Nothing was done: ask another server. ${outvoted.hashAlarm()!.message}`, soon)
}
