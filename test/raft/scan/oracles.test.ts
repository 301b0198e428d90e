import { expect, it } from '@jest/globals'
import { runCodecOracle } from './codecOracle.js'
import { runReducerOracle } from './reducerOracle.js'

const seeds = [1, 2, 3]

it.each(seeds)('no codec erases a field that a reachable voter keeps (seed %d)', (seed) => {
  expect(runCodecOracle(seed)).toEqual([])
})

it.each(seeds)('each server has the values, results and identities of scan with immer (seed %d)', (seed) => {
  expect(runReducerOracle(seed)).toEqual([])
})
