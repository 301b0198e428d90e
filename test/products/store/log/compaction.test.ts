import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { present } from '../../../../streams/base/rx/present.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { machinesOf } from '../machines.js'

const hourMs = 3_600_000

const note = slice({
  name: 'note',
  initial: '',
  reducers: (reducer) => ({ written: reducer(t.string, (_, text) => text) }),
})

/** Three replicas with the defaults and one change. The test sets their wall clocks. */
const changedCluster = () => {
  const cluster = storeCluster({ note }, { onTrouble: () => undefined })
  const { schedulerAt, clockErrors } = machinesOf(cluster)
  for (const id of ids) cluster.start(id, { scheduler: schedulerAt(id) })
  const write = (text: string): void => {
    cluster.store('n1').dispatch(note.written(text))
    cluster.run(3_000)
  }
  const goToHour = (hour: number): void => {
    for (const id of ids) clockErrors.set(id, hour * hourMs)
    cluster.run(21_000)
  }
  const lastSweep = (): number => internalsOfStore(cluster.leader()).replica$.value.sweeps.last.index
  const bases = () => ids.map((id) => present(cluster.store(id).raft.state$)?.log.base.index)
  write('first')
  return { ...cluster, write, goToHour, lastSweep, bases }
}

/** The first sweep has come an hour after a change. */
const sweptCluster = () => {
  const cluster = changedCluster()
  cluster.goToHour(23)
  cluster.write('second')
  cluster.goToHour(24)
  expect(cluster.lastSweep()).toBeGreaterThan(0)
  return { ...cluster, sweep: cluster.lastSweep() }
}

it('an idle store drops its log three days after the sweep', () => {
  const { goToHour, bases } = changedCluster()
  goToHour(24)
  goToHour(95)
  expect(bases()).toEqual([0, 0, 0])
  goToHour(96)
  expect(bases()).not.toContain(0)
})

it('the last sweep before a rest drops the log at once, so a follower that returns gets a snapshot', () => {
  const { goToHour, bases, lastSweep } = changedCluster()
  for (const day of [1, 4]) goToHour(24 * day)
  const first = lastSweep()
  goToHour(24 * 22)
  expect(lastSweep()).toBeGreaterThan(first)
  expect(bases()).toEqual(ids.map(lastSweep))
})

it('a clock that was set back postpones no snapshot', () => {
  const { goToHour, bases } = sweptCluster()
  goToHour(1)
  expect(bases()).not.toContain(0)
})

it('the replicas of a busy store drop their logs one by one, and a reader resumes after the sweep', () => {
  const { goToHour, write, bases, sweep, store, run } = sweptCluster()
  const { values: changes } = record(store('n1').changes())
  write('third')
  const after = changes.at(-1)!.position
  write('fourth')
  const steps = [97, 98.1, 98.6, 99.1].map((hour) => {
    goToHour(hour)
    return bases().filter((base) => base === sweep).length
  })
  expect(steps).toEqual([0, 1, 2, 3])
  const { values: resumed } = record(store('n2').changes({ after }))
  run(1_000)
  expect(resumed).toMatchObject([{ _tag: 'Command' }])
})

it('many changes end the wait, so that the state of the sweep leaves the memory', () => {
  const { write, bases, sweep } = sweptCluster()
  expect(bases()).toEqual([0, 0, 0])
  for (const letter of 'abcdef') write(letter.repeat(200_000))
  expect(bases()).toEqual([sweep, sweep, sweep])
})
