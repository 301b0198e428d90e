import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { Duplex, PassThrough } from 'node:stream'
import { Subject, take, VirtualTimeScheduler } from 'rxjs'
import { outlet } from '../../../../streams/products/kv/etcd/outlet.js'
import { requestBudget, Budget, budgetsOf } from '../../../../streams/products/kv/etcd/budget.js'
import { last } from '../server/cluster.js'

const MiB = 1 << 20

/** Clients that enter a budget of ten bytes. `left` has what each still has to take. */
const entering = () => {
  const scheduler = new VirtualTimeScheduler(undefined, 0)
  const budget = new Budget(10, scheduler)
  const [inside, cut]: [string[], string[]] = [[], []]
  const left: Record<string, number> = {}
  return {
    inside,
    cut,
    left,
    enter: (name: string, bytes: number) =>
      budget.enter(bytes, { left: () => left[name] ?? 0, cut: () => cut.push(name) }, () => inside.push(name)),
    after: (ms: number): void => {
      scheduler.maxFrames = ms
      scheduler.flush()
    },
  }
}

describe('a budget for long answers', () => {
  it('lets them in until it is full, and the next ones in their order', () => {
    const { inside, enter } = entering()
    const [a, , c] = [enter('a', 6), enter('b', 4), enter('c', 4), enter('d', 1)]
    expect(inside).toEqual(['a', 'b'])
    a()
    expect(inside).toEqual(['a', 'b', 'c', 'd'])
    c!()
  })

  it('lets one in that is longer than the budget, when it is alone', () => {
    const { inside, enter } = entering()
    const a = enter('a', 1)
    enter('b', 11)
    const c = enter('c', 1)
    c()
    expect(inside).toEqual(['a'])
    a()
    expect(inside).toEqual(['a', 'b'])
  })

  it('cuts no client that goes on, however long that takes, and one that stands still only if others wait', () => {
    const { cut, left, enter, after } = entering()
    Object.assign(left, { reads: 100 * MiB, stands: 5 })
    enter('reads', 5)
    enter('stands', 5)
    after(9_000)
    expect(cut).toEqual([])
    enter('waits', 5)
    for (let ms = 10_000; ms < 1_000_000; ms += 10_000) {
      after(ms)
      left['reads']! -= MiB / 4
    }
    expect(new Set(cut)).toEqual(new Set(['stands']))
  })
})

it('the rest of a request comes when there is memory for it', () => {
  const budgets = budgetsOf(40, new VirtualTimeScheduler())
  const held: string[] = []
  const requestOf = (name: string) =>
    requestBudget(budgets, { left: () => 0, cut: () => undefined }, (isHeld) => held.push(`${name} ${isHeld ? 'waits' : 'goes on'}`))
  const [a, b] = [requestOf('a'), requestOf('b')]
  a(8)
  b(8)
  b(8)
  expect(held.splice(0)).toEqual(['a waits', 'a goes on', 'b waits'])
  a(0)
  expect(held).toEqual(['b goes on', 'a goes on'])
})

it('while a client does not read, its requests wait, and it is known', async () => {
  const taken$ = new Subject<void>()
  const answers = new Duplex({
    read: () => undefined,
    write: (_, __, done) => void taken$.pipe(take(1)).subscribe(() => done()),
    writableHighWaterMark: 3,
  })
  const requests = new PassThrough().resume()
  const { write, end, paused$, reserve } = outlet(answers, requests, budgetsOf(4, new VirtualTimeScheduler()))
  const seen = () => [last(paused$), requests.isPaused()]
  let hasRoom = 0
  const ask = () => reserve(1).subscribe(() => hasRoom++)
  ask()
  write(Buffer.from('ab'))
  expect(seen()).toEqual([false, false])
  ask()
  write(Buffer.from('c'))
  expect(seen()).toEqual([true, true])
  ask()
  expect(hasRoom).toBe(2)
  const drained = once(answers, 'drain')
  taken$.next()
  setImmediate(() => taken$.next())
  await drained
  expect([hasRoom, ...seen()]).toEqual([3, false, false])
  requests.pause()
  end()
  expect([requests.isPaused(), answers.writableEnded]).toEqual([false, true])
  taken$.next()
})

it('a long answer is written as its client reads, and then ended', async () => {
  const written: number[] = []
  const answers = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => void (written.push(chunk.length), setImmediate(done)),
  })
  const { write, end } = outlet(answers, new PassThrough(), budgetsOf(4, new VirtualTimeScheduler()))
  write(Buffer.alloc(MiB))
  expect(written.length).toBe(1)
  end('last')
  await once(answers, 'finish')
  expect([written.length > 10, written.reduce((sum, length) => sum + length, 0)]).toEqual([true, MiB + 4])
})
