import { either } from 'fp-ts'
import { freeze } from 'immer'
import { encodeUtf8 } from '../platform.js'
import { type Code, Declination, InvalidState } from './code.js'
import type { CommandVerdict } from './annotation.js'
import { isBytes } from '../values/plain.js'
import { compareSeed, type Fields, withEncodedFields, withFields } from './fields.js'
import { isInstance } from '../thrown.js'
import { shareParts } from './sharing.js'
import { unsharedBytes } from '../unshared.js'

/** The state of a `scanMachine` at one server, after one entry. */
export interface Replica<S = unknown> {
  /**
   * The source of the state. Only a state of the `Log` is the same at all servers, whatever their code. A server's own
   * `Reducer` runs for a command without an outcome, which a plain server or a scan of 0.5.0 has appended.
   */
  readonly origin: 'Seed' | 'Reducer' | 'Log'
  /**
   * The base for the deltas of the log: a JSON value, or the bytes of a codec. So a server follows the log even if it
   * cannot decode the state. Undefined while only `value` has the state.
   */
  readonly stored: unknown
  /** The state as this server's code reads it, or what its codec has thrown. */
  readonly value: either.Either<unknown, S>
  readonly fields: Fields
  /** The fields of seeds that commands have deleted. An encoding that is not JSON does not show that. */
  readonly deleted?: ReadonlyArray<string> | undefined
  /** The pieces of the next annotation. */
  readonly pieces: ReadonlyArray<Uint8Array>
  /** False while 0.5.0 can read the log, and must therefore be able to read the snapshots. */
  readonly isAnnotated: boolean
}

export const noPieces: Replica['pieces'] = []

export const firstReplica = <S>({ seed }: Code<S>): Replica<S> => ({
  origin: 'Seed',
  stored: undefined,
  value: either.right(seed),
  fields: compareSeed(seed, null),
  pieces: noPieces,
  isAnnotated: false,
})

/** The replica after an entry that leaves the state alone. */
export const unchanged = <S>(replica: Replica<S>): Replica<S> => ({ ...replica, pieces: noPieces, isAnnotated: true })

/** Estimates the memory that an older replica holds beyond a newer one. */
export const bytesBeyond = (older: Replica, newer: Replica): number =>
  unsharedBytes([older.stored, older.value, older.pieces], [newer.stored, newer.value, newer.pieces])

export const bytesOf = (stored: unknown): Uint8Array => (isBytes(stored) ? stored : encodeUtf8(JSON.stringify(stored)))

/** The state as the bytes of its codec. */
export const dataOf = <S>(code: Code<S>, { stored, value }: Replica<S>): Uint8Array =>
  stored === undefined && either.isRight(value) ? code.encode(value.right) : bytesOf(stored)

/** Decodes the bytes of a state, and adds the new fields of this server's seed. Throws if the codec refuses them. */
export const decodeState = <S>(code: Code<S>, data: Uint8Array, { added }: Fields, json?: unknown): S => {
  try {
    return withFields(code.decode(data, json), code.seed, added)
  } catch (thrown) {
    // The codec may require the new fields.
    const completed = added.length > 0 ? withEncodedFields(data, code.seedData, added) : null
    if (completed === null) throw thrown
    return withFields(code.decode(completed), code.seed, added)
  }
}

/** A stored state, whole or partial, for readers. It shares those parts of the JSON that the codec keeps. */
export const readState = <S>(code: Code<S>, stored: unknown, fields: Fields): either.Either<unknown, S> => {
  if (code.isJson && !isBytes(stored)) return either.right(withFields(freeze(stored as S, true), code.seed, fields.added))
  return either.tryCatch(
    () => {
      const state = code.forReaders((json) => decodeState(code, bytesOf(stored), fields, json), stored)
      return isBytes(stored) ? state : shareParts(freeze(stored, true), state)
    },
    (thrown) => thrown,
  )
}

/** True if the state is the very JSON that the log holds. It has no `Date`s then, and nothing that the codec hides. */
export const isStoredAsItIs = ({ stored, value }: Replica): boolean => either.isRight(value) && value.right === stored

/** The bytes of a state for readers. They gain the new fields of this server's seed, as the state in `value$` does. */
export const withNewFields = <S>(code: Code<S>, data: Uint8Array, { added }: Fields): Uint8Array => {
  if (added.length === 0) return data
  try {
    const completed = withEncodedFields(data, code.seedData, added) ?? data
    if (completed !== data) return completed
    const decoded = code.decode(data)
    const state = withFields(decoded, code.seed, added)
    return state === decoded ? data : code.encode(state)
  } catch {
    return data // The reader's own `decode` will say what is wrong.
  }
}

/**
 * The outcome of a command for which the user's code has thrown. Before the reducer, only codecs run. A state without a
 * codec is invalid only by the fault of the reducer.
 */
export const verdictOf = (
  { describe, isJson }: Pick<Code, 'describe' | 'isJson'>,
  thrown: unknown,
  hasReachedReducer = true,
): CommandVerdict => {
  if (isInstance(thrown, Declination)) return { declined: { reason: thrown.reason } }
  const isOfCodec = !hasReachedReducer || (isInstance(thrown, InvalidState) && !isJson)
  return { threw: { ...describe(thrown), ...(isOfCodec && { isOfCodec }) } }
}
