import { describe, expect, it } from '@jest/globals'
import { defer, EMPTY, throwError, timer } from 'rxjs'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { inTimeSlices } from '../../streams/stateMachine/inTimeSlices.js'
import { byTime } from '../../streams/stateMachine/timeSlices.js'

describe('time-sliced work that yields an observable', () => {
  const run = (work: (scheduler: VirtualScheduler, cancel: () => void) => Iterator<unknown>) => {
    const scheduler = new VirtualScheduler()
    const seen: unknown[] = []
    const note = (value: unknown) => seen.push([scheduler.now(), value])
    const result$ = inTimeSlices(scheduler, () =>
      byTime(
        scheduler,
        work(scheduler, () => working.unsubscribe()),
      ),
    )
    const working = result$.subscribe({ next: note, error: note })
    scheduler.runUntil(100)
    return seen
  }

  it('goes on when that has completed', () => {
    const seen = run(function* (scheduler) {
      yield timer(10, scheduler)
      yield EMPTY
      yield timer(5, scheduler)
      return 'done'
    })
    expect(seen).toEqual([[15, 'done']])
  })

  it('fails with its error', () => {
    const seen = run(function* () {
      yield throwError(() => new Error('failed'))
      return 'done'
    })
    expect(seen).toEqual([[0, new Error('failed')]])
  })

  it('does not subscribe to it if that step has cancelled the work', () => {
    const begun: string[] = []
    run(function* (_, cancel) {
      cancel()
      yield defer(() => [begun.push('the observable')])
      begun.push('the next step')
    })
    expect(begun).toEqual([])
  })
})
