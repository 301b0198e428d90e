import { expect, it } from '@jest/globals'
import { resolvedOptions } from '../../../../streams/products/store/simulate/checkOptions.js'
import { runOnce } from '../../../../streams/products/store/simulate/run.js'
import { running } from '../../../../streams/testing/runtime/process.js'
import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'
import { seeded } from '../../../../streams/testing/random.js'
import { counter, todos } from '../cluster.js'

/** Only n1 has all slices, so the others hand over to it once it has led. */
const app = (): SimulatedApp<{ counter: typeof counter }> => ({
  get slices() {
    return { counter, ...(running.getStore()?.name === 'n1' && { todos }) }
  },
  replica: ({ raft }) => void setTimeout(() => void raft.transferLeadership('n1'), 3_000),
  users: { ann: ({ dispatch }) => dispatch(counter.added(1)).result() },
})

it('a leader that lacks slices does not hand the lead back to a wrong clock', async () => {
  const picksN1 = Array.from({ length: 50 }, (_, seed) => seeded(seed)()).findIndex((first) => first < 1 / 3)
  const options = resolvedOptions({ durationMs: 4_000, plan: [['wrongLeaderClock', 3_000, 3_000, picksN1]] })
  const { failure, result } = await runOnce(1, app as never, options)
  const [, duringFault = ''] = result.story.join('\n').split(/the clock of n1 is/)
  expect([failure, duringFault.match(/ leads$/gm)?.length]).toEqual([null, 1])
  expect(duringFault).toContain('lacks slices')
})
