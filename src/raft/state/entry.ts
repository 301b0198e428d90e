import { either } from 'fp-ts'
import { Configuration, withVersion } from './configuration.js'
import type { Term } from '../ids.js'

/** The kinds that this build knows, each with its number on wire and disk. New kinds may only be added. */
export const knownKinds = ['command', 'noop', 'configuration'] as const
/** A kind of entry that this build knows. */
export type KnownKind = (typeof knownKinds)[number]

/**
 * A kind of a later version appears as its number. A follower stores such an entry as it came; it stops when the entry
 * is committed.
 */
export type EntryKind = KnownKind | number

/** The kind that has this number on wire and disk. */
export const kindOf = (number: number): EntryKind => knownKinds[number] ?? number

/** The number of a kind on wire and disk. */
export const numberOf = (kind: EntryKind): number => (typeof kind === 'number' ? kind : knownKinds.indexOf(kind))

/** True if `u` is a known kind, or the number of an unknown one. Wire and disk use one byte for it. */
export const isEntryKind = (u: unknown): u is EntryKind =>
  typeof u === 'number' ? Number.isInteger(u) && u >= knownKinds.length && u <= 255 : knownKinds.includes(u as KnownKind)

/**
 * One slot in the log: "each log entry stores a state machine command along with the term
 * number when the entry was received by the leader" (§5.3). What it holds is bytes to the core:
 *
 *  - `command`: opaque, encoded once at the facade;
 *  - `noop`: opens a leader's term (§8), so that entries of older terms can be committed;
 *  - `configuration`: the members from here on (§6), see `configurationEntry`;
 *  - a number: of a kind that this build does not know.
 *
 * `size` is the number of bytes of `command`.
 */
export interface Entry {
  readonly term: Term
  readonly kind: EntryKind
  readonly size: number
  readonly command: Uint8Array
}

const nothing = new Uint8Array(0)

/** An entry with a command for the state machine. */
export const commandEntry = (term: Term, command: Uint8Array): Entry => ({ term, kind: 'command', size: command.length, command })

/** The entry with which a leader opens its term (§8). */
export const noopEntry = (term: Term): Entry => ({ term, kind: 'noop', size: 0, command: nothing })

/** A configuration as an entry. */
export const configurationEntry = (term: Term, configuration: Configuration): Entry => {
  const command = configurationBytes(configuration)
  return { term, kind: 'configuration', size: command.length, command }
}

/** A configuration as bytes: its JSON. It is ASCII, because every name in it is. */
export const configurationBytes = (configuration: Configuration): Uint8Array =>
  Uint8Array.from(JSON.stringify(configuration, onlyFields), (c) => c.charCodeAt(0))

/** The fields of configurations, and the positions in their lists. */
const fields =
  /^(_tag|version|stateMachineVersion|expelled|removed|voters|learners|old|new|id|incarnation|peerAddress|clientAddress|host|port|\d*)$/

/** Leaves out all other fields, as the codec of configurations does. */
const onlyFields = (name: string, value: unknown): unknown => (fields.test(name) ? value : undefined)

const textOf = (command: Uint8Array): string => Array.from(command, (byte) => String.fromCharCode(byte)).join('')

/** The configuration in an entry of the log. A border has checked the bytes with `configurationOf`. */
export const configurationIn = ({ command }: Entry): Configuration => withVersion(JSON.parse(textOf(command), onlyFields) as Configuration)

/** Enough for three hundred members with short addresses. It bounds the work at a border. */
export const maxConfigurationBytes = 1 << 16

/**
 * The configuration in these bytes. Left with the reason if there is none; a border (wire, disk) must then refuse the
 * entry.
 */
export const configurationOf = (command: Uint8Array): either.Either<string, Configuration> => {
  if (command.length > maxConfigurationBytes) return either.left('a configuration of more than 64 KiB')
  return either.chain((json: unknown) => either.mapLeft(() => 'not a configuration')(Configuration.decode(json)))(
    either.tryCatch(
      () => JSON.parse(textOf(command)) as unknown,
      () => 'not JSON',
    ),
  )
}
