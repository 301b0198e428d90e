import { describe, expect, it } from '@jest/globals'
import { map, type Observable } from 'rxjs'
import type { Migration } from '../../../../src/products/store/versions/migration.js'
import { type Deployment, nextMove } from '../../../../src/products/store/versions/rollout.js'
import { counter, ids } from '../cluster.js'
import { broken, mended, toCents, withMigration } from './deployment.js'
import { withSecondService } from './secondService.js'

const unchanged: Migration = (state) => state

/** The values of a stream so far, and its error. */
const collect = (value$: Observable<unknown>): ReadonlyArray<unknown> => {
  const seen: unknown[] = []
  value$.subscribe({ next: (value) => seen.push(value), error: (error: unknown) => seen.push(error) })
  return seen
}

describe('a second service', () => {
  it.each([
    ['gives another state', unchanged],
    ['throws', broken.migrations![2]!],
  ])('takes the snapshot of the leader if its migration %s, and needs no second one', (_, migration) => {
    const { deploy, restart, run, counters, lostMessages, warnings } = withSecondService()
    deploy(migration)
    run(5_000)
    expect(counters()).toEqual([300, 300, 300, 300])
    lostMessages.add('InstallSnapshot')
    restart('n4', withMigration(migration)).dispatch(counter.added(1))
    run(2_000)
    expect(counters()).toEqual([301, 301, 301, 301])
    expect(warnings).toEqual([expect.stringContaining("n4 waits for the leader's snapshot")])
  })

  it('is not advised to write an empty migration', () => {
    const { restart, run, warnings, counters } = withSecondService()
    restart('n4', { version: 2 })
    for (const id of ['n1', 'n2', 'n3']) restart(id, withMigration(toCents))
    run(8_000)
    expect(counters()).toEqual([300, 300, 300, 300])
    expect(warnings).toEqual([expect.stringContaining("n4 waits for the leader's snapshot")])
  })

  it('needs no snapshot with the migration of the voters', () => {
    const { deploy, run, counters, lostMessages, warnings } = withSecondService()
    lostMessages.add('InstallSnapshot')
    deploy(toCents)
    run(5_000)
    expect(counters()).toEqual([300, 300, 300, 300])
    expect(warnings).toEqual([])
  })

  it.each([1, 2, 3, 4, 5])('serves nothing until then, also after a restart and an election (seed %i)', (seed) => {
    const { deploy, restart, leader, run, counters, lostMessages } = withSecondService({ seed })
    lostMessages.add('InstallSnapshot')
    const first = deploy(unchanged)
    run(5_000)
    const early = collect(first.read$())
    run(5_000)
    expect(early).toEqual([])

    const service = restart('n4', withMigration(unchanged))
    restart(leader().id, mended)
    const reads = collect(service.read$())
    const changes = collect(service.changes().pipe(map(({ state }) => state.counter)))
    run(5_000)
    expect(reads).toEqual([])
    expect(service.getVersion()).not.toBe(2)

    lostMessages.clear()
    run(5_000)
    expect(reads).toEqual([{ counter: 300 }])
    expect(changes.at(-1)).toBe(300)
    expect(counters()).toEqual([300, 300, 300, 300])
  })

  it('repeats a lost request, and answers no waiting read from its former state', () => {
    const { deploy, restart, run, lostMessages } = withSecondService()
    lostMessages.add('Answer').add('InstallSnapshot')
    deploy(unchanged)
    run(5_000)
    const reads = collect(restart('n4', withMigration(unchanged)).read$())
    run(5_000)
    lostMessages.clear()
    run(5_000)
    expect(reads).toEqual([{ counter: 300 }])
  })

  it.each([1, 2, 3, 4, 5])('has each of its commands applied once, and reads nothing stale (seed %i)', (seed) => {
    const { deploy, leader, run, counters } = withSecondService({ seed })
    const service = deploy(unchanged)
    for (let ms = 0; ms < 5_000 && !counters().includes(300); ms++) run(1)
    const reads = Array.from({ length: 50 }, () => {
      const read = collect(service.read$((state) => state.counter >= 300))
      for (const store of [service, leader()]) store.dispatch(counter.added(1))
      run(7)
      return read
    })
    run(10_000)
    expect(reads).toEqual(reads.map(() => [true]))
    expect(counters()).toEqual([400, 400, 400, 400])
  })

  it('applies a command that has waited unsent for the snapshot, although its session has expired', () => {
    const { deploy, run, counters, lostMessages } = withSecondService({ sessionTtlMs: 10_000 })
    lostMessages.add('InstallSnapshot')
    const service = deploy(unchanged)
    service.dispatch(counter.added(0))
    run(5_000)
    const ends = collect(service.dispatch(counter.added(1)))
    run(25_000)
    lostMessages.clear()
    run(5_000)
    expect(ends).toMatchObject([{ _tag: 'Reduced' }])
    expect(counters()).toEqual([301, 301, 301, 301])
  })

  it('does not abstain while it has a vote', () => {
    const { deploy, leader, run } = withSecondService()
    leader().raft.changeMembership({ promote: ['n4'] })
    run(2_000)
    deploy(broken.migrations![2]!)
    run(5_000)
    expect(leader().activation()).toMatchObject({ _tag: 'Failed', member: 'n4' })
  })
})

it('the leader waits for a majority of the voters, however many learners have passed', () => {
  const learners = ['billing', 'mail']
  const triers = [...ids, ...learners]
  const members = triers.map((id) => ({ id, version: 2, isAbsent: false }))
  const deployment: Deployment = { leader: 'n1', active: 1, isManual: false, members, learners }
  const moveWithout = (...busy: ReadonlyArray<string>) =>
    nextMove({ stage: { _tag: 'Migrating', version: 2, members: busy }, since: 7 }, deployment)
  expect(moveWithout('n2', 'n3')).toBeNull()
  expect(moveWithout('n3')).toMatchObject({ _tag: 'Raise' })
})
