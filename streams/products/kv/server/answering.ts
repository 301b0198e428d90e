import type { AsyncSubject } from 'rxjs'
import { type SchedulerLike, type Subscription } from 'rxjs'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { refusalFor, userNow } from '../../../../src/products/kv/auth/rights.js'
import type { Get, KvRequest, Range } from '../../../../src/products/kv/command.js'
import { overheadBytes } from '../../../../src/products/kv/keyValue.js'
import { isOther } from '../../../../src/products/kv/histories.js'
import type { HistoryId } from '../../../../src/products/kv/ids.js'
import { readingRange, readKey } from '../../../../src/products/kv/query.js'
import { elsewhere, partsIn } from '../../../../src/products/kv/shard.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { atOnce, type TimeSliced } from '../../../../src/timeSlices.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { pairsPerTimeSlice } from '../../../../src/products/kv/tree.js'
import type { KvReply } from '../reply.js'

export interface AnsweringOptions {
  readonly scheduler: SchedulerLike
  readonly maxRangeKeys: number
  readonly maxRangeBytes: number
}

/** A read without a reply. */
export interface PendingRead extends Pick<KvRequest, 'anyKey'> {
  readonly query: Get | Range
  /** The history that the caller names. */
  readonly history: HistoryId | undefined
  readonly user: RequestUser | undefined
  readonly reply$: AsyncSubject<KvReply>
  /** True if the budget allows an answer. */
  readonly hasBudget: () => boolean
}

/** Reads that are answered from the same store. */
interface Batch {
  readonly reads: ReadonlyArray<PendingRead>
  readonly state: KvStore
  /** The number of them that were answered. */
  answered: number
  /** The work for the next answer, if it takes several turns. */
  work: TimeSliced<KvResult> | null
}

/**
 * The keys that are visited before other work gets a turn. A read of the past may have to undo as many changes, and
 * then fills a turn by itself. One that selects keys may take many turns. All batches share one queue, so a turn is
 * never longer, however many batches there are.
 */
const keysPerTurn = 4096

/**
 * Answers batches of reads, a bounded number of keys a turn. A batch is answered from one value of the store, however
 * many turns it takes. `settle` gets each reply.
 */
export const answering = (
  { scheduler, maxRangeKeys, maxRangeBytes }: AnsweringOptions,
  settle: (read: PendingRead, reply: KvReply) => void,
): ((reads: ReadonlyArray<PendingRead>, state: KvStore) => void) => {
  /** `maxReads` bounds it: each batch has a read without a reply. */
  const batches: Batch[] = []
  let turn: Subscription | undefined

  const answer = (): void => {
    turn = undefined
    for (let visited = 0; batches.length > 0 && visited < keysPerTurn;) {
      const batch = batches[0]!
      const read = batch.reads[batch.answered]
      if (read === undefined) batches.shift()
      else visited += tryToAnswer(read, batch)
    }
    if (batches.length > 0) turn ??= scheduler.schedule(answer)
  }

  /** A store on a damaged disk stops its server. Another one can answer. */
  const tryToAnswer = (read: PendingRead, batch: Batch): number => {
    try {
      return answerOne(read, batch)
    } catch {
      batch.work = null
      return end(read, batch, { _tag: 'NotLeader', leader: null }, 1)
    }
  }

  /** Answers a read, or does a time slice of the work for it. Gives the cost, in visited keys. */
  const answerOne = (read: PendingRead, batch: Batch): number => {
    const { query } = read
    const { state } = batch
    if (batch.work === null) {
      const refusal = refusalOf(read, state)
      if (refusal !== null) return end(read, batch, refusal, 1)
      if (query._tag === 'Get') return end(read, batch, readKey(state, query), query.revision === null ? 1 : keysPerTurn)
      batch.work = rangeOf(state, query, maxRangeKeys, maxRangeBytes)
    }
    // In the order of the keys, a range is read up to its limit. In any other one, all of its keys are visited.
    const isLong = query._tag === 'Range' && query.select !== undefined
    // On a disk, any range may wait for pages, or pass many deleted keys.
    const step = isLong || state.history.base !== null ? batch.work.next() : { done: true as const, value: atOnce(batch.work) }
    if (step.done !== true) return pairsPerTimeSlice
    batch.work = null
    const reply = step.value
    return end(
      read,
      batch,
      reply,
      isLong || query.revision !== null || reply._tag !== 'Ranged' ? keysPerTurn : reply.kvs.length + (reply.count ?? 0) + 1,
    )
  }

  const end = (read: PendingRead, batch: Batch, reply: KvReply, cost: number): number => {
    batch.answered++
    settle(read, reply)
    return cost
  }

  return (reads, state) => {
    batches.push({ reads, state, answered: 0, work: null })
    if (turn === undefined) answer()
  }
}

/** Why a read gets no answer from the store; null if it does. */
const refusalOf = ({ query, history, user, hasBudget, anyKey }: PendingRead, state: KvStore): KvReply | null => {
  if (!hasBudget()) return { _tag: 'Overloaded', limit: 'maxBatchReplyBytes' }
  if (isOther(state, history)) return { _tag: 'OtherHistory' }
  const reason = refusalFor(state, userNow(state.auth, user), query)
  return reason === null ? elsewhere(state.shard, { command: query, anyKey }) : { _tag: 'AuthRefused', reason }
}

function* rangeOf(state: KvStore, query: Range, maxKeys: number, maxBytes: number): TimeSliced<KvResult> {
  const limit = Math.min(query.limit ?? maxKeys, maxKeys)
  const found = yield* readingRange(state, { ...query, limit }, maxBytes + limit * overheadBytes)
  if (found._tag !== 'Ranged') return found
  const parts = partsIn(state.shard, query.range)
  const answer = parts.length === 0 ? found : { ...found, parts }
  let bytes = 0
  // Always return the first key, even if it is too large. Otherwise a client that reads pages could never get past it.
  const fitting = answer.kvs.findIndex(({ key, value }, i) => (bytes += key.length + value.length) > maxBytes && i > 0)
  return fitting < 0 ? answer : { ...answer, kvs: answer.kvs.slice(0, fitting), more: true }
}
