import { describe, expect, it } from '@jest/globals'
import { inCents } from '../simulate/till.js'
import { record } from '../../kv/server/cluster.js'
import { seededRandom } from '../../../virtualTime.js'
import { counter, ids } from '../cluster.js'
import { mended, running } from './deployment.js'

const converting = { ...mended, commandMigrations: { 2: inCents } }

describe.each(['Trying', 'Migrating'])('a leader that is lost in the stage %s', (stage) => {
  it.each([1, 2, 3, 4])('loses and doubles no command, with seed %i', (seed) => {
    const { deploy, leader, followers, crash, start, network, run, counters, each } = running({ activation: 'manual' }, seed)
    deploy(converting)
    const [random, { id }, others] = [seededRandom(seed), leader(), followers()]
    const ends: ReadonlyArray<{ readonly _tag: string }>[] = []
    const pay = (): void => {
      ends.push(record(others[ends.length % 2]!.dispatch(counter.added(1), { version: 1 })).values)
      run(5)
    }
    void others[0]!.activate()
    while (leader().activation()?._tag !== stage && ends.length < 100) pay()
    expect(leader().activation()?._tag).toBe(stage)
    run(110 * random())
    const isKilled = seed % 2 === 0
    if (isKilled) crash(id)
    else network.isolate(id)
    for (let i = 0; i < 20; i++) pay()
    run(2_000 * random())
    if (isKilled) start(id, converting)
    else network.rejoin(id)
    run(3_000)
    expect(ends.flat().map(({ _tag }) => _tag)).toEqual(ends.map(() => 'Reduced'))
    expect(counters()).toEqual(ids.map(() => 300 + 100 * ends.length))
    expect(each((store) => store.activation())).toEqual([null, null, null])
  })
})

describe('a migration of commands', () => {
  it('may be dropped by later code, and the commands that it has converted stay', async () => {
    const { deploy, store, after } = running()
    deploy(converting)
    await after(500, store('n1').dispatch(counter.added(5), { version: 1 }).result())
    deploy({ ...mended, version: 3 }, ['n3'])
    expect(store('n3').getState()).toEqual({ counter: 800 })
  })

  it('that comes after its activation counts as soon as the leader has it', () => {
    const { deploy, store, run, counters, said } = running()
    deploy(mended)
    deploy(converting)
    store('n1').dispatch(counter.added(5), { version: 1 })
    run(500)
    expect([counters(), said.filter((line) => line.includes('commandMigrations[2]'))]).toEqual([[800, 800, 800], []])
  })

  it('stays in force at a server that starts from a snapshot', () => {
    const { deploy, store, run, counters } = running({ snapshots: { everyEntries: 1 } })
    deploy(converting)
    deploy(converting)
    store('n1').dispatch(counter.added(5), { version: 1 })
    run(500)
    expect(counters()).toEqual([800, 800, 800])
  })
})
