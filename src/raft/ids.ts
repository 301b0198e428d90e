import * as t from 'io-ts'

/*
 * Each kind of number and name has a type of its own: a term is not a log index. A codec and its type share a name.
 * Each kind of arithmetic has a function. Only this file makes a number or a name one of these types.
 */

const natural = (n: number): boolean => Number.isSafeInteger(n) && n >= 0

/** Marks a `Term`, so that no other number passes for a term. */
export interface TermBrand {
  readonly Term: unique symbol
}
/** Wire and disk hold a term in 48 bits. That is enough for a new term every millisecond for nine thousand years. */
export const maxTerm = 2 ** 48 - 1
/** The most terms that a message may be ahead. Its receiver would have been away for a million elections at least. */
export const maxTermLead = 2 ** 32
/** The most that a candidate adds to its term. Two copies of a server draw the same term once in so many times. */
export const maxTermStep = 4_096
/** A restore takes its first term from the clock, which stays below this one until 2095. */
export const maxClockTerm = 2 ** 47
/**
 * A term: "time is divided into terms of arbitrary length", numbered with rising integers; 0 before the first
 * election (§5.1). The paper counts them. A server with an incarnation adds a random step.
 *
 * @example
 * import { Term } from 'rxraft/core'
 * Term.is(1) // true
 * Term.is(-1) // false
 */
export const Term = t.brand(t.number, (n): n is t.Branded<number, TermBrand> => natural(n) && n <= maxTerm, 'Term')
export type Term = t.TypeOf<typeof Term>

/** Marks a `LogIndex`, so that no other number passes for an index. */
export interface LogIndexBrand {
  readonly LogIndex: unique symbol
}
/**
 * A position in the log, from 1; 0 means "before the first entry" (§5.3).
 *
 * @example
 * import { LogIndex } from 'rxraft/core'
 * LogIndex.is(0) // true
 * LogIndex.is(0.5) // false
 */
export const LogIndex = t.brand(t.number, (n): n is t.Branded<number, LogIndexBrand> => natural(n), 'LogIndex')
export type LogIndex = t.TypeOf<typeof LogIndex>
/**
 * The most entries that a snapshot may replace. The disk holds an index in 48 bits, and the log goes on after the
 * snapshot.
 */
export const maxIncludedIndex = 2 ** 47

/** Marks a `NodeId`, so that no other text passes for a server's name. */
export interface NodeIdBrand {
  readonly NodeId: unique symbol
}
/** The same as `NodeId.is`, without io-ts. */
export const isNodeId = (u: unknown): u is t.Branded<string, NodeIdBrand> => typeof u === 'string' && /^[a-z0-9][a-z0-9._-]{0,63}$/.test(u)
/**
 * The name of a server: `[a-z0-9][a-z0-9._-]{0,63}`, so that it is safe in a file name, a host name and a metric label.
 *
 * @example
 * import { NodeId } from 'rxraft/core'
 * NodeId.is('n1') // true
 * NodeId.is('../n1') // false
 */
export const NodeId = t.brand(t.string, isNodeId, 'NodeId')
export type NodeId = t.TypeOf<typeof NodeId>

/** Marks an `Incarnation`, so that no other text passes for a directory's name. */
export interface IncarnationBrand {
  readonly Incarnation: unique symbol
}
/** The same as `Incarnation.is`, without io-ts. */
export const isIncarnation = (u: unknown): u is t.Branded<string, IncarnationBrand> => typeof u === 'string' && /^[0-9a-f]{32}$/.test(u)
/**
 * The name of one data directory: 32 hexadecimal digits, drawn when it was made. The same id with another incarnation
 * is another server.
 *
 * @example
 * import { Incarnation } from 'rxraft/core'
 * Incarnation.is('00112233445566778899aabbccddeeff') // true
 * Incarnation.is('n1') // false
 */
export const Incarnation = t.brand(t.string, isIncarnation, 'Incarnation')
export type Incarnation = t.TypeOf<typeof Incarnation>

/** Marks a `WriteSeq`, so that no other number passes for a write. */
export interface WriteSeqBrand {
  readonly WriteSeq: unique symbol
}
/** The number of a write to stable storage, from 1 in each run; 0 means "nothing was written yet". */
export const WriteSeq = t.brand(t.number, (n): n is t.Branded<number, WriteSeqBrand> => natural(n), 'WriteSeq')
export type WriteSeq = t.TypeOf<typeof WriteSeq>

/** Marks a `MessageSeq`, so that no other number passes for a request. */
export interface MessageSeqBrand {
  readonly MessageSeq: unique symbol
}
/**
 * The number of a request among all that its sender made; its one reply repeats it as `re`. Each run draws its first
 * number below `maxFirstMessage`. So a late answer to an earlier run does not match a request of this one.
 */
export const MessageSeq = t.brand(t.number, (n): n is t.Branded<number, MessageSeqBrand> => natural(n), 'MessageSeq')
export type MessageSeq = t.TypeOf<typeof MessageSeq>

/** The first number of a run's messages is below this. That leaves numbers for as many messages as a run can send. */
export const maxFirstMessage = 2 ** 48

/** Marks a `SnapshotRef`, so that no other number passes for a snapshot. */
export interface SnapshotRefBrand {
  readonly SnapshotRef: unique symbol
}
/**
 * The number of a snapshot in its server's storage, from 1. No other snapshot gets the number while it is in use. It
 * names the bytes, which the core never holds.
 */
export const SnapshotRef = t.brand(t.number, (n): n is t.Branded<number, SnapshotRefBrand> => natural(n), 'SnapshotRef')
export type SnapshotRef = t.TypeOf<typeof SnapshotRef>

/** `n` as a term. Nothing is checked: the caller must know. */
export const term = (n: number): Term => n as Term
/** `n` as a log index. Nothing is checked: the caller must know. */
export const logIndex = (n: number): LogIndex => n as LogIndex
/** `s` as a server's name. Nothing is checked: the caller must know. */
export const nodeId = (s: string): NodeId => s as NodeId
/** `n` as the number of a write. Nothing is checked: the caller must know. */
export const writeSeq = (n: number): WriteSeq => n as WriteSeq
/** `n` as the number of a request. Nothing is checked: the caller must know. */
export const messageSeq = (n: number): MessageSeq => n as MessageSeq
/** `n` as the number of a snapshot. Nothing is checked: the caller must know. */
export const snapshotRef = (n: number): SnapshotRef => n as SnapshotRef

export const nextTerm = (t: Term): Term => term(t + 1)
/** The index after `i`, or `n` positions after it. */
export const after = (i: LogIndex, n = 1): LogIndex => logIndex(i + n)
export const before = (i: LogIndex): LogIndex => logIndex(i - 1)
export const minIndex = (a: LogIndex, b: LogIndex): LogIndex => (a < b ? a : b)
export const maxIndex = (a: LogIndex, b: LogIndex): LogIndex => (a > b ? a : b)
export const nextRef = (ref: SnapshotRef): SnapshotRef => snapshotRef(ref + 1)
export const nextWrite = (s: WriteSeq): WriteSeq => writeSeq(s + 1)

/** Sorts names by code unit: the same order in every locale. */
export const byCodeUnit = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
