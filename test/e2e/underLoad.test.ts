import { expect, it } from '@jest/globals'
import { linearizable, runUnderLoad } from './underLoad.js'

it('a cluster grows, gets a new disk and a new machine, and shrinks under load and kills, and every answer is linearizable', async () => {
  expect(await runUnderLoad('http', 2)).toEqual(linearizable)
}, 300_000)
