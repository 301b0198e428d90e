import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { NEVER, Subject, timer } from 'rxjs'
import type { Effect } from '../../../src/raft/effect.js'
import { electionTimer } from '../../../streams/sinks/electionTimer.js'
import { endTimeSlice } from '../../../streams/base/time/clock.js'
import { eventLoop } from '../../server/eventLoop.js'

describe('now', () => {
  it('is whole milliseconds, rounded up, and never decreases', () => {
    const { clock, pass } = eventLoop()
    const times = [0.2, 0.7, 0.1, 1].map((ms) => {
      pass(ms)
      return clock.now()
    })
    expect(times).toEqual([1, 1, 1, 2])
  })
})

describe('a timer', () => {
  /** Turns the loop, and moves the time in small steps, until nothing is due any more. */
  const play = (loop: ReturnType<typeof eventLoop>, steps: ReadonlyArray<number>): void => {
    for (const ms of [...steps, ...Array.from({ length: 40 }, () => 1)]) {
      loop.pass(ms)
      loop.turn()
    }
  }
  const milliseconds = fc.integer({ min: 0, max: 40 }).map((tenths) => tenths / 10)

  it('never fires early, whatever fractions of a millisecond pass', async () => {
    const script = fc.array(fc.tuple(milliseconds, fc.integer({ min: 1, max: 6 })), { maxLength: 20, size: 'max' })
    await fc.assert(
      fc.property(script, fc.array(milliseconds), (timers, steps) => {
        const loop = eventLoop()
        const early: string[] = []
        let fired = 0
        for (const [ms, delayMs] of timers) {
          loop.pass(ms)
          loop.turn()
          const startedMs = loop.now()
          timer(delayMs, loop.clock).subscribe(() => {
            fired++
            if (loop.now() - startedMs < delayMs) early.push(`${delayMs} after ${loop.now() - startedMs}`)
          })
        }
        play(loop, steps)
        expect(early).toEqual([])
        expect(fired).toBe(timers.length)
      }),
    )
  })

  it('nor does an election timer that is armed again and again', async () => {
    await fc.assert(
      fc.property(fc.array(milliseconds, { minLength: 1, maxLength: 30, size: 'max' }), fc.array(milliseconds), (arms, steps) => {
        const loop = eventLoop()
        const effect$ = new Subject<Effect>()
        let armedMs = 0
        const waitedMs: number[] = []
        electionTimer({ timeoutMs: { min: 5, max: 5 }, random: () => 0, scheduler: loop.clock })(effect$, NEVER).subscribe(() =>
          waitedMs.push(loop.now() - armedMs),
        )
        for (const ms of arms) {
          loop.pass(ms)
          loop.turn()
          armedMs = loop.now()
          effect$.next({ _tag: 'ArmElectionTimer', generation: 1 })
        }
        play(loop, steps)
        expect(waitedMs.filter((ms) => ms < 5)).toEqual([])
        expect(waitedMs.length).toBeGreaterThan(0)
      }),
    )
  })

  it('may be due in a month', () => {
    const loop = eventLoop()
    const month = 31 * 24 * 3_600_000
    let fired = false
    timer(month, loop.clock).subscribe(() => {
      fired = true
    })
    loop.pass(2 ** 31)
    loop.turn()
    expect(fired).toBe(false)
    loop.pass(month - 2 ** 31)
    loop.turn()
    loop.turn()
    expect(fired).toBe(true)
  })

  it('keeps the process alive only while an action waits for it', () => {
    const { clock, waitsFor } = eventLoop()
    const [first, second] = [timer(600_000, clock).subscribe(), timer(900_000, clock).subscribe()]
    expect(waitsFor().timers).toBe(1)
    first.unsubscribe()
    expect(waitsFor().timers).toBe(1)
    second.unsubscribe()
    expect(waitsFor().timers).toBe(0)
    timer(5, clock).subscribe()
    expect(waitsFor().timers).toBe(1)
  })

  it("uses the host's timer that is already set for an earlier time", () => {
    const loop = eventLoop()
    for (let ms = 10; ms < 1_000; ms++) timer(ms, loop.clock).subscribe()
    expect(loop.started).toBe(1)
  })
})

describe('a stall', () => {
  it('ends with the input that came meanwhile, before any timer acts', () => {
    const loop = eventLoop()
    const seen: string[] = []
    timer(300, loop.clock).subscribe(() => seen.push('election timeout'))
    loop.pass(5_000)
    loop.arrive(() => seen.push('heartbeat'))
    loop.turn()
    expect(seen).toEqual(['heartbeat', 'election timeout'])
  })

  it('of a program that reads input before its next turn: the timer waits for the input of its time', () => {
    const loop = eventLoop()
    const seen: string[] = []
    timer(300, loop.clock).subscribe(() => seen.push('election timeout'))
    loop.arrive(() => {
      loop.clock.schedule(() => seen.push('turn'))
      loop.pass(5_000) // The program computes, and a heartbeat arrives meanwhile.
      loop.arrive(() => seen.push('heartbeat'))
    })
    loop.turn()
    loop.turn()
    expect(seen).toEqual(['turn', 'heartbeat', 'election timeout'])
  })

  it('of an action, too', () => {
    const loop = eventLoop()
    const seen: string[] = []
    timer(300, loop.clock).subscribe(() => seen.push('election timeout'))
    loop.clock.schedule(() => {
      loop.pass(5_000)
      loop.arrive(() => seen.push('heartbeat'))
    })
    loop.clock.schedule(() => seen.push('turn'))
    loop.turn()
    loop.turn()
    expect(seen.indexOf('heartbeat')).toBeLessThan(seen.indexOf('election timeout'))
    expect(seen).toHaveLength(3)
  })
})

describe('a turn', () => {
  it('comes after the present phase of input, and before the next', () => {
    const loop = eventLoop()
    const seen: string[] = []
    loop.arrive(() => {
      seen.push('first input')
      loop.clock.schedule(() => {
        seen.push('turn')
        loop.clock.schedule(() => seen.push('turn that it led to'))
      })
    })
    loop.arrive(() => seen.push('second input'))
    loop.turn()
    loop.arrive(() => seen.push('later input'))
    loop.turn()
    expect(seen).toEqual(['first input', 'second input', 'turn', 'turn that it led to', 'later input'])
  })

  it('goes on for 4 ms, and then lets input in', () => {
    const loop = eventLoop()
    let ran = 0
    const work = (): void => {
      ran++
      loop.pass(1)
      loop.clock.schedule(work)
    }
    loop.clock.schedule(work)
    const seen: number[] = []
    for (let i = 0; i < 3; i++) {
      loop.turn()
      seen.push(ran)
    }
    expect(seen).toEqual([4, 8, 12])
  })

  it('may end the time slice: the others follow in the next one, in their order', () => {
    const loop = eventLoop()
    const seen: string[] = []
    loop.clock.schedule(() => endTimeSlice(loop.clock))
    for (const name of ['second', 'third']) loop.clock.schedule(() => seen.push(name))
    loop.turn()
    expect(seen).toEqual([])
    loop.turn()
    expect(seen).toEqual(['second', 'third'])
  })

  it('does not keep timers from acting, however many turns there are', () => {
    const loop = eventLoop()
    let turns = 0
    const work = (): void => {
      turns++
      loop.pass(1)
      loop.clock.schedule(work)
    }
    const firedMs: number[] = []
    timer(50, loop.clock).subscribe(() => firedMs.push(loop.now()))
    loop.clock.schedule(work)
    while (turns < 100) loop.turn()
    expect(firedMs).toHaveLength(1)
    expect(firedMs[0]).toBeLessThanOrEqual(50 + 2 * 4)
  })

  it('that throws does not harm the others', () => {
    const loop = eventLoop()
    const seen: string[] = []
    loop.clock.schedule(() => {
      throw new Error('bad')
    })
    loop.clock.schedule(() => seen.push('good'))
    timer(3, loop.clock).subscribe(() => seen.push('timer'))
    expect(() => loop.turn()).toThrow('bad')
    loop.turn()
    loop.pass(9)
    loop.turn()
    expect(seen).toEqual(['good', 'timer'])
  })
})

describe('an action', () => {
  it('has one time, however long it takes; a delay counts from the call', () => {
    const loop = eventLoop()
    const { clock, pass } = loop
    const seen: string[] = []
    clock.schedule(() => {
      pass(30)
      seen.push(`at ${clock.now()}`)
      clock.schedule(() => seen.push(`due ${clock.now()}`), 10)
    })
    loop.turn()
    seen.push(`after ${clock.now()}`)
    for (let ms = 0; ms < 12; ms++) {
      pass(1)
      loop.turn()
    }
    expect(seen).toEqual(['at 0', 'after 30', 'due 40'])
  })
})

describe('the share of a long turn', () => {
  /** The actions of 1 ms that run in the turn after this wait. Each one comes from the promise of the one before. */
  const actionsAfter = (waitMs: number, { takesShare = true, formerMs = waitMs } = {}): number => {
    const { clock, pass, turn, promised } = eventLoop({ takesShare })
    let count = 0
    const next = (): unknown =>
      clock.schedule(() => {
        count++
        pass(1)
        promised(next)
      })
    clock.schedule(() => undefined)
    pass(formerMs)
    turn()
    next()
    pass(waitMs)
    turn()
    return count
  }

  it('is half of the wait, up to 250 ms, and goes on after promises', () => {
    expect([8, 10, 200, 5_000].map((ms) => actionsAfter(ms))).toEqual([1, 5, 100, 250])
  })

  it('is not taken by other hosts than Node', () => {
    expect(actionsAfter(200, { takesShare: false })).toBe(1)
  })

  it('is not taken after a single stall', () => {
    expect([actionsAfter(200, { formerMs: 0 }), actionsAfter(200, { formerMs: 20 })]).toEqual([1, 10])
  })
})
