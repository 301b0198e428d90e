import { either } from 'fp-ts'
import { decodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { DataOwner } from '../../../server/contract/foreignData.js'

/** With `diskState`, the key/value store is a durable state machine itself. */
export const dataOwner: DataOwner = {
  kind: 'KeyValue',
  isOwn: (command) => either.isRight(decodeRequest(command)),
  takesOver: (other) => other === 'Durable',
}
