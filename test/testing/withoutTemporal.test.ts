import { expect, it } from '@jest/globals'
import { ignoreElements, timer } from 'rxjs'

/* The library loads after the global has gone. The program keeps its values, as it does with a polyfill. */
const { Instant } = Temporal
const instant = (ms: number) => Instant.fromEpochMilliseconds(ms)
Reflect.deleteProperty(globalThis, 'Temporal')

const { createRaft, json, memoryNetwork, memoryStorage } = await import('rxraft')
const { shallow, slice } = await import('rxraft/store')
const { marbles, simulateStore } = await import('rxraft/testing')

it('the library knows the values of Temporal without its global', () => {
  expect('Temporal' in globalThis).toBe(false)
  expect([shallow(instant(1), instant(1)), shallow(instant(1), instant(2))]).toEqual([true, false])
  const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), codec: json() })
  expect(() => server.propose(instant(1))).toThrow('epochMilliseconds')
})

it('marbles and simulations run without it', async () => {
  marbles('row  -|', { run: () => ({ row: timer(1).pipe(ignoreElements()) }) })
  const clock = slice({ name: 'clock', initial: 0, reducers: (reducer) => ({ read: reducer((_, __, { now }) => now) }) })
  const { state } = await simulateStore(
    1,
    () => ({ slices: { clock }, users: { ann: ({ dispatch }) => dispatch(clock.read()).result() } }),
    { faults: [], visits: 1, durationMs: 1_100, startsAt: instant(2e12) },
  )
  expect(state.clock / 1e12).toBeCloseTo(2)
})
