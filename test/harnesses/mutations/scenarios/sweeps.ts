import {
  anonymous,
  apply,
  between,
  type Change,
  emptyStore,
  encodeRequest,
  key,
  leaseId,
  revision,
  type KvCommand,
  type Store,
  type TxnOp,
} from '../../../../src/products/kv/index.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import { beginLayer, withBase } from '../../../../src/products/kv/layers.js'
import { seeded } from '../../../../streams/testing/random.js'
import { memoryBase } from '../../../products/kv/memoryBase.js'
import { type Scenario, spread } from './scenario.js'

const lease = leaseId('0000000000000001')
const view = (store: Store) => [digest(store), store.keys.size, store.liveBytes, store.history.bytes, store.leases.keys.size]

/**
 * A store over a base deletes ranges while its changes are being written out. Some of the transactions are refused
 * after that. It must stay equal to a store in memory.
 */
export const sweeps: Scenario = {
  name: 'sweeps',
  checks: ['as in memory'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const below = (n: number): number => Math.floor(random() * n)
    const aRange = () => between(key(`${below(5)}`), key(`${4 + below(6)}`))
    let whole = emptyStore()
    const anOp = (): TxnOp => {
      const kind = below(20)
      const at = kind % 2 === 0 ? null : revision(Math.max(1, whole.revision - below(3)))
      if (kind < 3) return { _tag: 'Delete', range: aRange(), prevKv: false }
      if (kind < 7) return { _tag: 'Range', range: aRange(), limit: null, revision: at, keysOnly: false, count: true }
      return {
        _tag: 'Put',
        key: key(kind === 7 ? '' : `${below(10)}`),
        value: Uint8Array.of(kind),
        prevKv: true,
        ...(kind > 16 && { lease }),
      }
    }
    const changes: Change[] = []
    let layered = beginLayer(whole)
    let writing = memoryBase([], whole.revision)
    for (let index = 1; index <= 60; index++) {
      const command: KvCommand =
        index === 1
          ? { _tag: 'GrantLease', id: lease, ttlMs: 1 }
          : { _tag: 'Txn', compares: [], success: [anOp(), anOp(), anOp()], failure: [] }
      const bytes = encodeRequest({ caller: anonymous, command })
      const both = [apply(whole, index, bytes), apply(layered, index, bytes)] as const
      const [right, found] = both.map(({ store, result, events }) => JSON.stringify([view(store), result, events]))
      if (found !== right) return [{ check: 'as in memory', why: `command ${index} gives ${found}, and in memory ${right}` }]
      ;[{ store: whole }, { store: layered }] = both
      changes.push(...both[0].events)
      if (below(4) > 0) continue
      layered = beginLayer(withBase(layered, writing))
      writing = memoryBase([...changes], whole.revision)
    }
    return []
  },
}
