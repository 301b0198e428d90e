import { either } from 'fp-ts'
import { parseJson } from '../escapedKeys.js'
import { decodeUtf8 } from '../platform.js'
import { noBytes } from '../raft/annotated.js'
import { isBytes } from '../values/plain.js'
import type { Code } from './code.js'
import { follow } from './follow.js'
import { firstReplica } from './replica.js'
import { restoreReplica } from './snapshot.js'

/* The log of a scan holds each change. So its state can be read without the user's code, if that state is JSON. */

/** `isEncoded`: a codec has written this JSON, so the state in the program may have another form. */
export interface StoredState {
  readonly state: unknown
  readonly isEncoded: boolean
}

/** `Seed`: no command has succeeded. `Reducer`: some commands have no outcome. `Codec`: the encoding is not JSON. */
export type NeededCode = 'Seed' | 'Reducer' | 'Codec'

const absent = (): never => {
  throw new Error("The user's code is not at hand.")
}

/** A server follows the log even if its code can read nothing of it. This is the code of such a server. */
const noCode: Code = {
  seed: undefined,
  seedData: noBytes,
  isJson: true,
  layout: null,
  encode: absent,
  decode: absent,
  forReaders: absent,
  decodeCommand: () => undefined,
  mayHoldInherited: () => false,
  runAgain: absent,
  findAdded: absent,
  admitCommand: absent,
  reduce: absent,
  checkValues: absent,
  result: undefined,
  compare: absent,
  describe: () => ({ text: '' }),
  warnOnce: () => undefined,
}

/** The state after a snapshot and the commands behind it. Left: the part of the user's code that it needs. */
export const storedStateOf = (snapshot: Uint8Array | null, commands: ReadonlyArray<Uint8Array>): either.Either<NeededCode, StoredState> => {
  const first = snapshot === null ? firstReplica(noCode) : restoreReplica(noCode, snapshot)
  const { origin, stored } = commands.reduce((before, entry) => follow(noCode, before, entry).replica, first)
  if (origin !== 'Log') return either.left(origin)
  if (!isBytes(stored)) return either.right({ state: stored, isEncoded: false })
  return either.tryCatch(
    () => ({ state: parseJson(decodeUtf8(stored)), isEncoded: true }),
    () => 'Codec',
  )
}
