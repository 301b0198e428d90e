import type { Script } from '../script.js'
import { Keys } from './keys.js'
import type { ShardLab } from './shardLab.js'

const [values, valueBytes] = [30, 1_000] as const

/**
 * Three copies of each value. The handout allows three values more to each group, since something may be in flight, and
 * 2,000 bytes for the rest.
 */
const maxStoredBytes = 3 * ((values - 3) * valueBytes + 3 * 2 * valueBytes + 6_000)

/** Challenge 1: who has given a shard away deletes it. */
export function* deletion(lab: ShardLab): Script {
  yield* lab.join(0, 100)
  const keys = new Keys(lab, values, valueBytes)
  yield* keys.put()
  const some = keys.names.slice(0, 3)
  yield* keys.check(some)
  for (let round = 0; round < 2; round++) {
    yield* lab.join(0, 101)
    yield* lab.leave(0, 100)
    yield* lab.join(0, 102)
    yield 3_000
    yield* keys.check(some)
    yield* lab.leave(0, 101)
    yield* lab.join(0, 100)
    yield* lab.leave(0, 102)
    yield 3_000
    yield* keys.check(some)
  }
  yield* lab.join(0, 101)
  yield* lab.join(0, 102)
  for (let n = 0; n < 3; n++) {
    yield 1_000
    yield* keys.check(some)
  }
  const bytes = lab.storedBytes
  if (bytes > maxStoredBytes)
    lab.fail(`all groups together keep ${bytes} bytes, more than ${maxStoredBytes}: a group must delete the shards that it has given away`)
  yield* keys.check()
}

const maxWaitMs = 10_000

/** Reads and writes keys that must not wait for a dead group. */
function* expectServed(lab: ShardLab, keys: Keys, names: ReadonlyArray<string>, why: string): Script {
  const work = lab.fork(
    (function* (): Script {
      yield* keys.check(names)
      yield* keys.put(names)
      yield* keys.check(names)
    })(),
  )
  const sinceMs = lab.now()
  while (!work.done && lab.now() - sinceMs < maxWaitMs) yield 100
  if (!work.done) lab.fail(`the keys ${names.join(', ')} are not served within ${maxWaitMs / 1_000} s: ${why}`)
  work.result()
}

/** Challenge 2: the shards that a group keeps are served while it waits for others, which cannot come. */
export function* unaffected(lab: ShardLab): Script {
  yield* lab.join(0, 100)
  const keys = new Keys(lab, 10, 5)
  yield* keys.put()
  yield* lab.join(0, 101)
  const kept = yield* keys.at(101)
  yield 1_000
  yield* keys.check(kept)
  yield* keys.put(kept)
  lab.crashGroup(100)
  yield* lab.leave(0, 100)
  yield 1_000
  yield* expectServed(lab, keys, kept, 'group 101 had them before, and needs nothing from the dead group 100')
}

/** Challenge 2: a shard is served as soon as it has arrived, though others of the same change cannot come. */
export function* partial(lab: ShardLab): Script {
  yield* lab.join(0, 100, 101, 102)
  yield 1_000
  const keys = new Keys(lab, 10, 5)
  yield* keys.put()
  const came = yield* keys.at(102)
  lab.crashGroup(100)
  yield* lab.leave(0, 100, 102)
  yield 1_000
  yield* expectServed(lab, keys, came, 'group 101 gets them from 102, which runs. Only the shards of the dead group 100 have to wait')
}
