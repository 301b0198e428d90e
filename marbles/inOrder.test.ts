import { expect, it } from '@jest/globals'
import { Subject, tap } from 'rxjs'
import { inOrder } from '../streams/base/rx/inOrder.js'

it.each(['complete', 'error'] as const)('the values and the %s that a subscriber causes wait for their turn', (end) => {
  const value$ = new Subject<number>()
  const seen: unknown[] = []
  const cause = (value: number): void => {
    if (value === 1) for (const next of [2, 3]) value$.next(next)
    if (value === 2) value$.next(4)
    if (value === 5) value$[end]('error')
  }
  const note = (value: unknown): void => void seen.push(value)
  value$.pipe(inOrder(), tap(cause)).subscribe({ next: note, error: note, complete: () => note('complete') })
  value$.next(1)
  value$.next(5)
  expect(seen).toEqual([1, 2, 3, 4, 5, end])
})
