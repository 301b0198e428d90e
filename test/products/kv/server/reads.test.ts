import { expect, it } from '@jest/globals'
import { of, type SchedulerLike, Subscription } from 'rxjs'
import { applyAll } from '../../../../src/products/kv/apply.js'
import { anonymous, type Get, type Range } from '../../../../src/products/kv/command.js'
import { historyId, revision } from '../../../../src/products/kv/ids.js'
import { everything, key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { logIndex, nodeId } from '../../../../src/raft/ids.js'
import { emptyStore, type KvStore } from '../../../../src/products/kv/store.js'
import { reads } from '../../../../streams/products/kv/server/reads.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import type { ReadEnding } from '../../../../streams/sinks/reading.js'

/** A scheduler whose turns the test controls. Work that is scheduled in a turn waits for the next. */
const turns = () => {
  let waiting: (() => void)[] = []
  const schedule = (work: () => void): Subscription => {
    waiting.push(work)
    return new Subscription()
  }
  const take = (): void => {
    const now = waiting
    waiting = []
    for (const work of now) work()
  }
  return { scheduler: { now: () => 0, schedule } as unknown as SchedulerLike, take }
}

const named: KvStore = { ...emptyStore(), historyId: historyId('9f86d081884c7d65') }

const { store } = applyAll(
  named,
  Array.from({ length: 5_000 }, (_, i) => ({
    index: i + 1,
    command: encodeRequest({
      caller: anonymous,
      command: { _tag: 'Put', key: key(`k${String(i).padStart(4, '0')}`), value: new Uint8Array(10), prevKv: false },
    }),
  })),
)

const reading = (bounds: Partial<Parameters<typeof reads>[0]> = {}) => {
  const { scheduler, take } = turns()
  const answers: KvReply[] = []
  const read = reads({
    readIndex: () => of({ _tag: 'Read', index: logIndex(1), value: null }),
    store: () => store,
    scheduler,
    maxReads: 100,
    maxRangeKeys: 10_000,
    maxRangeBytes: 1 << 20,
    ...bounds,
  })
  return {
    take,
    answers,
    read: (query: Get | Range, hasBudget?: () => boolean) =>
      read({ command: query }, hasBudget === undefined ? {} : { hasBudget }).subscribe((reply) => answers.push(reply)),
  }
}

const past: Get = { _tag: 'Get', key: key('k0000'), revision: revision(10) }
const all: Range = { _tag: 'Range', range: everything, revision: null, limit: null, keysOnly: false, count: false }

it('reads of the past take a turn each, whatever batches they came in', () => {
  const { read, take, answers } = reading()
  for (let batch = 0; batch < 3; batch++) {
    read(past)
    read(past)
    take()
  }
  const seen = [answers.length]
  for (let turn = 0; turn < 4; turn++) {
    take()
    seen.push(answers.length)
  }
  expect(seen).toEqual([3, 4, 5, 6, 6])
})

it.each<[string, Range]>([
  ['returns much', all],
  ['counts much', { ...all, limit: 0, count: true }],
])('a range that %s fills a turn', (_, query) => {
  const { read, take, answers } = reading()
  for (let i = 0; i < 3; i++) read(query)
  const seen: number[] = []
  for (let turn = 0; turn < 3; turn++) {
    take()
    seen.push(answers.length)
  }
  expect(seen).toEqual([1, 2, 3])
})

it('a server whose store has no history yet answers no read: a client would not know what the revision belongs to', () => {
  let present = emptyStore()
  const { read, take, answers } = reading({ store: () => present })
  read(all)
  take()
  present = named
  read(all)
  take()
  expect(answers).toMatchObject([{ _tag: 'NotLeader', leader: null }, { _tag: 'Ranged' }])
})

it('keys count against the bound of a range, like values', () => {
  const { read, take, answers } = reading({ maxRangeBytes: 150 })
  read({ ...all, keysOnly: true })
  take()
  expect(answers).toMatchObject([{ _tag: 'Ranged', more: true }])
  expect((answers[0] as Extract<KvReply, { _tag: 'Ranged' }>).kvs).toHaveLength(30)
})

it('a page has a key, also one that is larger than the bound of a range: the next page comes after it', () => {
  const { read, take, answers } = reading({ maxRangeBytes: 1 })
  read(all)
  take()
  expect(answers).toMatchObject([{ _tag: 'Ranged', more: true, kvs: [{}] }])
})

it('a read is not executed if there is no space for its answer', () => {
  const { read, take, answers } = reading()
  read(all, () => false)
  take()
  expect(answers).toEqual([{ _tag: 'Overloaded', limit: 'maxBatchReplyBytes' }])
})

it.each<readonly [ReadEnding<number>, KvReply]>([
  [{ _tag: 'Stopped' }, { _tag: 'NotLeader', leader: null }],
  [
    { _tag: 'NotLeader', leader: nodeId('n2') },
    { _tag: 'NotLeader', leader: 'n2' },
  ],
])('a server that cannot read says who may: %j', (event, reply) => {
  const { read, take, answers } = reading({ readIndex: () => of(event) })
  read({ _tag: 'Get', key: key('a'), revision: null })
  take()
  expect(answers).toEqual([reply])
})

it('a range in another order than that of its keys is read in several turns', () => {
  const { read, take, answers } = reading()
  const bounds = { minModRevision: null, maxModRevision: null, minCreateRevision: null, maxCreateRevision: null }
  read({ ...all, limit: 1, select: { sortBy: 'modRevision', descending: true, ...bounds } })
  take()
  expect(answers).toEqual([])
  take()
  expect(answers).toMatchObject([{ _tag: 'Ranged', kvs: [{ key: 'k4999' }], more: true }])
})
