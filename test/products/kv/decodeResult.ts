import type { either } from 'fp-ts'
import { type BadBytes, KvReader } from '../../../src/products/kv/bytes.js'
import type { KvResult } from '../../../src/products/kv/result.js'
import { resultCodec } from '../../../src/products/kv/resultCodec.js'

/** The result in these bytes, or what is wrong with them. It never throws. */
export const decodeResult = (bytes: Uint8Array): either.Either<BadBytes, KvResult> => {
  const reader = new KvReader(bytes)
  return reader.done(resultCodec.read(reader))
}
