import { describe, expect, it } from '@jest/globals'
import type { Behaviour, LabMetrics } from '../../../cli/lab/behaviour.js'
import { raftBehaviours } from '../../../cli/lab/raft/behaviours.js'
import { runVirtually } from '../../../cli/lab/run.js'
import { ours } from '../../../cli/lab/load.js'

// `npx rxraft lab --test NAME --seed N` repeats one of these runs.
const seed = Number(process.env['SEED'] ?? 1)

/** The handout's limits that a run exceeded, as `rpcs 18 > 16`. */
const exceeded = ({ limits, handout }: Behaviour, result: LabMetrics): ReadonlyArray<string> =>
  handout === null
    ? []
    : limits.filter((limit) => result[limit] > handout[limit]).map((limit) => `${limit} ${result[limit]} > ${handout[limit]}`)

describe('the lab: the behaviours that every Raft must show', () => {
  it.each(raftBehaviours)('$part $title ($name)', async (behaviour) => {
    const result = await runVirtually(behaviour, ours, { seed })
    expect({ failure: result.failure, exceeded: exceeded(behaviour, result), SEED: seed }).toEqual({
      failure: null,
      exceeded: [],
      SEED: seed,
    })
  })

  it('the same seed twice gives the same metrics', async () => {
    const churn = raftBehaviours.find(({ name }) => name === 'UnreliableChurn')!
    expect(await runVirtually(churn, ours, { seed })).toEqual(await runVirtually(churn, ours, { seed }))
  })
})
