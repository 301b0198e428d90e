import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, EMPTY, NEVER, type Observable, of, Subject } from 'rxjs'
import { logIndex, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { Members } from '../../../../streams/products/kv/gateway/members.js'
import type { Refused } from '../../../../streams/products/kv/gateway/peers.js'
import type { ReportedStage } from '../../../../streams/products/kv/reportedStage.js'
import type { Membership } from '../../../../streams/server/contract/membershipRequest.js'
import { IterableObservable } from '../../../../streams/base/rx/iterable.js'
import { Reading } from '../../../../streams/sinks/reading.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { follower } from '../../../raft/servers.js'
import { record } from '../server/cluster.js'

const configuration = votersOnly([nodeId('n1')])
const committed: ReportedStage = { _tag: 'Committed' }
const added: ReportedStage = { _tag: 'Added' }

/** The test decides who leads, and the stages of each change. n9 cannot be asked. */
const scripted = ({ maxRequests = 3 } = {}) => {
  const scheduler = new VirtualScheduler()
  const readings: Reading<unknown>[] = []
  const asked: string[] = []
  let leader: string | null = null
  let stage$: Observable<ReportedStage | Refused> = NEVER
  const members = new Members(
    {
      server: {
        raft: {
          configuration$: new IterableObservable(new BehaviorSubject(configuration)),
          state$: new IterableObservable(new BehaviorSubject(follower({ of: 1 }))),
          read$: (read) => {
            const reading = new Reading(read)
            readings.push(reading as unknown as Reading<unknown>)
            return reading
          },
        },
      },
      peers: {
        changeMembers: (to) => {
          if (to === 'n9') return null
          asked.push(to)
          return stage$
        },
      },
      scheduler,
      leaderWaitMs: 1_000,
      maxRequests,
    },
    () => leader,
  )
  return {
    readings,
    asked,
    lead: (id: string | null, its$: Observable<ReportedStage | Refused> = NEVER): void => {
      leader = id
      stage$ = its$
    },
    change: (change: Membership = { add: ['n4'] }) => record(members.change({ change, user: null, timeoutMs: 3_000 })),
    list: () => record(members.list(3_000)),
    run: (forMs: number): void => scheduler.runUntil(scheduler.now() + forMs),
  }
}

describe('a change of members', () => {
  it('begins at the leader, with its first stage; its progress has all of them', () => {
    const { lead, change, asked } = scripted()
    const stage$ = new Subject<ReportedStage>()
    lead('n2', stage$)
    const outcome = change()
    expect(outcome.values).toEqual([])
    stage$.next(added)
    expect(outcome).toMatchObject({ values: [{ _tag: 'Begun', first: added }], completed: true })
    stage$.next(committed)
    const [begun] = outcome.values
    expect(begun?._tag === 'Begun' && record(begun.stage$).values).toEqual([added, committed])
    expect(asked).toEqual(['n2'])
  })

  it('that removes the leader is reported from the log, if the leader is gone before it answers', () => {
    const { lead, change, readings } = scripted({ maxRequests: 9 })
    lead('n2', EMPTY)
    const done = change({ remove: ['n2'] })
    const others = [
      change({ remove: ['n2', 'n1'] }),
      change({ remove: ['n2'], add: ['n2'] }),
      change({ remove: ['n2'], demote: ['n1'] }),
      change({ remove: ['n2'], move: [{ id: 'n1' }] }),
    ]
    for (const reading of readings) reading.answer(logIndex(7))
    expect(done.values).toMatchObject([{ _tag: 'Begun', first: { _tag: 'Committed', members: [{ id: 'n1' }] } }])
    for (const other of others) expect(other.values).toEqual([{ _tag: 'Indeterminate' }])
  })

  it('is sent once: if the answer is lost, the outcome is unknown', () => {
    const { lead, change, asked, run } = scripted()
    lead('n2', of())
    const outcome = change()
    run(5_000)
    expect([asked, outcome.values]).toEqual([['n2'], [{ _tag: 'Indeterminate' }]])
  })

  it('waits for a leader, and for the next one if nothing was done', () => {
    const { lead, change, asked, run } = scripted()
    const outcome = change()
    run(500)
    lead('n1', of({ _tag: 'NotLeader', leader: nodeId('n2') }))
    run(100)
    lead('n2', of(committed))
    run(100)
    expect([asked, outcome.values]).toMatchObject([['n1', 'n2'], [{ _tag: 'Begun', first: committed }]])
  })

  it('ends if no leader is found in time, or none that can be asked', () => {
    for (const leader of [null, 'n9']) {
      const { lead, change, run } = scripted()
      lead(leader)
      const outcome = change()
      run(1_100)
      expect(outcome).toMatchObject({ values: [{ _tag: 'NoLeader', waitedMs: 1_000 }], completed: true })
    }
  })

  it('may be refused, because the leader knows the rights of today', () => {
    const { lead, change } = scripted()
    lead('n2', of({ _tag: 'AuthRefused', reason: 'PermissionDenied' }))
    expect(change().values).toEqual([{ _tag: 'AuthRefused', reason: 'PermissionDenied' }])
  })

  it('without a stage in time has an unknown outcome', () => {
    const { lead, change, run } = scripted()
    lead('n1')
    const outcome = change()
    run(3_000)
    expect(outcome).toMatchObject({ values: [{ _tag: 'Indeterminate' }], completed: true })
  })

  it('is refused beyond a bound', () => {
    const { change, run } = scripted({ maxRequests: 1 })
    const first = change()
    expect(change().values).toEqual([{ _tag: 'Overloaded', limit: 'maxRequests' }])
    run(1_100)
    expect(first.completed).toBe(true)
    expect(change().values).toEqual([])
  })
})

describe('the list of members', () => {
  it('is as new as a read: the list of this server when its state machine has caught up', () => {
    const { list, readings } = scripted()
    const outcome = list()
    expect(outcome.values).toEqual([])
    readings[0]!.answer(logIndex(7))
    expect(outcome.values).toEqual([{ _tag: 'Listed', configuration }])
  })

  it('is asked for again while no leader is known, as long as a request may wait for one', () => {
    const { list, readings, run } = scripted()
    const outcome = list()
    readings[0]!.refuse({ _tag: 'NotLeader', leader: null })
    run(100)
    expect([readings.length, outcome.values]).toEqual([2, []])
    run(900)
    readings[1]!.refuse({ _tag: 'NotLeader', leader: null })
    expect(outcome.values).toEqual([{ _tag: 'NoLeader', waitedMs: 1_000 }])
  })

  it('is late if no read is confirmed, and refused beyond the bound', () => {
    const { list, readings, run } = scripted()
    const [late, refused] = [list(), list()]
    readings[1]!.refuse({ _tag: 'Overloaded', limit: 'maxReads' })
    run(3_000)
    expect([late.values, refused.values]).toEqual([[{ _tag: 'NoAnswer', waitedMs: 3_000 }], [{ _tag: 'Overloaded', limit: 'maxReads' }]])
  })
})
