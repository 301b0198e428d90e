import { expect, it } from '@jest/globals'
import {
  enqueue,
  including,
  itemsOf,
  type Placed,
  type Queue,
  queueOf,
  skipping,
  without,
} from '../../../../src/products/store/dispatch/queue.js'
import { seededRandom } from '../../../virtualTime.js'

it.each([1, 2, 3])('a queue acts as a sorted list, with the seed %d', (seed) => {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  let [queue, list, taken]: [Queue<Placed>, Placed[], Placed[]] = [queueOf([]), [], []]
  for (let place = 0; place < 4_000; place++) {
    const [item, choice, count] = [{ place }, below(100), below(700)]
    queue = enqueue(queue, item)
    list.push(item)
    if (choice < 20) queue = without(queue, list.splice(below(list.length), 1)[0]!)
    if (choice === 20) {
      queue = skipping(queue, count)
      taken.push(...list.splice(0, count))
    }
    if (choice === 21) {
      queue = including(queue, taken)
      list = [...taken, ...list].sort((a, b) => a.place - b.place)
      taken = []
    }
    const first = itemsOf(queue, count)
    expect([queue.size, first.length, first.every((one, i) => one === list[i])]).toEqual([list.length, Math.min(count, list.length), true])
    expect(without(queue, taken.at(-1) ?? { place })).toBe(queue)
  }
  expect(itemsOf(queue)).toEqual(list)
})

it('the removal of an item copies one short chunk, however long the queue is', () => {
  const items = Array.from({ length: 100_000 }, (_, place) => ({ place }))
  const queue = items.reduce(enqueue, queueOf<Placed>([]))
  const kept = new Set(queue.chunks)
  const copied = without(queue, items[50_000]!).chunks.filter((chunk) => !kept.has(chunk))
  expect(copied.flat().length).toBeLessThan(256)
})
