import { changed } from '../../../../src/products/kv/auth/changes.js'
import type { AuthChange, RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { type Auth, root } from '../../../../src/products/kv/auth/state.js'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { key, withPrefix } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import type { ShardedServerOptions } from '../../../../streams/products/kv/shards/options.js'
import { record } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

export const five = ['n1', 'n2', 'n3', 'n4', 'n5']
export const [ann, reader] = [key('ann'), key('reader')]
export const put = (k: string): KvCommand => ({ _tag: 'Put', key: key(k), value: Uint8Array.of(1), prevKv: false })
const password = Uint8Array.of(1)

/** Root may do everything, and Ann may read what begins with /a/. The last change enables them. */
export const enabling: ReadonlyArray<AuthChange> = [
  { _tag: 'AddUser', name: root, password },
  { _tag: 'GrantRole', user: root, role: root },
  { _tag: 'AddUser', name: ann, password },
  { _tag: 'AddRole', name: reader },
  { _tag: 'GrantPermission', role: reader, permission: { range: { start: key('/a/'), end: key('/a0') }, may: 'READ' } },
  { _tag: 'GrantRole', user: ann, role: reader },
  { _tag: 'EnableAuth', tokenKey: Uint8Array.of(7) },
]

/** A right of the role `reader` for keys outside of all shards, with about twice so many bytes. */
export const largeRight = (first: string, bytes: number): AuthChange => ({
  _tag: 'GrantPermission',
  role: reader,
  permission: { range: withPrefix(key(first.padEnd(bytes, 'x'))), may: 'READ' },
})

/** Five machines with these shards. The leader of a group is asked, in the name of a user that it knows. */
export const withShards = (prefixes: ReadonlyArray<string>, seed = 1, options: Partial<ShardedServerOptions> = {}) => {
  const machines = machinesOf(five, options, seed)
  const { run, server, leaderOf } = machines
  machines.startAll()
  run(3_000)
  const divide = (prefix: string): void => {
    server('n1').divide(prefix)
    run(5_000)
  }
  prefixes.forEach(divide)
  const asking = (group: number, command: KvCommand, name?: RequestUser['name']) => {
    const leader = server(leaderOf(group)!).server(group)!
    const user = name && { user: { name, authRevision: leader.store().auth.revision } }
    return record(leader.submit({ ...user, caller: anonymous, command }))
  }
  const ask = (group: number, command: KvCommand, name?: RequestUser['name']): KvReply | undefined => {
    const { values } = asking(group, command, name)
    run(500)
    return values[0]
  }
  /** Lets no more time pass than the answer needs. */
  const change = (group: number, how: AuthChange): KvReply => {
    const { values } = asking(group, { _tag: 'ChangeAuth', change: how }, root)
    while (values.length === 0) run(1)
    return values[0]!
  }
  /** Gives a group other users by its log, as an earlier release or a recovery could leave them. */
  const impose = (group: number, ...changes: ReadonlyArray<AuthChange>): void => {
    const leader = server(leaderOf(group)!).server(group)!
    const auth = changes.reduce((now, how) => changed(now, Infinity, how) as Auth, leader.store().auth)
    leader.raft.propose(encodeRequest({ caller: anonymous, command: { _tag: 'TakeUsers', auth } }))
    run(1_000)
  }
  return { ...machines, divide, asking, ask, change, impose }
}
