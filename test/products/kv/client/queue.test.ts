import { describe, expect, it } from '@jest/globals'
import { asyncScheduler } from 'rxjs'
import { key } from '../../../../src/products/service/key.js'
import { Operation } from '../../../../streams/products/kv/client/operation.js'
import { Queue } from '../../../../streams/products/kv/client/queue.js'
import { closed } from '../../../../streams/products/kv/client/outcome.js'

/** An operation of about so many bytes. */
const put = (name: string, bytes = 64): Operation =>
  new Operation({ _tag: 'Put', key: key(name), value: new Uint8Array(bytes - 64), prevKv: false }, 1_000, { scheduler: asyncScheduler })

const queueOf = (...operations: ReadonlyArray<Operation>): Queue => {
  const queue = new Queue({ maxBatch: 4, maxBatchBytes: 300 })
  for (const operation of operations) queue.push(operation)
  return queue
}

/** The keys of the next batch. An operation of the key `stop` is not admitted. */
const next = (queue: Queue): string =>
  queue
    .take(({ command }) => 'key' in command && command.key !== 'stop')
    .map(({ command }) => ('key' in command ? command.key : ''))
    .join(' ')

describe('a batch', () => {
  it('has so many operations, and half as many after a refusal', () => {
    const queue = queueOf(...'abcdefgh'.split('').map((name) => put(name)))
    expect([next(queue), queue.length]).toEqual(['a b c d', 4])
    queue.halve(4)
    expect(next(queue)).toBe('e f')
    queue.halve(1)
    expect([next(queue), next(queue), next(queue)]).toEqual(['g', 'h', ''])
  })

  it('has so many bytes, and a longer operation goes alone', () => {
    const queue = queueOf(put('a', 150), put('b', 150), put('c'), put('long', 400), put('d'))
    expect([next(queue), next(queue), next(queue), next(queue)]).toEqual(['a b', 'c', 'long', 'd'])
  })

  it('begins with what is tried again, and leaves out what has ended', () => {
    const [again, ended] = [put('again'), put('ended')]
    const queue = queueOf(put('a'), ended, put('b'))
    queue.pushAgain(again)
    ended.end(closed)
    expect(next(queue)).toBe('again a b')
  })

  it('ends before an operation that is not admitted, which keeps its place', () => {
    const queue = queueOf(put('a'), put('stop'), put('b'))
    expect([next(queue), next(queue), queue.length]).toEqual(['a', '', 2])
  })
})
