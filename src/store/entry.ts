import * as t from 'io-ts'
import type { HashCommand } from '../kv/hashCheck/hashCheck.js'

/** A command of a store, as a value: `slice` makes functions that make them. */
export interface StoreCommand<P = unknown> {
  /** The name of the slice, a slash, and the name of the reducer. */
  readonly type: string
  readonly payload?: P
}

const Command = t.intersection([t.type({ type: t.string }), t.partial({ payload: t.unknown })])

/** Opens a session. Its name is the index of this entry. */
export const Register = t.type({ _tag: t.literal('Register') })

/** Commands of a session, with the serials from `serial` on. They are reduced together, and once. */
export const Reduce = t.type({ _tag: t.literal('Reduce'), session: t.number, serial: t.number, commands: t.array(Command) })

export const Voters = t.readonlyArray(t.readonlyArray(t.string))
export const replicaName = { id: t.string, incarnation: t.union([t.string, t.null]) }
export const Hash = t.union([t.number, t.null])

const Hashing = t.union([
  t.type({ _tag: t.literal('CheckHashes'), voters: Voters, members: t.readonlyArray(t.type(replicaName)) }),
  t.type({ _tag: t.literal('ReportHash'), index: t.number, server: t.string, hash: Hash }),
])

/**
 * The command of a hash check as an entry. The version of a store belongs to its program, so no version can say that
 * all servers know a new kind of entry. Therefore it is an `Expire` that ends no session: older releases apply that,
 * and ignore the command in it.
 */
export const hashEntry = (hashCheck: HashCommand): StoreEntry => ({ _tag: 'Expire', unusedSince: 0, limit: 0, hashCheck })

/** An entry in the log of a store. */
export const StoreEntry = t.union([
  Register,
  Reduce,
  /** Ends sessions that were not used since an index, or is a `hashEntry`. */
  t.intersection([t.type({ _tag: t.literal('Expire'), unusedSince: t.number, limit: t.number }), t.partial({ hashCheck: Hashing })]),
  /** Begins the state: later servers may have other initial values. The first one counts. */
  t.type({ _tag: t.literal('Begin'), version: t.number, initial: t.UnknownRecord }),
  /** Raises the version. `initial` has the slices that came since. */
  t.type({ _tag: t.literal('Raise'), version: t.number, initial: t.UnknownRecord }),
  /** The key with which servers sign the sessions of pages. The first one counts. */
  t.type({ _tag: t.literal('PagesKey'), key: t.string }),
])
export type StoreEntry = t.TypeOf<typeof StoreEntry>
