import { expect, it } from '@jest/globals'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { key, keyOfBytes } from '../../../../src/products/service/key.js'
import type { KeyChange } from '../../../../src/products/kv/keyValue.js'
import { messageIn } from '../../../../streams/products/kv/json/events.js'
import { jsonOfChange } from '../../../../streams/products/kv/json/items.js'
import { bytes } from '../server/cluster.js'

it('a watch over HTTP reports keys, values and leases as the store has them', () => {
  const at = revision(3)
  const plain = { key: key('a'), value: bytes('1'), createRevision: revision(2), modRevision: at, version: 2 }
  const leased = { ...plain, key: keyOfBytes(Uint8Array.of(255)), lease: leaseId('00000000000000ff') }
  const put = (kv: typeof plain): KeyChange => ({ _tag: 'Put', revision: at, key: kv.key, kv, prevKv: null })
  const changes: ReadonlyArray<KeyChange> = [
    put(plain),
    put(leased),
    { _tag: 'Delete', revision: at, key: key('b'), kv: null, prevKv: plain },
  ]
  expect(messageIn(JSON.stringify({ revision: at, events: changes.map(jsonOfChange) }))).toEqual({
    revision: at,
    events: [
      { _tag: 'Put', kv: plain },
      { _tag: 'Put', kv: leased },
      { _tag: 'Delete', key: key('b') },
    ],
  })
})
