import { authChangeCodec, authCodec } from './auth/codec.js'
import {
  array,
  ascii,
  bytes,
  type Codec,
  flag,
  historyIdCodec,
  keyCodec,
  leaseIdCodec,
  natural,
  naturalOrNull,
  nullable,
  oneOf,
  recursive,
  struct,
  tagged,
  type Variants,
  yes,
} from './codec.js'
import type { BeginHistory, KvCommand, TxnOp } from './command.js'
import type { Caller } from '../service/caller.js'
import type { Compare, Relation } from './compare.js'
import { divisionVariants } from './division/commands.js'
import { revision } from './ids.js'
import { keyRangeCodec } from './keyCodec.js'
import { limitsCodec } from './limitsCodec.js'
import type { Selection, SortBy } from './selection.js'

/*
 * The format of commands in the log. Codes and fields must never change while logs hold them, but there may be new
 * codes. An older server answers a newer command as malformed, while a newer server executes it. So use a new
 * command only when all servers of a cluster know it.
 */

const relation = oneOf<Relation>('relation', ['=', '!=', '<', '>'])

const compare = tagged<Compare>('comparison', {
  CreateRevision: [0, { range: keyRangeCodec, relation, operand: natural() }],
  ModRevision: [1, { range: keyRangeCodec, relation, operand: natural() }],
  Version: [2, { range: keyRangeCodec, relation, operand: natural() }],
  Value: [3, { range: keyRangeCodec, relation, operand: bytes }],
  Lease: [4, { range: keyRangeCodec, relation, operand: leaseIdCodec }],
})

const selection = struct<Selection>({
  sortBy: oneOf<SortBy>('order', ['key', 'version', 'createRevision', 'modRevision', 'value']),
  descending: flag,
  minModRevision: naturalOrNull(),
  maxModRevision: naturalOrNull(),
  minCreateRevision: naturalOrNull(),
  maxCreateRevision: naturalOrNull(),
})

const txnOps: Variants<TxnOp> = {
  Get: [1, { key: keyCodec, revision: naturalOrNull() }],
  Range: [
    2,
    { range: keyRangeCodec, limit: naturalOrNull(), revision: naturalOrNull(), keysOnly: flag, count: flag },
    21,
    { select: selection },
  ],
  Put: [3, { key: keyCodec, value: bytes, prevKv: flag }, 14, { lease: leaseIdCodec, ignoreValue: yes, ignoreLease: yes }],
  Append: [4, { key: keyCodec, value: bytes, prevKv: flag }],
  Delete: [5, { range: keyRangeCodec, prevKv: flag }],
  Txn: [
    7,
    {
      compares: array(compare),
      success: array(recursive((): Codec<TxnOp> => txnOp)),
      failure: array(recursive((): Codec<TxnOp> => txnOp)),
    },
  ],
}
const txnOp = tagged<TxnOp>('operation of a transaction', txnOps)

/** A flag, or the byte 2 and a revision. */
const anew: Codec<BeginHistory['anew']> = {
  write: (writer, value) => {
    if (typeof value === 'boolean') return writer.flag(value)
    writer.byte(2)
    writer.number(value)
  },
  read: (reader) => (reader.skip(2) ? revision(reader.number()) : reader.flag()),
}

export const commandCodec = tagged<KvCommand>('command', {
  ...txnOps,
  CompareAndSet: [6, { key: keyCodec, modRevision: natural(), value: bytes, prevKv: flag }],
  Compact: [8, { revision: natural() }],
  Register: [9, {}],
  Expire: [10, { unusedSince: natural(), limit: natural() }],
  BeginHistory: [11, { id: historyIdCodec, anew }, 22, { prefix: keyCodec }],
  GiveUp: [23, { prefix: keyCodec, group: natural() }],
  ...divisionVariants,
  SetAlarm: [12, { server: ascii, stands: flag }],
  Decline: [13, { hash: natural(), servers: array(ascii) }],
  GrantLease: [15, { id: leaseIdCodec, ttlMs: natural() }],
  RevokeLease: [16, { id: leaseIdCodec }],
  RenewLease: [18, { id: leaseIdCodec }],
  ShowLease: [19, { id: leaseIdCodec, keys: flag }],
  NoteLeases: [17, { left: array(struct({ id: leaseIdCodec, leftMs: naturalOrNull() })) }],
  ChangeAuth: [20, { change: authChangeCodec }],
  TakeUsers: [26, { auth: authCodec }],
  BeginLimits: [24, { limits: limitsCodec() }],
  SetLimits: [25, { limits: limitsCodec() }],
  CheckHashes: [30, { voters: array(array(ascii)), members: array(struct({ id: ascii, incarnation: nullable(ascii) })) }],
  ReportHash: [31, { index: natural(), server: ascii, hash: naturalOrNull() }],
})

export const callerCodec = tagged<Caller>('caller', {
  Anonymous: [0, {}],
  Session: [1, { session: natural(), serial: natural(), firstUnanswered: natural() }],
  Once: [2, { idempotencyKey: keyCodec }],
})
