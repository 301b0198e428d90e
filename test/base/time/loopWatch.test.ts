import { describe, expect, it } from '@jest/globals'
import { realClock } from '../../../streams/base/time/clock.js'
import { defaultClock } from '../../../streams/base/time/defaultClock.js'
import { type Look, loopWatchOf } from '../../../streams/base/time/loopWatch.js'
import { eventLoop } from '../../server/eventLoop.js'

describe('the watch of an event loop', () => {
  it('is one for each clock', () => {
    expect(loopWatchOf(defaultClock)).toBe(loopWatchOf(realClock))
  })

  it('knows a stall before its timer rings, and has one timer while it has subscribers', () => {
    const { clock, pass, turn, waitsFor } = eventLoop()
    const watch = loopWatchOf(clock)
    const looks: Look[] = []
    const subscriptions = [watch.look$.subscribe((look) => looks.push(look)), watch.look$.subscribe()]
    pass(350)
    expect([watch.stallMs(), looks]).toEqual([300, []])
    turn()
    expect([watch.stallMs(), looks, waitsFor().timers]).toEqual([0, [{ at: 350, stallMs: 300 }], 1])
    for (const subscription of subscriptions) subscription.unsubscribe()
    pass(350)
    expect([watch.stallMs(), waitsFor().timers]).toEqual([0, 0])
  })
})
