import { AsyncSubject, defer, lastValueFrom, map, mergeMap, type Observable, takeUntil } from 'rxjs'
import { isQuery } from '../../../../src/products/kv/command.js'
import { revision } from '../../../../src/products/kv/ids.js'
import type { KeyRange } from '../../../../src/products/service/key.js'
import { disposing } from '../../../base/dispose.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { optional, whole } from '../../../../src/options/checks.js'
import { checkRange, rangeNames } from '../rangeOptions.js'
import { asking, callNames, checkCall, failingOnAbort, inRange, readNames, timeoutOf } from './asking.js'
import type { Client, KvEntry } from './client.js'
import * as commands from './commands.js'
import type { Core } from './core.js'
import { changesOf, itemOf, type KvChanges, pageOf } from './items.js'
import { load } from './load.js'
import { compareAndSet, get, op, put } from './op.js'
import { type ClientOptions, type ClientTuning, resolvedClient } from './options.js'
import type { Outcome } from './outcome.js'
import { Shards } from './shards.js'
import { staleReads } from './staleReads.js'
import { concurrencyOf } from './concurrency.js'
import { deleteIf, txnOf } from './txn.js'

/**
 * Makes a client. Throws `InvalidOption` if an option cannot work. Nothing is sent before the first operation.
 *
 * @example
 * import { httpTransport } from 'rxraft/node'
 *
 * const client = createClient({ transport: httpTransport(), endpoints: ['http://127.0.0.1:7401', 'http://127.0.0.1:7402'] })
 * await client.put('greeting', 'hello')
 * const item = await client.get('greeting') // { key: 'greeting', value: Uint8Array, modRevision: 2, version: 1, … }
 */
export const createClient = (clientOptions: ClientOptions): Client => {
  const options = resolvedClient(clientOptions)
  const shards = new Shards(options)
  const closed$ = new AsyncSubject<true>()
  const stale = staleReads(options, shards, closed$)
  const core: Core = {
    execute: (command, timeoutMs, consistency, signal) =>
      consistency === 'stale' && isQuery(command) ? stale(command, timeoutMs, signal) : shards.execute(command, timeoutMs, signal),
    watch: (prefix, fromRevision, cutOffMs) => shards.watch(prefix, fromRevision, cutOffMs),
  }
  return clientOf(core, { options, shards, closed$ })
}

/** The parts that a client shares with the clients of its namespaces. */
export interface Shared {
  readonly options: ClientTuning
  readonly shards: Shards
  readonly closed$: AsyncSubject<true>
}

interface Parts {
  readonly core: Core
  readonly shared: Shared
}

const parts = new WeakMap<Client, Parts>()

/** The parts of a client; undefined if another function has created it. */
export const partsOf = (client: Client): Parts | undefined => parts.get(client)

export const clientOf = (core: Core, shared: Shared): Client => {
  const { options, shards, closed$ } = shared
  const { begin, beginWith, ask, page, pages } = asking(core, options.timeoutMs)
  const close = (): void => {
    closed$.next(true)
    closed$.complete()
    shards.close()
  }
  const client: Client = {
    put: (key, value, given = {}) => ask(put(key, value, given.lease), given, [...callNames, 'lease']),
    append: (key, value, given = {}) => ask(op.append(key, value), given, callNames),
    delete: (key, given = {}) => ask(op.delete(key), given, callNames),
    deleteRange: (prefix, given = {}) => ask(op.deleteRange(prefix), given, callNames),
    deleteIf: (key, given) => deleteIf(ask, key, given),
    compareAndSet: (key, value, given) => ask(compareAndSet(key, value, given.revision), given, [...callNames, 'revision']),
    get: (key, given = {}) => ask(get(key, given.revision), given, [...readNames, 'revision']),
    txn: () => txnOf(ask),
    range: (prefix, given = {}) =>
      lastValueFrom(
        defer(() => {
          checkCall(given, [...readNames, ...rangeNames])
          checkRange(given)
          return inRange(prefix, (range) => page(range, given))
        }).pipe(map(pageOf)),
      ),
    scan: (prefix, given = {}) => {
      checkCall(given, callNames)
      const timeoutMs = timeoutOf(given, options.timeoutMs)
      return new IterableObservable(
        defer(() => inRange(prefix, (range) => pages(range, { timeoutMs, signal: given.signal }))).pipe(
          mergeMap(({ kvs }) => kvs.map(itemOf)),
        ),
      )
    },
    execute: (command, given = {}) => {
      checkCall(given, readNames)
      return beginWith(commands.checked(command), given)
    },
    watch: (prefix, given = {}) => {
      checkCall(given, [...callNames, 'fromRevision'])
      timeoutOf(given, options.timeoutMs)
      const { fromRevision, timeoutMs, signal } = given
      optional(whole(0))('fromRevision', fromRevision)
      const watched = (range: KeyRange): Observable<KvChanges> =>
        core.watch(range.start, fromRevision === undefined ? null : revision(fromRevision), timeoutMs ?? null).pipe(map(changesOf))
      return new IterableObservable(defer(() => inRange(prefix, watched)).pipe(failingOnAbort(signal), takeUntil(closed$)))
    },
    ...concurrencyOf(() => client, { ...options, watch: core.watch, begin, pages, closed$ }),
    load: (entries, given = {}) => {
      checkCall(given, [...callNames, 'maxInFlight'])
      const { maxInFlight = options.maxInFlight } = given
      const timeoutMs = timeoutOf(given, options.timeoutMs)
      whole()('maxInFlight', maxInFlight)
      let hasBegun = false
      const write = ({ key, value }: KvEntry): Observable<Outcome> => {
        hasBegun = true
        return begin(commands.put(key, value), timeoutMs, undefined, given.signal)
      }
      const progress$ = load({ entries, maxInFlight, put: write, retries: () => shards.retries, scheduler: options.scheduler })
      return new IterableObservable(progress$.pipe(failingOnAbort(given.signal, () => hasBegun)))
    },
    endpoint$: new IterableObservable(shards.target$),
    close,
    ...disposing(close),
  }
  parts.set(client, { core, shared })
  return client
}
