import { expect, it } from '@jest/globals'
import { linearizable, runUnderLoad } from './underLoad.js'

it('with clients of etcd, a cluster grows and shrinks under load and kills, and every answer is linearizable', async () => {
  expect(await runUnderLoad('etcd', 0)).toEqual(linearizable)
}, 300_000)
