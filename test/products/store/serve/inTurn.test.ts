import { expect, it } from '@jest/globals'
import { inTurn } from '../../../../streams/base/rx/inTurn.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'

it('a waiting line lets a few pass at once, keeps its order, skips who has left, and lets a later action go first', () => {
  const scheduler = new VirtualScheduler()
  const [turn$, seen] = [inTurn(scheduler, 2), [] as string[]]
  const waiting = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => turn$.subscribe(() => seen.push(name)))
  expect(seen).toEqual(['a', 'b'])
  waiting[2]!.unsubscribe()
  scheduler.schedule(() => void seen.push('heartbeat'))
  scheduler.runUntil(0)
  expect(seen).toEqual(['a', 'b', 'd', 'heartbeat', 'e', 'f'])
  expect(waiting.every(({ closed }) => closed)).toBe(true)
})
