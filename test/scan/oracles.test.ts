import { expect, it } from '@jest/globals'
import { runCodecOracle } from './codecOracle.js'
import { runPartialStateOracle } from './partialStateOracle.js'
import { runKeyOutage } from './keyOutage.js'
import { runReducerOracle } from './reducerOracle.js'
import { runSchemaDeployments } from './schemaDeployments.js'

const upTo = (length: number) => Array.from({ length }, (_, i) => i + 1)

it.each(upTo(12))('no server ever lacks an acknowledged field, whatever codecs are deployed (seed %d)', (seed) => {
  expect(runCodecOracle(seed)).toEqual([])
})

it.each(upTo(60))('a codec that sees only the changed rows gives the same outcomes and states (seed %d)', (seed) => {
  expect(runPartialStateOracle(seed)).toEqual([])
})

it.each(upTo(20))('a short outage of a key erases no field, and writes go on (seed %d)', (seed) => {
  expect(runKeyOutage(seed)).toEqual([])
})

it.each(upTo(16))('no reducer and no reader lacks a default, whatever schemas are deployed and rolled back (seed %d)', (seed) => {
  expect(runSchemaDeployments(seed)).toEqual([])
})

it.each(upTo(3))('each server has the values, results and identities of scan with immer (seed %d)', (seed) => {
  expect(runReducerOracle(seed)).toEqual([])
})
