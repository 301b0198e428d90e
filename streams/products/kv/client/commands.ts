import { either } from 'fp-ts'
import type { Append, CompareAndSet, Delete, Get, KvCommand, Put } from '../../../../src/products/kv/command.js'
import { isLeaseId, type LeaseId, revision } from '../../../../src/products/kv/ids.js'
import { type Key, single, withPrefix } from '../../../../src/products/service/key.js'
import { isBytes, kindOf } from '../../../../src/options/kind.js'
import { bytesOfValue, keyOfText, type NotUtf8 } from '../text.js'
import type { ClientFailure } from './outcome.js'

/* The commands behind the methods of the client. A key that is not valid text is refused before anything is sent. */

export type Command<C extends KvCommand = KvCommand> = either.Either<ClientFailure, C>

/** The key with this text. */
export const keyIn = (text: string): either.Either<ClientFailure, Key> =>
  typeof (text as unknown) === 'string'
    ? either.mapLeft(({ message }: NotUtf8) => malformed(message))(keyOfText(text))
    : either.left(malformed(`A key is a string, not ${kindOf(text)}.`))

/** The bytes of a value. They are a copy, because a command is encoded later, and again for each retry. */
export const valueIn = (value: unknown): either.Either<ClientFailure, Uint8Array> => {
  if (isBytes(value)) return either.right(new Uint8Array(value))
  if (typeof value !== 'string') return either.left(malformed(`A value is a string or a Uint8Array, not ${kindOf(value)}: use valuesOf.`))
  return !value.isWellFormed()
    ? either.left(malformed('A string is stored as UTF-8, and this one has half of a surrogate pair: repair the text.'))
    : either.right(bytesOfValue(value))
}

const malformed = (reason: string): ClientFailure => ({ _tag: 'Refused', refusal: { _tag: 'Malformed', reason }, message: reason })

const onKey = <C extends KvCommand>(text: string, command: (key: Key) => C): Command<C> => either.map(command)(keyIn(text))

const onValue = <C extends KvCommand>(text: string, given: unknown, command: (key: Key, value: Uint8Array) => C): Command<C> =>
  either.chain((value: Uint8Array) => onKey(text, (key) => command(key, value)))(valueIn(given))

/** The id of a lease with this text. */
export const leaseIn = (text: string): either.Either<ClientFailure, LeaseId> =>
  isLeaseId(text)
    ? either.right(text)
    : either.left(malformed(`${JSON.stringify(text)} is not an id of a lease: it has 16 hexadecimal digits`))

export const put = (key: string, value: string | Uint8Array, lease?: string): Command<Put> => {
  const id = lease === undefined ? either.right(lease) : leaseIn(lease)
  if (either.isLeft(id)) return id
  const ends = id.right === undefined ? {} : { lease: id.right }
  return onValue(key, value, (key, value) => ({ _tag: 'Put', key, value, prevKv: false, ...ends }))
}

export const append = (key: string, value: string | Uint8Array): Command<Append> =>
  onValue(key, value, (key, value) => ({ _tag: 'Append', key, value, prevKv: false }))

export const compareAndSet = (key: string, value: string | Uint8Array, modRevision: number): Command<CompareAndSet> =>
  onValue(key, value, (key, value) => ({ _tag: 'CompareAndSet', key, modRevision: revision(modRevision), value, prevKv: false }))

export const remove = (key: string): Command<Delete> => onKey(key, (key) => ({ _tag: 'Delete', range: single(key), prevKv: false }))

export const removeRange = (prefix: string): Command<Delete> =>
  onKey(prefix, (prefix) => ({ _tag: 'Delete', range: withPrefix(prefix), prevKv: false }))

export const get = (key: string, at: number | undefined): Command<Get> =>
  onKey(key, (key) => ({ _tag: 'Get', key, revision: at === undefined ? null : revision(at) }))

/** A command that the caller has made, with copies of its values. A string in place of bytes would become zeros. */
export const checked = (command: KvCommand): Command => {
  let failure: ClientFailure | undefined
  const copy = (value: unknown): Uint8Array => {
    if (isBytes(value)) return new Uint8Array(value)
    failure ??= malformed(`A value in a command is a Uint8Array, not ${kindOf(value)}.`)
    return new Uint8Array(0)
  }
  const copied = <C extends KvCommand>(one: C): C => {
    if ('value' in one) return { ...one, value: copy(one.value) }
    if (one._tag !== 'Txn') return one
    const compares = one.compares.map((compare) => (compare._tag === 'Value' ? { ...compare, operand: copy(compare.operand) } : compare))
    return { ...one, compares, success: one.success.map(copied), failure: one.failure.map(copied) }
  }
  const own = copied(command)
  return failure === undefined ? either.right(own) : either.left(failure)
}
