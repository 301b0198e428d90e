import { expect, it, jest } from '@jest/globals'
import { of, type Subscription, VirtualAction, VirtualTimeScheduler } from 'rxjs'
import type { ReadEnding } from '../../../../streams/sinks/reading.js'
import { linearizableReads, retryMs } from '../../../../streams/server/calls/linearizableReads.js'

it('a read without a leader holds only the timer of its next try, also with a scheduler of RxJS', () => {
  const scheduler = new VirtualTimeScheduler(VirtualAction, 20 * retryMs)
  const schedule = jest.spyOn(scheduler, 'schedule')
  const readIndex = () => of<ReadEnding<unknown>>({ _tag: 'NotLeader', leader: null })
  linearizableReads({ readIndex, state: () => 1, scheduler, maxReads: 1 })
    .read$()
    .subscribe()
  scheduler.flush()
  const timers = schedule.mock.results.map(({ value }) => value as Subscription)
  expect([timers.length, timers.filter(({ closed }) => !closed).length]).toEqual([21, 1])
})
