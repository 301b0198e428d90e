import { describe, expect, it } from '@jest/globals'
import type { Migration } from '../../../../src/products/store/versions/migration.js'
import { slice } from '../../../../streams/store.js'
import { ids } from '../cluster.js'
import { mended, running, slices, withMigration } from './deployment.js'

const toMills: Migration = (state) => ({ counter: Number(state['counter']) * 1_000 })

describe('members whose migrations give different states', () => {
  it.each(ids)('fail the activation, which is tried again when %s gets the code of the others', (odd) => {
    const { deploy, each, counters, store, run } = running({ activation: 'manual' })
    deploy(mended)
    deploy(withMigration(toMills), [odd])
    store('n1')
      .activate()
      .catch(() => undefined)
    run(2_000)
    expect(each((one) => one.activation())).toMatchObject(
      ids.map(() => ({ _tag: 'Failed', problem: expect.stringContaining('another state') })),
    )
    expect(counters()).toEqual([3, 3, 3])
    deploy(mended, [odd])
    expect(store('n1').activation()).toMatchObject({ _tag: 'Ready' })
  })

  it('are not members whose `initial` differs', () => {
    const { deploy, each } = running()
    for (const id of ids)
      deploy({ ...mended, slices: { ...slices, born: slice({ name: 'born', initial: id, reducers: {} }) } as typeof slices }, [id])
    expect(each((one) => one.getVersion())).toEqual([2, 2, 2])
    expect(new Set(each((one) => JSON.stringify(one.getState()))).size).toBe(1)
  })
})

describe('the members', () => {
  it('try a migration one after another, and the leader last', () => {
    const { deploy, leader, followers, store, run } = running({ activation: 'manual' })
    const runs: string[] = []
    for (const id of ids)
      deploy(
        withMigration((state) => (store(id).activation()?._tag === 'Trying' && runs.push(id), state)),
        [id],
      )
    const order = [
      ...followers()
        .map(({ id }) => id)
        .sort(),
      leader().id,
    ]
    void leader().activate()
    run(2_000)
    expect(runs).toEqual(order.flatMap((id) => [id, id]))
  })

  it('do not wait for the turn of a learner that is gone', async () => {
    const { deploy, leader, crash, run, after } = running({ activation: 'manual' })
    crash('n1')
    run(2_000)
    leader().raft.changeMembership({ demote: ['n1'] })
    run(500)
    deploy(mended, ['n2', 'n3'])
    run(11_000)
    expect(await after(2_000, leader().activate())).toBe(2)
  })
})
