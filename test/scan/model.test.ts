import { expect, it } from '@jest/globals'
import { runModel } from './model.js'

it.each(Array.from({ length: 12 }, (_, i) => i + 1))('no deployment changes an outcome or splits the servers: seed %d', (seed) => {
  expect(runModel(seed)).toEqual([])
})
