import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { liveness } from './walk/liveness.js'
import { mutationsIn } from '../../harnesses/mutations/mutation.js'
import { putBack } from '../../harnesses/mutations/putBack.js'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const mutations = mutationsIn(join(root, 'test/harnesses/mutations'))

it.each(['learner-ahead-of-voters', 'learner-ahead-without-no-op', 'unknown-voter-outrun', 'unknown-voter-forgotten'])(
  'random walks alone find a majority without a leader: %s',
  async (name) => {
    const { patch } = mutations.get(name)!
    const { caught } = await putBack({ patch, scenarios: ['walks'] }, { root, seconds: 100, seeds: 5_000, timeoutMs: 110_000 })
    expect(caught).toMatchObject([{ why: expect.stringContaining(liveness) }])
  },
  120_000,
)
