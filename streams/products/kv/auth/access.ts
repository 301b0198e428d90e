import { createHash } from 'node:crypto'
import { isRead, type KvCommand } from '../../../../src/products/kv/command.js'
import type { Subscription } from 'rxjs'
import { type Check, list, oneOf, record, text } from '../../../../src/options/checks.js'
import { type Renewable, renewals } from '../../../base/tls/credentials.js'

/*
 * The rights of users. Every API of the store asks here, so that all have the same answer.
 */

/** A right of a user: to read keys and metrics, to write keys, or to operate the cluster (members, leader, history). */
export type Right = 'read' | 'write' | 'operate'

/**
 * A user of the store, who proves itself with a token.
 *
 * @example
 * const grafana: KvUser = { name: 'grafana', token: 'f1a7c1e0b9d24d6e', may: ['read'] }
 * kvHttp({ server: kvServer, port: 7401, users: [grafana] }).subscribe()
 */
export interface KvUser {
  readonly name: string
  /** A secret. Make it long and random. */
  readonly token: string
  readonly may: ReadonlyArray<Right>
}

/** Throws `InvalidOption` if these are no users. Those of a stream are not checked. */
export const checkUsers: Check = (name, users) => {
  if (typeof users === 'object' && users !== null && 'subscribe' in users) return
  list(checkUser)(name, users)
}

const checkUser: Check = (name, user) => {
  record(name, user)
  const { name: called, token, may } = user as Partial<KvUser>
  text(name, called)
  text(name, token)
  list(oneOf('read', 'write', 'operate'))(name, may)
}

/** Why a request is refused. Nothing was done. */
export type Denial =
  { readonly _tag: 'Unauthenticated'; readonly message: string } | { readonly _tag: 'Forbidden'; readonly message: string }

const ofOperators: ReadonlySet<KvCommand['_tag']> = new Set([
  'ChangeAuth',
  'Compact',
  'Expire',
  'BeginHistory',
  'GiveUp',
  'StartDivision',
  'CallOffDivision',
  'SwitchDivision',
  'ConcedeKeys',
  'DeleteCopy',
  'TakeCopy',
  'TakeUsers',
  'SetAlarm',
  'CheckHashes',
  'ReportHash',
  'Decline',
  'NoteLeases',
  'BeginLimits',
  'SetLimits',
])

/**
 * The rights that a command of the store needs. A transaction needs those of all its operations, whether they are done
 * or not. To compare a value is to read it, because a user who may guess often finds it out.
 */
export const rightsFor = (command: KvCommand): ReadonlyArray<Right> => {
  if (command._tag === 'Txn') {
    const { compares, success, failure } = command
    const operations = [...success, ...failure]
    const reads = compares.some(({ _tag }) => _tag === 'Value' || operations.length === 0)
    return [...(reads ? (['read'] as const) : []), ...operations.flatMap(rightsFor)]
  }
  if (isRead(command)) return ['read']
  return [ofOperators.has(command._tag) ? 'operate' : 'write']
}

/** The users of a store, and the one place that decides what each of them may do. */
export class KvAccess {
  /**
   * By the hash of their token, so that the time of a look-up reveals nothing about a token. Null: everyone may do
   * everything.
   */
  private users: ReadonlyMap<string, KvUser> | null = null

  /** From now on only these users may do something. */
  renew(users: ReadonlyArray<KvUser>): void {
    this.users = new Map(users.map((user) => [hashOf(user.token), user]))
  }

  /** Follows these users, and refuses everyone until they are known. `onError`: they cannot be known any more. */
  follow(users: Renewable<ReadonlyArray<KvUser>>, onError: (why: unknown) => void): Subscription {
    this.renew([])
    return renewals(users).subscribe({ next: (known) => this.renew(known), error: onError })
  }

  /** True if this user has this token. */
  knows(name: string, token: string): boolean {
    return this.users?.get(hashOf(token))?.name === name
  }

  /** True if everyone may do everything, since no users were given. */
  get isOpen(): boolean {
    return this.users === null
  }

  /** Why the holder of `token` may not do this; null if it may. With `right` null, any user may. */
  denial(token: string | null, right: Right | null): Denial | null {
    if (this.users === null) return null
    const user = token === null ? undefined : this.users.get(hashOf(token))
    if (user === undefined) return denialOfUnknown(token)
    if (right === null || user.may.includes(right)) return null
    return {
      _tag: 'Forbidden',
      message: `${user.name} may ${user.may.join(' and ') || 'do nothing'}, and this needs the right to ${right}.`,
    }
  }
}

/** The answer to a client that shows no token, or one that is not known. */
export const denialOfUnknown = (token: string | null): Denial => (token === null ? noToken : unknownToken)

const hashOf = (token: string): string => createHash('sha256').update(token).digest('hex')

const noToken: Denial = {
  _tag: 'Unauthenticated',
  message: 'This server has users: say who you are, with a token (header `authorization: Bearer TOKEN`).',
}
const unknownToken: Denial = { _tag: 'Unauthenticated', message: 'No user has this token: ask the operator for yours.' }
