import { describe, expect, it } from '@jest/globals'
import { expiredProblem, outdatedProblem } from '../../../../src/products/store/format/problems.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'
import { encodeEntry, rolloutEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { addReceipt, findReceipt, type LastBatch, noReceipts } from '../../../../src/products/store/log/receipts.js'
import { emptyReplica, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { defaultForgetAfterMs, nextSweep, noSweeps, noteChange, recordSweep } from '../../../../src/products/store/log/sweeps.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { counter, ids, storeCluster } from '../cluster.js'
import { machinesOf } from '../machines.js'

const hourMs = 3_600_000
const dayMs = 24 * hourMs

describe('in a year with the defaults', () => {
  /** The days of the sweeps, and the most that were unexpired. A change is given by its time. */
  const sweepsOf = (changeAt: (hour: number) => number | null, clockAt = (hour: number): number => hour * hourMs) => {
    const days: number[] = []
    let sweeps = noSweeps
    let most = 0
    for (let hour = 0; hour < 365 * 24; hour++) {
      const changedAt = changeAt(hour)
      if (changedAt !== null) sweeps = noteChange(sweeps, changedAt)
      const entry = nextSweep(sweeps, clockAt(hour), defaultForgetAfterMs)
      if (entry === null) continue
      sweeps = recordSweep(sweeps, hour + 1, entry)
      days.push(hour / 24)
      most = Math.max(most, sweeps.unexpired.length)
    }
    return { days, most }
  }
  const once = (hour: number): number | null => (hour === 0 ? 0 : null)

  it('one change causes two sweeps', () => {
    expect(sweepsOf(once).days).toEqual([1, 22])
  })

  it('steady changes cause at most one sweep a day, and their record does not grow', () => {
    const { days, most } = sweepsOf((hour) => hour * hourMs)
    expect(days.length).toBeLessThan(365)
    expect(most).toBe(21)
  })

  it('a clock that was years ahead for a day postpones nothing', () => {
    expect(sweepsOf(once, (hour) => hour * hourMs + (hour < 24 ? 9_000 * dayMs : 0)).days).toEqual([0, 1, 22])
  })
})

describe('a replica of format 5', () => {
  const config = { rootReducer: new RootReducer({ counter }), version: 2, migrations: {} }
  const apply = (replica: ReplicaState, entry: StoreEntry): ReplicaState =>
    applyEntries(config, replica, [{ index: replica.appliedIndex + 1, term: 1, command: encodeEntry(entry) }]).store
  const sweepAt = (replica: ReplicaState, day: number): ReplicaState => {
    const entry = nextSweep(replica.sweeps, day * dayMs, defaultForgetAfterMs)
    return entry === null ? replica : apply(replica, entry)
  }
  const problems = [null, 'secret', outdatedProblem]
  const replies = [{ isDeclined: false, value: 'secret' }, null, null]
  const batchAt = (index: number): LastBatch => ({
    serial: 7,
    answer: { hash: 9, result: { _tag: 'Reduced', index, problems, replies } },
  })
  const receipts = addReceipt(noReceipts, 1, batchAt(30))
  const former = { ...emptyReplica(config.rootReducer), appliedIndex: 30, version: 1, logFormat: 5, receipts }
  const upgrade = (replica: ReplicaState): ReplicaState =>
    apply(replica, { _tag: 'Format', logFormat: 6, maxStateBytes: 1e6, wallMs: 100 * dayMs })
  const age = (replica: ReplicaState): ReplicaState => [101, 122].reduce(sweepAt, upgrade(replica))
  const migrate = (replica: ReplicaState): ReplicaState => apply(replica, { _tag: 'Raise', version: 2, initial: {} })

  it('gets its first sweep a day after the upgrade, and none before it', () => {
    expect(migrate(former).sweeps).toBe(noSweeps)
    expect([100.9, 101].map((day) => sweepAt(upgrade(former), day).sweeps.last.index)).toEqual([0, 32])
  })

  it('loses the values of its receipts, and keeps their outcomes and later receipts', () => {
    const aged = age({ ...former, receipts: addReceipt(receipts, 2, batchAt(33)) })
    expect(findReceipt(aged.receipts, 2)).toEqual(batchAt(33))
    expect(findReceipt(aged.receipts, 1)?.answer?.result).toEqual({
      _tag: 'Reduced',
      index: 30,
      problems: [null, expiredProblem, outdatedProblem],
      replies: [{ isDeclined: false, isExpired: true }, null, null],
    })
  })

  it('loses the values of a receipt whose batch was displaced', () => {
    expect(age({ ...former, receipts: { ...receipts, batches: [] } }).receipts.outcomes.join()).not.toContain('secret')
  })

  it('loses the error of a failed migration', () => {
    const stage = { _tag: 'Failed', version: 2, member: 'n1', problem: 'secret' } as const
    const failed = apply(former, rolloutEntry({ _tag: 'Enter', since: 0, stage }))
    expect(age(failed).rollout.stage).toEqual({ ...stage, problem: expiredProblem })
  })

  it('sweeps again after a migration, which may have deleted values', () => {
    const migrated = migrate(age(former))
    expect(sweepAt(migrated, 200).sweeps.last.index).toBe(migrated.appliedIndex + 1)
  })
})

it('a leader with a wrong clock does not sweep', () => {
  const cluster = storeCluster({ counter }, { forgetAfterMs: 21_000, onTrouble: () => undefined })
  const { schedulerAt, clockErrors } = machinesOf(cluster)
  for (const id of ids) cluster.start(id, { scheduler: schedulerAt(id) })
  cluster.store('n1').dispatch(counter.added(1))
  cluster.run(4_000)
  const { replica$ } = internalsOfStore(cluster.store('n1'))
  const { sweeps } = replica$.value
  clockErrors.set(cluster.leader().id, dayMs)
  cluster.run(4_000)
  expect(sweeps.unexpired).toHaveLength(1)
  expect(replica$.value.sweeps).toBe(sweeps)
})
