import type { Observable } from 'rxjs'
import type { Get, Range } from '../../../../src/products/kv/command.js'
import type { Signal } from '../../../base/abort.js'
import type { ClientOptions, ClientTuning } from './options.js'
import type { Outcome } from './outcome.js'
import { inAnyOrder } from './serverChoice.js'
import { Shards } from './shards.js'

/**
 * Reads that any server answers with what it has applied. All go to one server for as long as it answers, so that a
 * client does not see the past again. They name the histories that the other operations know.
 */
export const staleReads = (
  options: ClientOptions & ClientTuning,
  shards: Shards,
  closed$: Observable<unknown>,
): ((query: Get | Range, timeoutMs: number, signal?: Signal) => Observable<Outcome>) => {
  const { transport } = options
  let reads: Shards | undefined
  const begin = (): Shards => {
    const staleOptions: ClientOptions & ClientTuning = {
      ...options,
      endpoints: inAnyOrder(options),
      transport: {
        send: (to, requests) => transport.send(to, requests, { consistency: 'stale' }),
        watch: (...watched) => transport.watch(...watched),
        parts: (endpoint) => transport.parts?.(endpoint) ?? [],
      },
    }
    const stale = new Shards(staleOptions, shards)
    closed$.subscribe(() => stale.close())
    return stale
  }
  return (query, timeoutMs, signal) => (reads ??= begin()).execute(query, timeoutMs, signal)
}
