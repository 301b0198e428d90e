import { expect, it } from '@jest/globals'
import { VirtualTimeScheduler } from 'rxjs'
import { defaultClientLimits } from '../../../../src/products/service/limits.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { findLastBatch } from '../../../../src/products/store/log/batches.js'
import { encodeEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { addReceipt, findReceipt, type LastBatch, maxRingLength, noReceipts } from '../../../../src/products/store/log/receipts.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { restoreReplica, snapshotOf } from '../../../../streams/products/store/log/snapshots.js'
import { counter } from '../cluster.js'

const config = { rootReducer: new RootReducer({ counter }), version: 1, migrations: {}, commandMigrations: {} }
const register: StoreEntry = { _tag: 'Register' }
const expire = { _tag: 'Expire', unusedSince: 100, limit: 100 } as const

const apply = (logFormat: number, entries: ReadonlyArray<StoreEntry>) => {
  const log = entries.map((entry, at) => ({ index: at + 1, term: 1, command: encodeEntry(entry) }))
  return applyEntries(config, { ...emptyReplica(config.rootReducer), version: 1, logFormat }, log).store
}

const batchWith = (value?: unknown): LastBatch => ({
  serial: 7,
  answer: {
    hash: 9,
    result: { _tag: 'Reduced', index: 30, problems: [null], ...(value !== undefined && { replies: [{ isDeclined: false, value }] }) },
  },
})

it('a receipt gives back its batch, whatever the replies contain', () => {
  const batches = [{ serial: -1 }, batchWith(), batchWith('\n3 [1]\n4 5'), batchWith({ $bytes: Uint8Array.of(1) })]
  const receipts = batches.reduce((all, batch, session) => addReceipt(all, session, batch), noReceipts)
  expect([0, 1, 2, 3, 4].map((session) => findReceipt(receipts, session))).toEqual([...batches, undefined])
})

it('long replies displace older replies within the bound, and no serial', () => {
  let receipts = addReceipt(noReceipts, 0, batchWith())
  const long = batchWith('x'.repeat(500_000))
  for (let session = 1; session <= 20; session++) receipts = addReceipt(receipts, session, long)
  receipts = addReceipt(receipts, 21, batchWith('x'.repeat(maxRingLength)))
  expect(receipts.outcomes.join('').length).toBeLessThanOrEqual(maxRingLength)
  expect([0, 1, 20, 21].map((session) => findReceipt(receipts, session))).toEqual([batchWith(), { serial: 7 }, long, { serial: 7 }])
})

it.each([
  ['expires leaves a receipt', 5, [expire], { serial: -1 }],
  ['is evicted leaves a receipt', 5, Array.from({ length: defaultClientLimits.maxSessions }, () => register), { serial: -1 }],
  ['expires under format 4 leaves none', 4, [expire], undefined],
  ['has expired before a new history has none', 5, [expire, { ...expire, pagesKey: 'new' }], undefined],
])('a session that %s', (_, logFormat, entries, receipt) => {
  expect(findReceipt(apply(logFormat, [register, ...entries]).receipts, 1)).toEqual(receipt)
})

it('a snapshot has the receipts', () => {
  const scheduler = new VirtualTimeScheduler()
  const found: unknown[] = []
  const batch = batchWith('a\nराहुल')
  snapshotOf({ ...apply(5, [register]), receipts: addReceipt(noReceipts, 9, batch) }, scheduler).subscribe((snapshot) =>
    found.push(findLastBatch(atOnce(restoreReplica(snapshot, config)), 9)),
  )
  scheduler.flush()
  expect(found).toEqual([batch])
})
