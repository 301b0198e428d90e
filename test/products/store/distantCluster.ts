import * as t from 'io-ts'
import { concatMap, delay, EMPTY, from, map, mergeMap, type Observable, of, timer } from 'rxjs'
import { decodeUtf8 } from '../../../src/platform.js'
import { besideIn } from '../../../src/raft/beside/messages.js'
import type { Message } from '../../../src/raft/messages.js'
import { minBudget } from '../../../src/products/store/changes/footprint.js'
import { type BatchRequest, decodeRequest } from '../../../src/products/store/log/entry.js'
import type { Network } from '../../../streams/network/network.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import type { Storage } from '../../../streams/storage/storage.js'
import { decline, slice } from '../../../streams/store.js'
import type { StoreOptions } from '../../../streams/products/store/options.js'
import { ids, storeCluster } from './cluster.js'
import { machinesOf } from './machines.js'

/** It lists the numbers of its commands. Four of the heavy ones use up the budget of a batch, which is then split. */
export const diary = slice({
  name: 'diary',
  initial: { numbers: Array<number>(), text: '' },
  reducers: (reducer) => ({
    noted: reducer(t.number, (draft, n) => void draft.numbers.push(n)),
    written: reducer(t.string, (draft, text) => void (draft.text = text)),
    declined: reducer(t.number, () => decline('no')),
    heavy: reducer(t.number, (draft, n) => {
      draft.numbers.push(n)
      draft.text = `${draft.text.padEnd(minBudget / 4)}${n}`
    }),
  }),
})

type Options = Partial<StoreOptions<{ diary: typeof diary }>>

const batchIn = (message: Message): BatchRequest | null => {
  const beside = besideIn(message)
  return beside?._tag === 'Batch' ? decodeRequest(decodeUtf8(beside.requests[0]!)) : null
}

/** Three replicas with wall clocks, whose disks take 4 ms. They are not started. */
export const distantCluster = (roundTripMs: number, options: Options = {}, seed = 1) => {
  const cluster = storeCluster({ diary }, { maxStateBytes: 8 * minBudget, oneWayCommits: true, lingerMs: 2, ...options }, seed)
  const { network, scheduler } = cluster
  const machines = machinesOf(cluster)
  network.setFaults({ delayMs: { min: roundTripMs / 2, max: roundTripMs / 2 } })

  /** The batches that followers have sent. `delayMs` holds the last one back, and Infinity loses it. */
  const sent: BatchRequest[] = []
  const link = { delayMs: (): number => 0 }
  const onLink = (message: Message): Observable<Message> => {
    const batch = batchIn(message)
    if (batch !== null) sent.push(batch)
    const ms = batch === null ? 0 : link.delayMs()
    return ms === Infinity ? EMPTY : ms === 0 ? of(message) : of(message).pipe(delay(ms, scheduler))
  }
  const join = network.join.bind(network)
  network.join = (id) => {
    const joined = join(id)
    const watched: Network = (message$, user) => joined(message$.pipe(mergeMap(onLink)), user)
    return Object.assign(watched, joined)
  }

  const slowly = (disk: Storage): Storage => ({
    open: (...given) =>
      from(disk.open(...given)).pipe(
        map((opened) => ({ ...opened, write: (batch) => timer(4, scheduler).pipe(concatMap(() => opened.write(batch))) })),
      ),
  })
  const disks = new Map(ids.map((id) => [id, slowly(memoryStorage(ids))]))
  const start = (id: string, own: Options = {}) =>
    cluster.start(id, { scheduler: machines.schedulerAt(id), storage: disks.get(id)!, ...own })
  return { ...cluster, ...machines, start, sent, link }
}

/** The same, when each replica has a session and knows how far away the others are. */
export const runningDistant = (...settings: Parameters<typeof distantCluster>) => {
  const cluster = distantCluster(...settings)
  for (const id of ids) cluster.start(id).dispatch(diary.declined(0))
  cluster.run(6_000)
  cluster.sent.length = 0
  return cluster
}
