import { firstValueFrom, from, map, race, timer } from 'rxjs'
import { isObject } from '../../../src/records.js'
import { realClock } from '../../base/time/clock.js'
import type { VirtualScheduler } from '../../base/time/heapScheduler.js'

/** The `it` of a test framework. Those of jest, vitest and `node:test` fit. */
export type TestIt = (sentence: string, test: () => Promise<void>, timeoutMs?: number) => unknown

/** The time limit for the framework. It leaves room for `make` and `end`, so that `limitMs` ends a test first. */
export const timeoutFor = (limitMs: number): number => Math.min(limitMs + 120_000, 2 ** 31 - 1)

/** Throws with `sentence` if `condition` is false. */
export const holds = (condition: boolean, sentence: string): void => {
  if (!condition) throw new Error(sentence)
}

/** Some databases return their integers as `bigint`, for which `JSON.stringify` throws. */
const jsonOf = (value: unknown): string | undefined =>
  JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? `${part}n` : part))

const shownCharacters = 400
const shown = (value: unknown): string => {
  const text = jsonOf(value) ?? 'undefined'
  return text.length > shownCharacters ? `${text.slice(0, shownCharacters)}…` : text
}

/** Describes the first place where two values differ as JSON, in any order of their keys. Null if there is none. */
export const firstDifference = (found: unknown, expected: unknown, path = ''): string | null => {
  if (jsonOf(found) === jsonOf(expected)) return null
  if (!isObject(found) || !isObject(expected) || Array.isArray(found) !== Array.isArray(expected))
    return `${path === '' ? '' : `differs: ${path.replace(/^\./, '')} `}must be ${shown(expected)}, not ${shown(found)}`
  for (const key of Object.keys({ ...expected, ...found })) {
    const difference = firstDifference(found[key], expected[key], /^\d+$/.test(key) ? `${path}[${key}]` : `${path}.${key}`)
    if (difference !== null) return difference
  }
  return null
}

/** Throws if the two differ as JSON, and shows the first difference. */
export const same = (found: unknown, expected: unknown, what: string): void => {
  const difference = firstDifference(found, expected)
  if (difference !== null) throw new Error(`${what} ${difference}`)
}

/** Throws if the two differ, and says from which byte on. */
export const sameBytes = (found: Uint8Array, expected: Uint8Array, what: string): void => {
  same(found.length, expected.length, `the length of ${what}`)
  const at = expected.findIndex((byte, i) => byte !== found[i])
  holds(at < 0, `${what} is wrong from byte ${at} on`)
}

/** One task of the host. All promises that can go on have done so after it. */
export const turn = (): Promise<void> => new Promise((resolve) => void realClock.schedule(() => resolve()))

/**
 * Does `test`, and fails if it takes longer than `limitMs`. On a virtual scheduler the time is that scheduler's, and is
 * moved here. Then a test that hangs fails at once. `awaited` names what the test waits for.
 */
export const inTime = async (
  test: () => Promise<void>,
  limitMs: number,
  scheduler: VirtualScheduler | undefined,
  awaited = (): string | null => null,
): Promise<void> => {
  const late = (): Error =>
    new Error(`It took more than ${limitMs} ms (\`limitMs\`). ${awaited() ?? 'Something that the test waits for'} never came.`)
  if (scheduler === undefined) {
    const limit$ = timer(limitMs, realClock).pipe(
      map(() => {
        throw late()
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
    if (scheduler.now() >= endMs) throw late()
    scheduler.runUntil(scheduler.now() + 1)
    await turn()
  }
  return running
}
