import type { Script } from '../script.js'
import type { KvLab } from './kvLab.js'

/** The handout's limit: three operations in each heartbeat of 100 ms. */
const maxMsPerOperation = 100 / 3

/** Operations one after the other are answered when they are committed, not at the next heartbeat. */
export function* speed(lab: KvLab): Script {
  const operations = 1_000
  yield* lab.put(0, 'x', '')
  const sinceMs = lab.now()
  for (let n = 0; n < operations; n++) yield* lab.append(0, 'x', `${n} `)
  const perOperation = (lab.now() - sinceMs) / operations
  const value = yield* lab.get(0, 'x')
  if (value !== Array.from({ length: operations }, (_, n) => `${n} `).join('')) lab.fail('the value lacks a part, or has one twice')
  if (perOperation > maxMsPerOperation)
    lab.fail(`an operation takes ${perOperation.toFixed(1)} ms, more than ${maxMsPerOperation.toFixed(1)}`)
}

/** Five clients append to one key at the same time. Each part appears once, and those of a client are in order. */
export function* oneKey(lab: KvLab): Script {
  const parts = 10
  const append = function* (me: number): Script {
    for (let n = 0; n < parts; n++) yield* lab.append(me, 'k', `[${me} ${n}]`)
  }
  yield* lab.waitFor(lab.clients.map((me) => lab.fork(append(me))))
  const value = yield* lab.get(0, 'k')
  for (const me of lab.clients) {
    const own = [...value.matchAll(/\[(\d+) (\d+)\]/g)].filter(([, of]) => Number(of) === me).map(([, , n]) => Number(n))
    if (own.join() !== Array.from({ length: parts }, (_, n) => n).join()) lab.fail(`the parts of client ${me} are ${own.join(', ')}`)
  }
}

/** Clients of the larger part of a split network go on. Those of the smaller part wait, and are answered afterwards. */
export function* oneSplit(lab: KvLab): Script {
  yield* lab.put(0, '1', '13')
  const [larger, smaller] = [lab.all.slice(0, 3), lab.all.slice(3)]
  lab.split([...larger, lab.addressOf(0)], [...smaller, lab.addressOf(1), lab.addressOf(2)])
  yield* lab.put(0, '1', '14')
  const waiting = [lab.fork(lab.put(1, '1', '15')), lab.fork(lab.get(2, '1'))]
  yield 2_000
  if (waiting.some(({ done }) => done)) lab.fail('a minority answered')
  yield* lab.put(0, '1', '16')
  lab.split()
  yield* lab.waitFor<unknown>(waiting)
  yield* lab.get(0, '1')
  lab.expectLinearizable()
}

/** A server that was away so long that its entries are gone catches up from a snapshot, and then serves. */
export function* snapshotForOne(lab: KvLab): Script {
  yield* lab.put(0, 'a', 'A')
  lab.split([0, 1, lab.addressOf(0)], [2])
  for (let n = 0; n < 50; n++) yield* lab.put(0, String(n), String(n))
  yield 1_000
  yield* lab.put(0, 'b', 'B')
  lab.expectShortStates()

  // Now a majority needs the one that was away.
  lab.split([0, 2, lab.addressOf(0)], [1])
  yield* lab.put(0, 'c', 'C')
  for (const [key, value] of [
    ['a', 'A'],
    ['b', 'B'],
    ['49', '49'],
  ] as const) {
    const got = yield* lab.get(0, key)
    if (got !== value) lab.fail(`${key} is ${JSON.stringify(got)}, not ${JSON.stringify(value)}`)
  }
  lab.split()
  lab.expectLinearizable()
}

const maxSnapshotBytes = 500

/** A snapshot holds the store, and not its history. */
export function* smallSnapshots(lab: KvLab): Script {
  for (let n = 0; n < 200; n++) {
    yield* lab.put(0, 'x', '0')
    yield* lab.put(0, 'x', '1')
  }
  lab.expectShortStates()
  const longest = Math.max(...lab.all.map((i) => lab.savedBytes(i).snapshot))
  if (longest > maxSnapshotBytes) lab.fail(`a snapshot of one key takes ${longest} bytes`)
  lab.expectLinearizable()
}
