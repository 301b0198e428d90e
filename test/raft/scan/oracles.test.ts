import { expect, it } from '@jest/globals'
import { runCodecOracle } from './codecOracle.js'
import { runKeyOutage } from './keyOutage.js'
import { runReducerOracle } from './reducerOracle.js'

const seeds = [1, 2, 3]

it.each(seeds)('no codec erases a field that a reachable voter keeps (seed %d)', (seed) => {
  expect(runCodecOracle(seed)).toEqual([])
})

it.each(Array.from({ length: 20 }, (_, i) => i + 1))('a short outage of a key erases no field, and writes go on (seed %d)', (seed) => {
  expect(runKeyOutage(seed)).toEqual([])
})

it.each(seeds)('each server has the values, results and identities of scan with immer (seed %d)', (seed) => {
  expect(runReducerOracle(seed)).toEqual([])
})
