import { describe, expect, it } from '@jest/globals'
import { firstValueFrom } from 'rxjs'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { encodeEntry, rolloutEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { type Deployment, nextMove } from '../../../../src/products/store/versions/rollout.js'
import { defaultClock } from '../../../../streams/base/time/defaultClock.js'
import { makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { emptyReplica, type ReplicaState } from '../../../../src/products/store/log/replica.js'
import { replicaOf, snapshotOf } from '../../../../streams/products/store/log/snapshots.js'
import { mapRows, tableFrom } from '../../../../src/products/store/table/derived.js'
import { last, record } from '../../kv/server/cluster.js'
import { counter, ids } from '../cluster.js'
import { broken, mended, onlyForThree, running, slices, toCents, withMigration } from './deployment.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'

describe('an activation', () => {
  it('names at every server who holds it up, and is reported', async () => {
    const { deploy, each, said, store, after, counters } = running()
    deploy(mended, ['n1'])
    const waiting = { _tag: 'Waiting', version: 2, members: ['n2', 'n3'] }
    expect(each((one) => one.activation())).toMatchObject([waiting, waiting, waiting])
    await expect(after(6_000, store('n1').activate())).rejects.toMatchObject({ reason: waiting })
    expect(said).toContain('The activation of version 2 waits for n2, n3: start the new code there. Version 1 stays active.')
    const versions = record(store('n1').version$).values
    deploy(mended, ['n2', 'n3'])
    expect([versions, counters()]).toEqual([
      [1, 2],
      [300, 300, 300],
    ])
    expect(each((one) => [one.activation(), last(one.raft.stateMachineVersion$)])).toEqual(ids.map(() => [null, 2]))
    deploy(mended)
    expect(said.filter((line) => line === 'The store has activated version 2.')).toHaveLength(3)
  })

  it('waits for a command if it is manual, with a way back until then', async () => {
    const { deploy, store, followers, after, counters } = running({ activation: 'manual' })
    deploy(mended)
    expect(store('n1').activation()).toMatchObject({ _tag: 'Ready', version: 2 })
    expect(await after(100, store('n3').read())).toEqual({ counter: 3 })
    deploy({})
    expect(store('n1').activation()).toBeNull()
    await expect(after(2_000, store('n1').activate(2))).rejects.toMatchObject({ reason: { _tag: 'NotDeployed' } })
    deploy(mended)
    await expect(after(2_000, store('n1').activate(2, { signal: AbortSignal.abort() }))).rejects.toMatchObject({
      reason: { _tag: 'Aborted' },
    })
    await expect(store('n1').activate(1.5)).rejects.toThrow('version: must be a whole number')
    expect(counters()).toEqual([3, 3, 3])
    expect(await after(2_000, followers()[0]!.activate())).toBe(2)
    expect(counters()).toEqual([300, 300, 300])
    deploy({}, ['n1'])
    expect(last(store('n1').stopped$)).toMatchObject({ message: expect.stringContaining('whose option version is at least 2') })
  })

  it('is not held up by a learner that is gone, which stops if it returns with older code', () => {
    const { deploy, leader, crash, run, store, start } = running()
    crash('n3')
    run(2_000)
    leader().raft.changeMembership({ demote: ['n3'] })
    run(500)
    deploy(mended, ['n1', 'n2'])
    expect(store('n1').activation()).toMatchObject({ members: ['n3'] })
    run(11_000)
    expect(store('n1').getState()).toEqual({ counter: 300 })
    const { values } = record(start('n3').stopped$)
    run(2_000)
    expect(values).toHaveLength(1)
  })

  it('lets a first read wait for it', async () => {
    const { crash, start, after } = running()
    ids.forEach(crash)
    const reads = ids.map((id) => start(id, mended).read((state) => state.counter))
    expect(await after(3_000, Promise.all(reads))).toEqual([300, 300, 300])
  })

  it('reduces each command once meanwhile, and migrates three times at each server', () => {
    const { deploy, store, run, counters } = running({ activation: 'manual' })
    let migrations = 0
    deploy(withMigration((state) => (migrations++, state)))
    void store('n1').activate()
    const ends = Array.from({ length: 200 }, (_, i) => (run(5), record(store(ids[i % 3]!).dispatch(counter.added(1))).values))
    run(1_000)
    expect(ends.flat().filter(({ _tag }) => _tag === 'Reduced')).toHaveLength(200)
    expect([store('n1').getVersion(), migrations, counters()]).toEqual([2, 9, [203, 203, 203]])
  })
})

describe('the new code', () => {
  it('begins its jobs on the migrated state after a restart of all', () => {
    const { crash, start, run } = running()
    ids.forEach(crash)
    const seen: unknown[] = []
    for (const store of ids.map((id) => start(id, mended)))
      store.singleton('mail', ({ version }) => void seen.push([version, store.getState().counter])).subscribe()
    run(3_000)
    expect(seen).toEqual([[2, 300]])
  })

  it('runs its jobs on the active version meanwhile, unless they declare a later one', () => {
    const { deploy, leader, run } = running({ activation: 'manual' })
    deploy(mended)
    const seen = new Set<string>()
    const work = (name: string) => (holder: { readonly version: number }) => void seen.add(`${name} ${holder.version}`)
    for (const since of [1, 2]) {
      leader()
        .singleton(`a${since}`, work(`a${since}`), { since })
        .subscribe()
      leader()
        .schedule(`b${since}`, { everyMs: 500, since }, work(`b${since}`))
        .subscribe()
    }
    run(2_000)
    void leader().activate()
    run(2_000)
    expect([...seen].sort()).toEqual(['a1 1', 'a1 2', 'a2 2', 'b1 1', 'b1 2', 'b2 2'])
    expect(() => leader().singleton('c', work('c'), { since: 3 })).toThrow('since: must be')
    expect(() => leader().singleton('c', work('c'), { sinse: 2 } as object)).toThrow('did you mean since?')
  })

  it('refuses a command of version 1 that is dispatched before the activation and reduced after it', () => {
    const { deploy, leader, followers, network, run, counters } = running({ activation: 'manual' })
    deploy(mended)
    const follower = followers()[0]!
    void leader().activate()
    for (let ms = 0; ms < 1_000 && follower.activation()?._tag !== 'Migrating'; ms++) run(1)
    network.isolate(follower.id)
    const { values } = record(follower.dispatch(counter.added(5), { version: 1 }))
    run(1_000)
    network.rejoin(follower.id)
    run(3_000)
    expect([values, counters()]).toMatchObject([[{ _tag: 'Refused', isOutdated: true }], [300, 300, 300]])
  })
})

describe('a migration that throws', () => {
  it('leaves the former version in force, with the new code and with the former one', async () => {
    const { deploy, store, after, counters } = running()
    deploy(broken)
    const failed = { _tag: 'Failed', problem: 'A row has no price.' }
    expect(store('n1').activation()).toMatchObject(failed)
    await expect(after(1_000, store('n2').activate())).rejects.toMatchObject({ reason: failed })
    await after(500, store('n1').dispatch(counter.added(1)).result())
    deploy({})
    await after(500, store('n1').dispatch(counter.added(1)).result())
    expect([store('n1').activation(), counters()]).toEqual([null, [5, 5, 5]])
  })

  it.each(ids)('stops no server while mended code of the same version comes, last to %s', (lastOne) => {
    const { deploy, each, counters } = running()
    deploy(broken)
    deploy(
      mended,
      ids.filter((id) => id !== lastOne),
    )
    expect(each((store) => store.activation())).toMatchObject(ids.map(() => ({ _tag: 'Failed', member: lastOne })))
    deploy(mended, [lastOne])
    expect(counters()).toEqual([300, 300, 300])
  })

  it.each([10, 30, 60, 90, 120, 150, 180, 210, 240])('only for a command that comes after %i ms stops no server', (ms) => {
    const { deploy, store, run, counters, each } = running({ activation: 'manual' })
    deploy(onlyForThree)
    store('n1')
      .activate()
      .catch(() => undefined)
    run(ms)
    store('n2').dispatch(counter.added(1))
    run(2_000)
    expect(each((one) => last(one.stopped$))).toEqual([undefined, undefined, undefined])
    expect(counters()).toEqual(ids.map(() => (store('n1').getVersion() === 2 ? 301 : 4)))
  })
})

describe('a result beyond the limit of size', () => {
  function* endless(): Generator<readonly [string, number]> {
    for (let i = 0; i < 10_000; i++) yield [String(i), i]
    throw new Error('It has gone on.')
  }
  const grown = (row: number): string => 'x'.repeat(row > 1 ? -1 : 30_000)

  it.each<[string, () => unknown]>([
    ['tableFrom', () => tableFrom(endless())],
    ['mapRows', () => mapRows(tableFrom({ a: 1, b: 2 }), grown)],
    ['a plain value', () => grown(1)],
  ])('is refused as soon as it is too large: %s', (_, more) => {
    const { deploy, store } = running({ maxStateBytes: 20_000 })
    deploy(withMigration((state) => ({ ...state, more: more() })))
    expect(store('n1').activation()).toMatchObject({ _tag: 'Failed', problem: expect.stringContaining('larger than maxStateBytes') })
  })

  it('is taken when the limit has risen', () => {
    const { deploy, store } = running({ maxStateBytes: 20_000 })
    const code = withMigration((state) => ({ ...state, more: grown(1) }))
    deploy(code)
    deploy({ ...code, maxStateBytes: 90_000 })
    expect(store('n1').getVersion()).toBe(2)
  })
})

describe('the pause of a migration', () => {
  const rules = { rootReducer: new RootReducer(slices), version: 2, migrations: { 2: toCents } }
  const apply = (replica: ReplicaState, ...entries: ReadonlyArray<StoreEntry>) =>
    applyEntries(
      rules,
      replica,
      entries.map((entry, i) => ({ index: logIndex(replica.appliedIndex + i + 1), term: term(1), command: encodeEntry(entry) })),
    )
  const batch = (serial: number): StoreEntry => ({ _tag: 'Reduce', session: 2, serial, commands: [counter.added(3)] })
  const raise: StoreEntry = { _tag: 'Raise', since: 4, ...makeVersionSpec(rules.rootReducer, 2) }
  const { store: paused } = apply(
    emptyReplica(rules.rootReducer),
    { _tag: 'Begin', ...makeVersionSpec(rules.rootReducer, 1) },
    { _tag: 'Register' },
    batch(0),
    rolloutEntry({ _tag: 'Enter', since: 0, stage: { _tag: 'Migrating', version: 2, members: ids } }),
  )

  it('answers a repeat and reduces nothing, also after a snapshot', async () => {
    const restored = await firstValueFrom(replicaOf(await firstValueFrom(snapshotOf(paused, defaultClock)), rules, defaultClock))
    const { store, results } = apply(restored, batch(0), batch(1), raise, batch(1))
    expect([results.map(({ _tag }) => _tag), store.state]).toEqual([['Reduced', 'Paused', 'Done', 'Reduced'], { counter: 303 }])
  })

  it('lets no late entry activate a version after its end', () => {
    expect(apply(paused, rolloutEntry({ _tag: 'Enter', since: 4, stage: null }), raise).store.version).toBe(1)
  })

  it('is ended by a leader that has the former code', () => {
    const members = ids.map((id) => ({ id, version: 1, isAbsent: false }))
    const deployment: Deployment = { leader: 'n1', active: 1, isManual: false, members, learners: [] }
    expect(nextMove(paused.rollout, deployment)).toEqual({ _tag: 'Enter', since: 4, stage: null })
  })
})
