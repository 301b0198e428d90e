import { describe, expect, it } from '@jest/globals'
import { NEVER, Subject } from 'rxjs'
import type { Effect } from '../src/raft/effect.js'
import { electionTimer } from '../streams/sinks/electionTimer.js'
import { VirtualScheduler } from '../streams/base/time/heapScheduler.js'

const arm = (generation: number): Effect => ({ _tag: 'ArmElectionTimer', generation })

describe('electionTimer', () => {
  it('costs the scheduler nothing per arming', () => {
    const scheduler = new VirtualScheduler()
    let scheduled = 0
    const counting = {
      now: () => scheduler.now(),
      schedule: ((...args) => {
        scheduled++
        return scheduler.schedule(...args)
      }) as VirtualScheduler['schedule'],
    }
    const effect$ = new Subject<Effect>()
    const fired: number[] = []
    electionTimer({ timeoutMs: { min: 300, max: 300 }, random: () => 0, scheduler: counting })(effect$, NEVER).subscribe(() =>
      fired.push(scheduler.now()),
    )
    for (let ms = 0; ms < 3_000; ms++) {
      scheduler.runUntil(ms)
      effect$.next(arm(ms))
    }
    expect(fired).toEqual([])
    expect(scheduled).toBe(11)
    scheduler.runUntil(4_000)
    expect(fired).toEqual([3_299])
  })
})
