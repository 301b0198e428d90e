import { Writer } from './bytes.js'
import { authRefusalCodec } from './auth/codec.js'
import {
  array,
  ascii,
  type Codec,
  flag,
  historyIdCodec,
  keyCodec,
  leaseIdCodec,
  natural,
  naturalOrNull,
  nullable,
  recursive,
  struct,
  tagged,
  type Variants,
} from './codec.js'
import { keyValueCodec } from './keyCodec.js'
import { limitsCodec } from './limitsCodec.js'
import type { KvAnswer, KvResult } from './result.js'

const revision = natural<KvAnswer['revision']>()
const part = { prefix: keyCodec, group: natural<number>() }

const answers: Variants<KvAnswer> = {
  Got: [1, { revision, kv: nullable(keyValueCodec) }],
  Ranged: [2, { revision, kvs: array(keyValueCodec), more: flag, count: naturalOrNull() }, 18, { parts: array(struct(part)) }],
  Written: [3, { revision, prevKv: nullable(keyValueCodec) }],
  Deleted: [4, { revision, deleted: natural(), prevKvs: array(keyValueCodec) }],
  Conflict: [5, { revision, kv: nullable(keyValueCodec) }],
  TxnDone: [6, { revision, succeeded: flag, answers: array(recursive((): Codec<KvAnswer> => answer)) }],
  CompactDone: [7, { revision }],
  Registered: [8, { revision, session: natural(), history: nullable(historyIdCodec) }],
  Expired: [9, { revision, sessions: natural(), idempotencyKeys: natural() }],
  HistoryBegun: [10, { revision, history: historyIdCodec }],
  AlarmSet: [11, { revision, alarms: array(ascii) }],
  LeaseGranted: [12, { revision, id: leaseIdCodec, ttlMs: natural() }],
  LeaseRevoked: [13, { revision, deleted: natural() }],
  LeasesNoted: [14, { revision, noted: natural() }],
  LeaseRenewed: [15, { revision, id: leaseIdCodec, ttlMs: natural() }],
  LeaseShown: [16, { revision, id: leaseIdCodec, ttlMs: natural(), leftMs: natural(), keys: array(keyCodec) }],
  GivenUp: [19, { revision, ...part }],
  AuthChanged: [17, { revision, authRevision: natural() }],
  LimitsSet: [20, { revision, limits: limitsCodec() }],
}
const answer = tagged<KvAnswer>('answer', answers)

export const resultCodec = tagged<KvResult>('result', {
  ...answers,
  Malformed: [32, { reason: ascii }],
  Compacted: [33, { compactRevision: natural() }],
  FutureRevision: [34, { revision }],
  KeyEmpty: [35, {}],
  KeyTooLong: [36, { maxKeyBytes: natural() }],
  ValueTooLarge: [37, { maxValueBytes: natural() }],
  TxnTooLarge: [38, { maxTxnOps: natural() }],
  StoreFull: [39, { maxLiveBytes: natural() }],
  UnknownSession: [40, { session: natural() }],
  SerialAnswered: [41, { firstUnanswered: natural() }],
  TooManyUnanswered: [42, { maxUnanswered: natural() }],
  DifferentCommand: [43, {}],
  IdempotencyKeyUnfit: [44, { maxIdempotencyKeyBytes: natural() }],
  OtherHistory: [45, {}],
  DiskAlarm: [46, { servers: array(ascii) }],
  KeyNotFound: [47, {}],
  LeaseNotFound: [48, { id: leaseIdCodec }],
  LeaseExists: [49, { id: leaseIdCodec }],
  TooManyLeases: [50, { maxLeases: natural() }],
  WrongShard: [52, part],
  CrossShard: [53, { keys: array(keyCodec) }],
  PartInUse: [54, { prefix: keyCodec }],
  AnswerTooLarge: [55, { maxBytes: natural() }],
  AuthRefused: [51, { reason: authRefusalCodec }],
})

/** Encodes a result. Snapshots keep remembered answers in this form, and servers pass results to each other in it. */
export const encodeResult = (result: KvResult): Uint8Array => {
  const writer = new Writer()
  resultCodec.write(writer, result)
  return writer.take()
}
