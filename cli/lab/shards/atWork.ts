import type { Script } from '../script.js'
import { Keys } from './keys.js'
import type { ShardLab } from './shardLab.js'

/** Ten clients append while `change` goes on. In the end each part is there once. */
const whileAppending = (first: ReadonlyArray<number>, pauseMs: number, change: (lab: ShardLab) => Script) =>
  function* (lab: ShardLab): Script {
    yield* lab.join(0, ...first)
    const keys = new Keys(lab, 10, 5)
    yield* keys.put()
    const clients = keys.work(pauseMs)
    yield* change(lab)
    yield* clients.end()
    lab.network.reliable = true
    yield* keys.check()
    lab.expectLinearizable()
  }

/** Groups come and go, and all of them are down for a moment. */
export const changesAndRestarts = whileAppending([100], 20, function* (lab) {
  yield 150
  yield* lab.join(0, 101)
  yield 500
  yield* lab.join(0, 102)
  yield 500
  yield* lab.leave(0, 100)
  yield 500
  for (const gid of [100, 101, 102]) {
    lab.crashGroup(gid)
    yield 100
  }
  yield* lab.leave(0, 102)
  yield 100
  for (const gid of [100, 101, 102]) lab.startGroup(gid)
  yield 100
  yield* lab.join(0, 100)
  yield* lab.leave(0, 101)
  yield 500
  yield* lab.join(0, 101)
  yield 1_000
})

/** Groups that restart find that their shards are with several others. */
export const longRestarts = whileAppending([101, 100, 102], 50, function* (lab) {
  yield* lab.leave(0, 100)
  yield* lab.leave(0, 102)
  yield 3_000
  yield* lab.join(0, 100)
  yield* lab.join(0, 102)
  yield* lab.leave(0, 101)
  yield 3_000
  yield* lab.join(0, 101)
  yield* lab.leave(0, 100)
  yield* lab.leave(0, 102)
  yield 3_000
  for (const gid of [101, 102]) lab.crashGroup(gid)
  yield 1_000
  for (const gid of [101, 102]) lab.startGroup(gid)
  yield 2_000
})

const restlessMs = 12_000

/** All groups restart again and again in the middle of changes. */
export const restlessGroups = whileAppending([100], 20, function* (lab) {
  const sinceMs = lab.now()
  while (lab.now() - sinceMs < restlessMs) {
    yield* lab.join(0, 102)
    yield* lab.join(0, 101)
    yield lab.below(900)
    for (const gid of [100, 101, 102]) lab.crashGroup(gid)
    for (const gid of [100, 101, 102]) lab.startGroup(gid)
    yield lab.below(900)
    yield* lab.leave(0, 101)
    yield* lab.leave(0, 102)
    yield lab.below(900)
  }
  yield 2_000
})

function* changes(lab: ShardLab): Script {
  yield 150
  yield* lab.join(0, 101)
  yield 500
  yield* lab.join(0, 102)
  yield 500
  yield* lab.leave(0, 100)
  yield 500
  yield* lab.leave(0, 101)
  yield 500
  yield* lab.join(0, 101, 100)
  yield 2_000
}

export const changesAndLosses = whileAppending([100], 20, changes)

/** One client, over a network that loses. */
export function* lossesForOne(lab: ShardLab): Script {
  yield* lab.join(0, 100)
  const keys = new Keys(lab, 10, 5)
  yield* keys.put()
  for (const change of [
    [lab.join(0, 101), lab.join(0, 102), lab.leave(0, 100)],
    [lab.join(0, 100), lab.leave(0, 101)],
  ]) {
    for (const step of change) yield* step
    yield* keys.checkAndAppend()
    yield* keys.checkAndAppend()
  }
  yield* keys.check()
  lab.expectLinearizable()
}

/** Clients read, put and append on shared keys. Together they have seen one store. */
export function* sharedKeys(lab: ShardLab): Script {
  const names = Array.from({ length: 10 }, (_, n) => String(n))
  yield* lab.join(0, 100)
  for (const key of names) yield* lab.put(0, key, key)
  let isOver = false
  const client = function* (me: number): Script {
    for (let n = 0; !isOver; n++) {
      const [key, part] = [names[lab.below(names.length)]!, ` ${me}.${n}`]
      const roll = lab.below(100)
      if (roll < 50) yield* lab.append(me, key, part)
      else if (roll < 60) yield* lab.put(me, key, part)
      else yield* lab.get(me, key)
      yield 10
    }
  }
  const clients = lab.clients.slice(1).map((me) => lab.fork(client(me)))
  yield* changes(lab)
  isOver = true
  yield* lab.waitFor(clients)
  lab.expectLinearizable()
}
