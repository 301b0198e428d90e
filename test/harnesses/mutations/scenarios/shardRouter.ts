import type { KvCommand } from '../../../../src/products/kv/command.js'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { record } from '../../../products/kv/server/cluster.js'
import { clientsOf } from '../../../products/kv/shards/clients.js'
import { findings, type Scenario } from './scenario.js'

const lease = leaseId('00000000000000a1')
const put = (name: string): KvCommand => ({ _tag: 'Put', key: key(name), value: Uint8Array.of(1), prevKv: false, lease })

/**
 * A watched prefix with a leased key becomes a shard, and then group 0 loses its majority. The watch must tell each
 * write once. The keys must stay while the lease cannot end, and go with it.
 */
export const shardRouter: Scenario = {
  name: 'shardRouter',
  checks: ['watch', 'lease'],
  run: () => {
    const { say, violations } = findings()
    const { client, run, divide, stopGroup } = clientsOf(['n1', 'n2', 'n3'], [])
    const execute = (command: KvCommand) => {
      const { values } = record(client.execute(command))
      run(500)
      return values[0]
    }
    const isThere = (name: string): boolean => {
      const outcome = execute({ _tag: 'Get', key: key(name), revision: null })
      return outcome?._tag === 'Done' && outcome.answer._tag === 'Got' && outcome.answer.kv !== null
    }
    const watched = record(client.watch('/'))
    execute({ _tag: 'GrantLease', id: lease, ttlMs: 8_000 })
    execute(put('/x/1'))
    execute(put('/y'))
    divide('/x/')
    execute(put('/x/2'))
    if (watched.values.length !== 3) say('watch', `a watch tells ${watched.values.length} of 3 writes over a divide`)
    const resumed = record(client.watch('/x/', { fromRevision: revision(1) }))
    run(500)
    if (resumed.values.length !== 2) say('watch', `a watch from before a divide tells ${resumed.values.length} of 2 writes`)
    const restart = stopGroup(0)
    run(12_000)
    if (!isThere('/x/1')) say('lease', 'a shard ends a lease that group 0 still has')
    restart()
    run(12_000)
    if (isThere('/x/1')) say('lease', 'a key outlives its lease in a shard')
    return violations()
  },
}
