import * as t from 'io-ts'
import { natural } from '../service/ids.js'

/*
 * Each kind of number in the store has a type of its own. Only this file casts to these types.
 */

const isHexId = <Brand>(text: string): text is t.Branded<string, Brand> => /^[0-9a-f]{16}$/.test(text)

/** Marks a `Revision` for the compiler. */
export interface RevisionBrand {
  readonly Revision: unique symbol
}
/**
 * The store's own clock. Each command that changes something adds 1. An empty store is at revision 1, as in etcd. So 0
 * can mean "there is no such key" as an expected mod revision.
 */
export const Revision = t.brand(t.number, natural<RevisionBrand>, 'Revision')
export type Revision = t.TypeOf<typeof Revision>

/** Marks a `HistoryId` for the compiler. */
export interface HistoryIdBrand {
  readonly HistoryId: unique symbol
}
/**
 * The name of a history: of everything that a store went through, from its first revision on. Sessions, revisions and
 * watch positions are numbers, and they mean something in one history only. A cluster that is made anew, or restored
 * from an older copy, has another one.
 *
 * @example
 * HistoryId.is('9f86d081884c7d65') // true: 16 hexadecimal digits
 * HistoryId.is('shop') // false
 */
export const HistoryId = t.brand(t.string, isHexId<HistoryIdBrand>, 'HistoryId')
export type HistoryId = t.TypeOf<typeof HistoryId>

/** The same as `HistoryId.is`, without io-ts. */
export const isHistoryId = isHexId<HistoryIdBrand>

/** Marks a `LeaseId` for the compiler. */
export interface LeaseIdBrand {
  readonly LeaseId: unique symbol
}
/**
 * The name of a lease: 64 bits, as etcd shows them.
 *
 * @example
 * LeaseId.is('694d77aa9e38260f') // true: 16 hexadecimal digits
 * LeaseId.is('mine') // false
 */
export const LeaseId = t.brand(t.string, isHexId<LeaseIdBrand>, 'LeaseId')
export type LeaseId = t.TypeOf<typeof LeaseId>

/** The same as `LeaseId.is`, without io-ts. */
export const isLeaseId = isHexId<LeaseIdBrand>

/**
 * `n` as a revision. Nothing is checked: the caller must know.
 *
 * @example
 * get(kvServer.store(), key('a'), { revision: revision(2) }) // the value that it had at revision 2
 */
export const revision = (n: number): Revision => n as Revision
/** `hex` as the id of a history. For callers that know: nothing is checked. */
export const historyId = (hex: string): HistoryId => hex as HistoryId

/** `hex` as the id of a lease. For callers that know: nothing is checked. */
export const leaseId = (hex: string): LeaseId => hex as LeaseId

/** The id that stands for no lease, where one must be named. */
export const noLease = leaseId('0000000000000000')

export const nextRevision = (r: Revision): Revision => revision(r + 1)
