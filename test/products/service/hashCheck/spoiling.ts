import { map, type Observable } from 'rxjs'
import { anonymous, key, type KvRequest } from '../../../../src/products/kv/index.js'
import type { KvServerOptions } from '../../../../streams/products/kv/server/kvServer.js'
import type { KvState } from '../../../../streams/products/kv/server/state.js'
import { kvStateMachine } from '../../../../streams/products/kv/server/stateMachine.js'
import type { ApplyMsg, StateMachine } from '../../../../streams/stateMachine/stateMachine.js'
import { bytes, last, record, virtualCluster } from '../../kv/server/cluster.js'

export const put = (name: string, value: string): KvRequest => ({
  caller: anonymous,
  command: { _tag: 'Put', key: key(name), value: bytes(value), prevKv: false },
})
export const get = (name: string): KvRequest => ({ caller: anonymous, command: { _tag: 'Get', key: key(name), revision: null } })

/** The command as the server `id` applies it: a value with `spoil ID` gets another bit. */
export const spoiled = (id: string, msg: ApplyMsg): ApplyMsg => {
  const at = Buffer.from(msg.command).indexOf(`spoil ${id}`)
  return at < 0 ? msg : { ...msg, command: msg.command.map((byte, i) => (i === at ? byte ^ 1 : byte)) }
}

/** A store in memory that applies such commands wrongly while `isBroken`. */
export const spoiling =
  (id: string, isBroken: () => boolean = () => true): KvState =>
  (options) => {
    const parts = kvStateMachine(options)
    const stateMachine: StateMachine<Uint8Array, never> = (apply$: Observable<ApplyMsg>, snapshot) =>
      parts.stateMachine(apply$.pipe(map((msg) => (isBroken() ? spoiled(id, msg) : msg))), snapshot) as Observable<never>
    return { ...parts, stateMachine }
  }

/** Three servers that compare their keys each second. `mend` ends the mistakes, and not what they have done. */
export const spoilableCluster = (seed = 1, options: Partial<KvServerOptions> = {}) => {
  let isBroken = true
  const cluster = virtualCluster(
    seed,
    { hashCheckMs: 1_000 },
    (server) => server.hashAlarm$.subscribe(),
    (id) => ({ ...options, state: spoiling(id, () => isBroken) }),
  )
  cluster.run(2_000)
  const ask = (id: string, request: KvRequest, how = {}) => {
    const { values } = record(cluster.server(id).submit(request, { forwards: true, ...how }))
    cluster.run(200)
    return values[0]
  }
  return {
    ...cluster,
    ask,
    write: (name: string, value: string) => ask(cluster.leader().id, put(name, value)),
    mend: () => void (isBroken = false),
    stopped: () => cluster.servers().flatMap((server) => (server.isOutvoted() ? [server.id] : [])),
    alarms: () => cluster.servers().map((server) => last(server.hashAlarm$)?.servers ?? []),
    lastIndex: () => last(cluster.leader().raft.state$)!.log.lastIndex,
  }
}
