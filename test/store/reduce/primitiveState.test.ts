import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { scanMachine } from '../../../streams/index.js'
import { answer, slice } from '../../../streams/store.js'
import { scanCluster } from '../../raft/scan/cluster.js'
import { running } from '../cluster.js'

const primitives = [
  [null, 'null'],
  [false, 'false'],
  [7, 'a number'],
  ['a secret', 'a string'],
] as const

const replaced = (_: unknown, value: unknown): unknown => value

describe('a reducer of a store that replaces its state', () => {
  const box = slice({
    name: 'box',
    initial: { ann: 0 } as unknown,
    reducers: (reducer) => ({ set: reducer(t.unknown, replaced), answered: reducer(t.unknown, (_, value) => answer('done', value)) }),
  })

  it.each(primitives)('by %j gets one warning for each reducer, and its command applies', (value, shown) => {
    const { endOf, warnings, leader } = running({ box })
    for (const command of [box.set(value), box.set([]), box.set(value), box.set({}), box.answered(value)]) endOf(command)
    expect(leader().getState()).toEqual({ box: value })
    expect(warnings).toEqual(
      ['set', 'answered'].map((key) =>
        expect.stringContaining(`box/${key} has returned ${shown}, which replaces the whole state of the slice box.`),
      ),
    )
  })

  it('gets no warning if the new state is an object, or the former one was a primitive', () => {
    const flag = slice({ name: 'flag', initial: 0 as unknown, reducers: (reducer) => ({ set: reducer(t.unknown, replaced) }) })
    const { endOf, warnings } = running({ flag })
    for (const value of [null, false, {}, []]) endOf(flag.set(value))
    expect(warnings).toEqual([])
  })
})

describe('the reducer of a scan that replaces its state', () => {
  const after = (reducer: typeof replaced, seed: unknown, commands: ReadonlyArray<unknown>) => {
    const cluster = scanCluster()
    cluster.deploy({ stateMachine: scanMachine(reducer, seed) })
    cluster.send(0, commands)
    return { warnings: cluster.warnings, values: cluster.values() }
  }

  it.each(primitives)('by %j gets one warning, and its command applies', (value, shown) => {
    expect(after(replaced, { ann: 0 }, [value, {}, value])).toEqual({
      warnings: [expect.stringContaining(`n1: The reducer replaced has returned ${shown}, which replaces the whole state.`)],
      values: [value, value, value],
    })
  })

  it('is named by its place if it has no name', () => {
    expect(after((_, value) => value, [], [null]).warnings).toEqual([
      expect.stringContaining('The reducer of scanMachine has returned null'),
    ])
  })

  it('gets no warning if the new state is an object, or the former one was a primitive', () => {
    expect(after(replaced, 0, [null, false, {}, []]).warnings).toEqual([])
  })
})
