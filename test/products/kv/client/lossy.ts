import { concat, delay, from, ignoreElements, map, mergeMap, NEVER, type Observable, of, type SchedulerLike } from 'rxjs'
import type { Delivery, Transport } from '../../../../streams/products/kv/transport.js'

export interface Losses {
  readonly random: () => number
  readonly scheduler: SchedulerLike
  /** Probability that a batch never arrives. */
  readonly request?: number
  /** Probability that the answer to a batch never arrives. */
  readonly answer?: number
  /** Probability that a batch arrives a second time, later. */
  readonly duplicate?: number
  /** True: losses are silent; false: a loss breaks the connection. */
  readonly silent?: boolean
}

/** The number of times that each fault happened. A run in which one never happened has not tested it. */
export interface LossCounts {
  requests: number
  answers: number
  duplicates: number
}

const lost: Delivery = { _tag: 'Lost', message: 'the connection broke' }

/** A transport that loses batches and answers, and delivers some batches twice. */
export const lossy = (transport: Transport, { random, scheduler, request = 0, answer = 0, duplicate = 0, silent = false }: Losses) => {
  const counts: LossCounts = { requests: 0, answers: 0, duplicates: 0 }
  const noticed$ = (): Observable<Delivery> => (silent ? NEVER : of(lost).pipe(delay(5, scheduler)))

  const send: Transport['send'] = (endpoint, requests) => {
    if (random() < request) {
      counts.requests++
      return noticed$()
    }
    if (random() < duplicate) {
      counts.duplicates++
      of(null)
        .pipe(
          delay(Math.floor(random() * 400), scheduler),
          mergeMap(() => from(transport.send(endpoint, requests))),
        )
        .subscribe()
    }
    const answer$ = from(transport.send(endpoint, requests))
    if (random() >= answer) return answer$
    counts.answers++
    return concat(answer$.pipe(ignoreElements()), noticed$()).pipe(map((delivery): Delivery => delivery))
  }
  return { transport: { ...transport, send }, counts }
}
