import { createHash, randomBytes } from 'node:crypto'
import { anonymous } from '../../../src/products/kv/command.js'
import { anewAt } from '../../../src/products/kv/histories.js'
import { historyId } from '../../../src/products/kv/ids.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { encodeRecoveryEntry } from '../../../src/products/store/log/entry.js'
import { wallNowOf } from '../../base/time/clock.js'
import { defaultClock } from '../../base/time/defaultClock.js'
import type { Identity } from '../../storage/disk/identity.js'
import type { LogKind } from './logKind.js'

/** It is random, because the names of a recovered cluster and its directory are. */
export const historyName = ({ clusterId, incarnation, group }: Identity): string => `${clusterId} ${incarnation} ${group ?? ''}`

/**
 * The commands that follow a log which may have lost entries. After them, the sessions and revisions that clients know
 * get no second meaning. Any other state machine would fail at such a command. `name` is that of `historyName`.
 */
export const newHistory = (kind: LogKind, name: string): ReadonlyArray<Uint8Array> => {
  if (kind === 'Store') return [encodeRecoveryEntry(randomBytes(32).toString('base64url'))]
  if (kind !== 'KeyValue') return []
  const id = historyId(createHash('sha256').update(name).digest('hex').slice(0, 16))
  const anew = anewAt(wallNowOf(defaultClock)())
  return [encodeRequest({ caller: anonymous, command: { _tag: 'BeginHistory', id, anew } })]
}
