import { Writer } from './bytes.js'
import { crc32 } from '../../crc32.js'
import type { Revision } from './ids.js'
import { everything } from '../service/key.js'
import { keyValueCodec } from './keyCodec.js'
import { stateAt } from './past.js'
import type { KvStore } from './store.js'
import { pagesOf } from './tree.js'

const chunkBytes = 64 * 1024

/**
 * The CRC-32 of all keys as they were at revision `at`, which the store must still know. It is the same on every
 * server, and neither a compaction nor a snapshot changes it. The work comes in time slices.
 */
export function* hashingKeys(store: KvStore, at: Revision): Generator<void, number> {
  const writer = new Writer()
  let sum = 0
  for (const page of pagesOf(stateAt(store, at, everything), everything)) {
    for (const kv of page) {
      keyValueCodec.write(writer, kv)
      if (writer.length < chunkBytes) continue
      sum = crc32(writer.take(), sum)
      yield
    }
    yield
  }
  return crc32(writer.take(), sum)
}
