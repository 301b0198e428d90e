import { expect, it } from '@jest/globals'
import { atOnce } from '../../../../src/timeSlices.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { Ring } from '../../../../streams/products/store/serve/ring.js'
import { SnapshotCache } from '../../../../streams/products/store/serve/snapshotCache.js'

const texts = () => {
  const ring = new Ring(16)
  let written = 0
  const count = {
    get written() {
      return ++written
    },
  }
  const texts = new SnapshotCache({ replica: () => ({ appliedIndex: 0, state: { count } }) as unknown as ReplicaState, ring })
  const take = () => {
    const share = texts.share(new Set(['count']))
    return { text: atOnce(share.text), leave: () => share.release() }
  }
  return { ring, take, written: () => written, idle: () => texts.onIdle() }
}

it('pages that need the state at the same time share one text; when all have left, the next one gets the present state', () => {
  const { take, written, idle } = texts()
  const [first, second] = [take(), take()]
  expect(first.text.parts.join('')).toContain('{"written":1}')
  expect([second.text, written()]).toEqual([first.text, 1])
  first.leave()
  take().leave()
  idle()
  take().leave()
  idle()
  expect(written()).toBe(1)
  second.leave()
  expect(take().text.parts.join('')).toContain('{"written":2}')
})

it('pages that get their turns one after another share one text, until the line is empty', () => {
  const { take, written, idle } = texts()
  for (let page = 0; page < 3; page++) take().leave()
  expect(written()).toBe(1)
  idle()
  take()
  expect(written()).toBe(2)
})

it('a text from which the ring no longer leads on is written anew, and its end leaves the new one', () => {
  const { ring, take, written } = texts()
  const old = take()
  ring.add({ index: 1, term: 1 }, 'x', 10)
  ring.add({ index: 2, term: 1 }, 'x', 10)
  const next = take()
  expect(next.text).toMatchObject({ position: 2, place: { index: 2, term: 1 } })
  old.leave()
  take()
  expect(written()).toBe(2)
})
