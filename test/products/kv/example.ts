import { kv } from 'rxraft/kv'

const text = new TextEncoder()
const request = (command: kv.KvCommand) => kv.encodeRequest({ caller: kv.anonymous, command })
const key = kv.keyOfBytes(text.encode('users/ada'))

const put = request({ _tag: 'Put', key, value: text.encode('1815'), prevKv: false })
const del = request({ _tag: 'Delete', range: kv.single(key), prevKv: true })
const first = kv.apply(kv.emptyStore(), 1, put)
const second = kv.apply(first.store, 2, del)

export const seen = [
  first.result, // { _tag: 'Written', revision: 2, prevKv: null }
  kv.get(first.store, key), // still there: first.store is a value
  kv.get(second.store, key), // either.right(null)
  kv.get(second.store, key, { revision: kv.revision(2) }), // the past, until it is compacted
  kv.eventsSince(second.store, kv.revision(2)), // either.right of both changes, in order
]
