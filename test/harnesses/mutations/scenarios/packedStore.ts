import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  key,
  type KvCommand,
  single,
  revision,
  type Store,
} from '../../../../src/products/kv/index.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import { packing } from '../../../../src/products/kv/packed/packing.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { seeded } from '../../../../streams/testing/random.js'
import { findings, type Scenario, spread } from './scenario.js'

/** Two stores get the same puts, deletes and compactions. One of them is packed now and then, and must stay equal. */
export const packedStore: Scenario = {
  name: 'packed store',
  checks: ['packed'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const below = (n: number) => Math.floor(random() * n)
    const { say, violations } = findings()
    const commandFor = (store: Store): KvCommand => {
      const [kind, name] = [below(10), key(`k${below(8)}`)]
      if (kind === 0) return { _tag: 'Compact', revision: revision(Math.max(1, store.revision - below(8))) }
      if (kind < 3) return { _tag: 'Delete', range: single(name), prevKv: false }
      return { _tag: 'Put', key: name, value: Uint8Array.of(below(256)), prevKv: false }
    }
    let [plain, packed] = [emptyStore(), emptyStore()]
    for (let index = 1; index <= 60; index++) {
      const command = encodeRequest({ caller: anonymous, command: commandFor(plain) })
      plain = apply(plain, index, command).store
      packed = apply(packed, index, command).store
      if (below(6) === 0) packed = atOnce(packing(packed))
      if (seed % 2 === 0) Object.assign(packed.history.base ?? {}, { sweepsFromBytes: 0 })
      try {
        if (digest(packed) !== digest(plain)) say('packed', `the stores differ after command ${index}`)
      } catch (error) {
        say('packed', `it cannot be read after command ${index}: ${String(error)}`)
      }
      if (violations().length > 0) break
    }
    return violations()
  },
}
