import { firstValueFrom, from, map, race, timer } from 'rxjs'
import { realClock } from '../../base/time/clock.js'
import type { VirtualScheduler } from '../../base/time/heapScheduler.js'

/** The `it` of a test framework. Those of jest, vitest and `node:test` fit. */
export type TestIt = (sentence: string, test: () => Promise<void>) => unknown

/** Throws with `sentence` if `condition` is false. */
export const holds = (condition: boolean, sentence: string): void => {
  if (!condition) throw new Error(sentence)
}

const shownCharacters = 400
const shown = (value: unknown): string => {
  const text = JSON.stringify(value) ?? 'undefined'
  return text.length > shownCharacters ? `${text.slice(0, shownCharacters)}…` : text
}

/** Throws if the two differ as JSON. */
export const same = (found: unknown, expected: unknown, what: string): void =>
  holds(JSON.stringify(found) === JSON.stringify(expected), `${what} must be ${shown(expected)}, not ${shown(found)}`)

/** Throws if the two differ, and says from which byte on. */
export const sameBytes = (found: Uint8Array, expected: Uint8Array, what: string): void => {
  same(found.length, expected.length, `the length of ${what}`)
  const at = expected.findIndex((byte, i) => byte !== found[i])
  holds(at < 0, `${what} is wrong from byte ${at} on`)
}

/** One task of the host. All promises that can go on have done so after it. */
const turn = (): Promise<void> => new Promise((resolve) => void realClock.schedule(() => resolve()))

/**
 * Does `test`, and fails if it takes longer than `limitMs`. On a virtual scheduler the time is that scheduler's, and is
 * moved here. Then a test that hangs fails at once.
 */
export const inTime = async (test: () => Promise<void>, limitMs: number, scheduler: VirtualScheduler | undefined): Promise<void> => {
  const late = new Error(`It took more than ${limitMs} ms. Something that the test waits for never came.`)
  if (scheduler === undefined) {
    const limit$ = timer(limitMs, realClock).pipe(
      map(() => {
        throw late
      }),
    )
    return firstValueFrom(race(from(test()), limit$))
  }
  const endMs = scheduler.now() + limitMs
  let ended = false
  const running = test().finally(() => {
    ended = true
  })
  running.catch(() => undefined) // It is reported below.
  await turn()
  while (!ended) {
    if (scheduler.now() >= endMs) throw late
    scheduler.runUntil(scheduler.now() + 1)
    await turn()
  }
  return running
}
