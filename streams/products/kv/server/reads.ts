import { AsyncSubject, type Observable, of, type SchedulerLike, type Subscription } from 'rxjs'
import type { Get, KvRequest, Range } from '../../../../src/products/kv/command.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { ReadEnding } from '../../../sinks/reading.js'
import type { ReadOptions } from '../../../sinks/reads.js'
import { type KvReply, noHistoryYet } from '../reply.js'
import { answering, type AnsweringOptions, type PendingRead } from './answering.js'
import { notifySafely } from '../../../base/rx/watcher.js'

export interface ReadsOptions extends AnsweringOptions {
  readonly readIndex: (how: ReadOptions) => Observable<ReadEnding<unknown>>
  readonly store: () => KvStore
  readonly scheduler: SchedulerLike
  readonly maxReads: number
}

/** A read as it was asked for. */
export type ReadRequest = Pick<KvRequest, 'history' | 'user' | 'anyKey'> & { readonly command: Get | Range }

/** Executes reads, at once and only once. Replays the reply. `hasBudget` is called when the answer is made. */
export type Read = (request: ReadRequest, how?: ReadOptions & { readonly hasBudget?: () => boolean }) => Observable<KvReply>

type Consistency = Required<ReadOptions>['consistency']

/**
 * Linearizable reads without the log (thesis §6.4). All reads of one turn and one consistency wait for one readIndex.
 * Then they are answered from the store of this server. A linearizable read finds everything that was acknowledged
 * before it came.
 *
 *   reads      abc----d--
 *   readIndex  ---1---2--
 *   answers    ----(abc)-d
 */
export const reads = ({ readIndex, store, scheduler, maxReads, ...bounds }: ReadsOptions): Read => {
  let gathered = new Map<Consistency, PendingRead[]>()
  let pending = 0
  let turn: Subscription | undefined

  const settle = ({ reply$ }: PendingRead, reply: KvReply): void => {
    pending--
    notifySafely(() => {
      reply$.next(reply)
      reply$.complete()
    })
  }
  const answer = answering({ scheduler, ...bounds }, settle)

  const ask = (): void => {
    turn = undefined
    const batches = gathered
    gathered = new Map()
    for (const [consistency, batch] of batches) {
      readIndex({ consistency }).subscribe((event) => {
        const isAnswered = event._tag === 'Read' && store().historyId !== null
        const refusal = isAnswered ? null : event._tag === 'Read' || event._tag === 'Stopped' ? noHistoryYet : event
        if (refusal === null) answer(batch, store())
        else for (const read of batch) settle(read, refusal)
      })
    }
  }

  return ({ command: query, history, user, anyKey }, { consistency = 'linearizable', hasBudget = always } = {}) => {
    if (pending >= maxReads) return of({ _tag: 'Overloaded', limit: 'maxReads' })
    pending++
    const read: PendingRead = { query, history, user, ...(anyKey && { anyKey }), reply$: new AsyncSubject(), hasBudget }
    const batch = gathered.get(consistency)
    if (batch === undefined) gathered.set(consistency, [read])
    else batch.push(read)
    turn ??= scheduler.schedule(ask)
    return read.reply$
  }
}

const always = (): boolean => true
