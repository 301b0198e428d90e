import { expect, it } from '@jest/globals'
import { concatMap, from, switchMap } from 'rxjs'
import { json, scanMachine, type StateMachine } from 'rxraft'
import { answer } from 'rxraft/store'
import { simulate } from 'rxraft/testing'

it('simulates a scanMachine with its snapshots, also if its reducer throws', () => {
  const stateMachine = scanMachine((sum: number, n: number) => {
    if (sum + n < 0) throw new RangeError('overdrawn')
    return sum + n
  }, 0)
  const run = simulate(7, { servers: 3, forMs: 20_000, workload: () => ({ stateMachine, command: (random) => (random() < 0.5 ? 1 : -2) }) })
  expect(run.violation).toBeNull()
  expect(run.snapshots.taken).toBeGreaterThan(0)
})

it.each([
  ['answers', scanMachine((sum: number, n: number) => answer(sum + n, sum + n), 0)],
  ['the state as its result', scanMachine((sum: number, n: number) => sum + n, 0)],
])('lets the clients of a scan with %s repeat their commands with idempotency keys', (_, stateMachine) => {
  const workload = () => ({ stateMachine, command: () => 1, idempotencyKeys: true })
  const run = simulate(3, { servers: 3, forMs: 20_000, workload })
  expect(run.violation).toBeNull()
  expect(run.snapshots.taken).toBeGreaterThan(0)
})

it('gives a long snapshot the time that its short chunks take', () => {
  const stateMachine = scanMachine((state: { text: string; n: number }) => void state.n++, { text: 'x'.repeat(60_000), n: 0 })
  const workload = () => ({ stateMachine, command: () => 1 })
  const run = simulate(21, { servers: 3, forMs: 10_000, operationsPerSecond: 100, workload })
  expect([run.violation, run.snapshots.installed > 0]).toEqual([null, true])
})

it('accepts a reducer that is not deterministic, and finds a long `result` that is not', () => {
  let calls = 0
  const random = scanMachine((sum: number, n: number) => sum + n + calls++, 0)
  expect(simulate(7, { servers: 3, forMs: 5_000, workload: () => ({ stateMachine: random, command: () => 1 }) }).violation).toBeNull()
  const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0, { result: () => Array<number>(1_000).fill(calls++) })
  expect(simulate(7, { servers: 3, workload: () => ({ stateMachine, command: () => 1 }) }).violation?.name).toMatch(/same/)
})

const answersLater: StateMachine<number> = (apply$) => apply$.pipe(concatMap(({ index }) => Promise.resolve({ index, result: 1 })))
const opensFirst: StateMachine<number> = (apply$) => from(Promise.resolve()).pipe(switchMap(() => answersLater(apply$, null)))

it.each([answersLater, opensFirst])('blames an async machine, and not Raft: %p', (machine) => {
  const workload = () => ({ codec: json<number>(), stateMachine: () => machine, command: () => 1, retries: false })
  expect(simulate(7, { servers: 3, forMs: 2_000, workload }).violation).toMatchObject({
    name: 'the state machine answers each command',
    message: expect.stringContaining('must not be async'),
  })
})
