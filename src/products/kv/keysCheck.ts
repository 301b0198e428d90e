import { beginCheck, type CheckedReplica, type HashCheck, type HashCommand, withReport } from '../service/hashCheck/hashCheck.js'
import type { HashStatus } from '../service/hashCheck/verdict.js'
import { array, ascii, flag, natural, naturalOrNull, nullable, oneOf, struct } from './codec.js'
import type { Revision } from './ids.js'

/** The last hash check of a store. */
export interface KeysCheck extends HashCheck {
  /** The revision whose keys are hashed: that of the store at the entry `index`. */
  readonly revision: Revision
}

/** The check after one of its commands, which is the entry `index` and finds the store at `revision`. */
export const checkAfter = (last: KeysCheck | null, index: number, revision: Revision, command: HashCommand): KeysCheck | null =>
  command._tag === 'CheckHashes' ? { ...beginCheck(last, index, command), revision } : withReport(last, command)

export const keysCheckCodec = struct<KeysCheck>({
  index: natural(),
  revision: natural<Revision>(),
  voters: array(array(ascii)),
  replicas: array(
    struct<CheckedReplica>({
      id: ascii,
      incarnation: nullable(ascii),
      hasReported: flag,
      hash: naturalOrNull(),
      standing: oneOf<HashStatus>('standing', ['Sound', 'Differing', 'Outvoted']),
    }),
  ),
})

export const checkOrNull = nullable(keysCheckCodec)
