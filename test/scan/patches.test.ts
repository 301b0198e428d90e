import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { applyPatches, enablePatches, freeze } from 'immer'
import { patchesBetween } from '../../src/scan/patches.js'
import type { Replica } from '../../src/scan/replica.js'

const replicaOf = (state: unknown) => ({ value: either.right(freeze(state, true)) }) as Replica

enablePatches()

const name = fc.constantFrom('a', '0', '-', 'length', '__proto__', '__proto__', 'constructor', 'prototype', 'toString', 'hasOwnProperty')
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, 'x'),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(fc.tuple(name, tie('value')), { maxLength: 4 }).map((fields) => Object.fromEntries(fields)),
  ),
}))

it('immer makes a state from the former one and the patches, whatever their fields are named', async () => {
  await fc.assert(
    fc.property(value, value, (previous, state) => {
      const patches = patchesBetween({ isJson: true }, replicaOf(previous), replicaOf(state))!
      expect(JSON.stringify(applyPatches(previous as object, [...patches]))).toBe(JSON.stringify(state))
    }),
    { numRuns: 5_000 },
  )
})
