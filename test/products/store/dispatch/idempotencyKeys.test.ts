import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { firstValueFrom } from 'rxjs'
import { countOf, sizeOf } from '../../../../src/idempotency/table.js'
import { keyLimitsFor } from '../../../../src/products/store/log/keys.js'
import { raftFamilies } from '../../../../streams/server/metrics/metricFamilies.js'
import { answer, type Command, decline, type DispatchOptions, slice } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { inPieces } from '../../../../streams/products/store/log/snapshots.js'
import type { StoreOptions } from '../../../../streams/products/store/options.js'
import { bank, storeKeys } from '../../../harnesses/mutations/scenarios/storeKeys.js'
import { last, record } from '../../kv/server/cluster.js'
import { ids, running } from '../cluster.js'

const notes = slice({
  name: 'notes',
  initial: [] as string[],
  reducers: (reducer) => ({
    added: reducer(t.number, (all, length) => void all.push('x'.repeat(length))),
    echoed: reducer(t.number, (_, length) => answer('x'.repeat(length))),
    refused: reducer(t.number, (_, length) => decline('x'.repeat(length))),
  }),
})
const slices = { bank, notes }
const [minute, hour] = [60_000, 3_600_000]
/** With these timers a day passes quickly. */
const slow = { heartbeatMs: 20_000, electionTimeoutMs: { min: 100_000, max: 200_000 }, hashCheckMs: null }

const keyed = (options: Partial<StoreOptions<typeof slices>> = {}) => {
  const cluster = running(slices, options)
  while (cluster.leader() === undefined) cluster.run(minute)
  const call = (id: string, command: Command, how: string | DispatchOptions) =>
    cluster.store(id).dispatch(command as never, typeof how === 'string' ? { idempotencyKey: how } : how)
  const once = (...given: Parameters<typeof call>) => {
    const { values } = record(call(...given))
    for (let waited = 0; values.length === 0 && waited < minute; waited += 100) cluster.run(100)
    return values[0]
  }
  const replicaOf = (id: string) => internalsOfStore(cluster.store(id)).replica$.value
  const cents = () => [...new Set(ids.map((id) => cluster.store(id).getState().bank.cents))]
  return { ...cluster, call, once, replicaOf, cents }
}

describe('a repeat', () => {
  it('ends as the first call did at any server, also after a snapshot and a restart', () => {
    const { once, endOf, restart, cents } = keyed({ snapshots: { everyEntries: 5 } })
    const all = (id: string) => [
      once(id, bank.paid(5), 'zähler 🗝\t\n'),
      once(id, bank.paid(-1), 'b'),
      once(id, bank.paid(0), 'c'),
      once(id, notes.added(1), 'd'),
    ]
    const first = [
      { _tag: 'Reduced', answer: 5 },
      { _tag: 'Declined', reason: { at: 5 } },
      { _tag: 'Threw', message: 'zero at 5' },
      { _tag: 'Reduced' },
    ].map((ending) => ({ ...ending, index: expect.any(Number) }))
    expect(all('n2')).toEqual(first)
    for (let i = 0; i < 10; i++) endOf(bank.paid(1))
    expect(ids.map(all)).toEqual([first, first, first])
    for (const id of ids) restart(id)
    expect([...ids.map(all), cents()]).toEqual([first, first, first, [15]])
  })

  it('applies once in one batch, and in the batches of several servers that are in flight together', () => {
    const { call, run, cents } = keyed()
    const calls = [...ids, ...ids].map((id) => record(call(id, bank.paid(1), 'a')).values)
    run(500)
    expect([calls, cents()]).toMatchObject([Array(6).fill([{ answer: 1 }]), [1]])
  })

  it('applies once, whenever the leader dies', () => {
    for (let afterMs = 0; afterMs < 16; afterMs++) {
      const { call, endOf, run, leader, followers, crash } = keyed()
      endOf(bank.paid(-1))
      const others = followers()
      record(call(leader().id, bank.paid(1), 'a'))
      const calls = others.map(({ id }) => record(call(id, bank.paid(1), 'a')).values)
      run(afterMs)
      crash(leader().id)
      run(5_000)
      expect([calls, others[0]!.getState().bank]).toMatchObject([Array(2).fill([{ answer: 1 }]), { cents: 1 }])
    }
  })

  it('reaches no reader, and the last change of its entry has the position of the whole entry', () => {
    const { call, once, run, store } = keyed()
    once('n1', bank.paid(1), 'secret')
    const changes = ids.map((id) => record(store(id).changes({ fromNow: true })).values)
    run(100)
    for (const key of ['b', 'secret']) record(call('n1', bank.paid(1), key))
    run(100)
    once('n2', bank.paid(1), 'b')
    for (const seen of changes) {
      expect(seen.slice(1)).toMatchObject([{ command: { type: 'bank/paid' }, position: expect.not.stringMatching(/^\d+\.\d{8}/) }])
      expect(JSON.stringify(seen)).not.toContain('secret')
    }
  })

  it('is not shown by the optimistic state', () => {
    const { call, once, run, store } = keyed()
    once('n1', bank.paid(1), 'a')
    const { values } = record(store('n2').optimistic$)
    record(call('n2', bank.paid(1), 'a'))
    record(call('n2', bank.paid(10), {}))
    run(500)
    expect([...new Set(values.map((state) => state.bank.cents))]).toEqual([1, 11])
  })

  it('needs an equal command or fingerprint, and another command learns nothing of the first', async () => {
    const { call, once, run } = keyed()
    once('n1', bank.paid(1), { idempotencyKey: 'a', fingerprint: 'request' })
    expect(once('n2', bank.paid(2), { idempotencyKey: 'a', fingerprint: 'request' })).toMatchObject({ answer: 1 })
    expect(once('n2', bank.paid(1), { idempotencyKey: 'a', fingerprint: 'other' })).toEqual({ _tag: 'DifferentCommand' })
    expect(once('n2', notes.added(1), 'a')).toEqual({ _tag: 'DifferentCommand' })
    const refused = call('n3', bank.paid(2), 'a').outcome()
    run(500)
    await expect(refused).rejects.toMatchObject({
      name: 'DispatchError',
      mayRepeat: false,
      message: expect.stringContaining('its own key'),
    })
  })

  it('is one only for the same user', () => {
    const { once } = keyed()
    const calls = [{}, { user: 'a' }, { user: 'b' }, { user: 'a:' }, { idempotencyKey: '1:a:k' }, { user: 'a', idempotencyKey: 'k' }]
    const all = () => calls.map((how) => once('n1', bank.paid(1), { idempotencyKey: ':k', ...how }))
    const expected = [1, 2, 3, 4, 5, 6].map((cents) => ({ answer: cents }))
    expect([all(), all()]).toMatchObject([expected, expected])
  })

  it('gets a long answer, and a sentence in place of a long reason', () => {
    const { once } = keyed()
    const all = () => [once('n1', notes.echoed(65_000), 'a'), once('n2', notes.refused(5_000), 'b'), once('n3', notes.echoed(66_000), 'c')]
    const [answered, threw] = [{ answer: 'x'.repeat(65_000) }, { _tag: 'Threw' }]
    expect(all()).toMatchObject([answered, { reason: 'x'.repeat(5_000) }, threw])
    expect(all()).toMatchObject([answered, { reason: expect.stringContaining('more than 4 KiB') }, threw])
  })

  it('gets its outcome after a migration that refuses new commands of its version', () => {
    const { once, restart, run, replicaOf } = keyed()
    once('n1', bank.paid(1), { idempotencyKey: 'a', version: 1 })
    for (const id of ids) restart(id, { version: 2, migrations: { 2: (state) => state } })
    run(10_000)
    expect(replicaOf('n1').version).toBe(2)
    expect(['a', 'b'].map((idempotencyKey) => once('n1', bank.paid(1), { idempotencyKey, version: 1 }))).toMatchObject([
      { answer: 1 },
      { _tag: 'Refused', isOutdated: true },
    ])
    expect(once('n1', bank.paid(1), 'b')).toMatchObject({ answer: 2 })
  })
})

describe('a call with a key', () => {
  it('takes no key if the store itself refuses it', () => {
    const { once, restart } = keyed({ maxStateBytes: 2_000 })
    expect(once('n1', notes.added(5_000), 'a')).toMatchObject({ _tag: 'Overloaded' })
    for (const id of ids) restart(id, { maxStateBytes: 20_000 })
    expect(once('n1', notes.added(5_000), 'a')).toMatchObject({ _tag: 'Reduced' })
  })

  it('may be repeated if its outcome is unknown, unlike one without a key', async () => {
    const { call, once, run, network } = keyed()
    once('n2', bank.paid(1), {})
    network.isolate('n2')
    const stop = new AbortController()
    const errors = [{ idempotencyKey: 'a' }, {}].map((how) =>
      call('n2', bank.paid(1), { ...how, signal: stop.signal }).catch((error: unknown) => error),
    )
    run(10)
    stop.abort()
    expect(await Promise.all(errors)).toMatchObject([
      { mayBeApplied: true, mayRepeat: true, message: expect.stringContaining('with the same idempotency key') },
      { mayBeApplied: true, mayRepeat: false },
    ])
  })

  it('applies at a replica that has just started, and knows no time yet', () => {
    const { once, call, run, crash, make } = keyed({ idempotencyKeys: { keepMs: 10_000 } })
    for (let i = 0; i < 5; i++) {
      once('n1', bank.paid(1), `key ${i}`)
      run(5_000)
    }
    crash('n3')
    run(3_000)
    const store = make('n3')
    const { values } = record(call('n3', bank.paid(1), 'new'))
    store.start()
    run(3_000)
    expect(values).toMatchObject([{ answer: 6 }])
  })

  it.each([1, 2])('waits for the upgrade of rxraft, and is not applied after its key has expired: seed %d', (seed) => {
    expect(storeKeys.run(seed)).toEqual([])
  })

  it.each([{ idempotencyKey: '' }, { idempotencyKey: 'x'.repeat(256) }, { idempotencyKey: 7 }, { fingerprint: 'f' }])(
    'throws for %j',
    (how) => {
      expect(() => keyed().call('n1', bank.paid(1), how as never)).toThrow(/idempotencyKey/)
    },
  )

  it('fits its batches into maxCommandBytes', () => {
    const { call, run, cents } = keyed({ maxCommandBytes: 2_000 })
    for (let i = 0; i < 100; i++) record(call('n2', bank.paid(1), { idempotencyKey: `${i}`.padEnd(255, 'ä'), user: 'u'.repeat(100) }))
    run(10_000)
    expect(cents()).toEqual([100])
  })
})

describe('the table of keys', () => {
  it('keeps a key for a day through changes of the leader, and then the store rests', () => {
    const { once, run, leader, followers, replicaOf } = keyed(slow)
    once('n1', bank.paid(1), 'a')
    for (let i = 0; i < 3; i++) {
      run(7.9 * hour)
      record(leader().raft.transferLeadership(followers()[0]!.id))
      run(minute)
    }
    expect(once('n2', bank.paid(1), 'a')).toMatchObject({ answer: 1 })
    run(3 * hour)
    expect(ids.map((id) => countOf(replicaOf(id).keys))).toEqual([0, 0, 0])
    const { at } = replicaOf('n1').keys
    run(hour)
    expect([replicaOf('n1').keys.at, once('n2', bank.paid(1), 'a')]).toMatchObject([at, { answer: 2 }])
  })

  it('lets a long keepMs pass, although no leader stays for a tenth of it', () => {
    const { once, run, leader, followers, replicaOf } = keyed({ ...slow, idempotencyKeys: { keepMs: 2 * hour } })
    once('n1', bank.paid(1), 'a')
    for (let i = 0; i < 15; i++) {
      run(10.5 * minute)
      record(leader().raft.transferLeadership(followers()[0]!.id))
    }
    expect(countOf(replicaOf('n1').keys)).toBe(0)
  })

  it('refuses new keys while all are young, then drops the oldest, and says each once', () => {
    const { once, run, warnings, store, replicaOf } = keyed({ ...slow, idempotencyKeys: { maxBytes: 2_000 } })
    const endings = Array.from({ length: 60 }, (_, i) => once('n1', bank.paid(1), `key ${i}`))
    expect([endings.at(-1), once('n2', bank.paid(1), 'key 0')]).toMatchObject([{ _tag: 'TooManyKeys' }, { answer: 1 }])
    const metrics = record(store('n3').raft.metrics$).values
    run(11 * minute)
    expect(raftFamilies(metrics.at(-1)!).find(({ name }) => name === 'idempotency_keys_fill_ratio')?.samples[0]?.value).toBeCloseTo(1, 1)
    const [fresh, young] = [once('n1', bank.paid(1), 'key 59'), once('n1', bank.paid(1), 'key 30')]
    expect([fresh, young]).toMatchObject([{ _tag: 'Reduced' }, { answer: 31 }])
    for (let i = 60; i < 70; i++) once('n1', bank.paid(1), `key ${i}`)
    run(minute)
    expect(new Set(ids.map((id) => sizeOf(replicaOf(id).keys))).size).toBe(1)
    expect(warnings).toEqual([expect.stringContaining('new keys are refused'), expect.stringContaining('before their day is over')])
  })

  it('takes new keys under unbroken load, long after the last one has expired', () => {
    const { call, once, run, cents } = keyed({ idempotencyKeys: { keepMs: 1_000 } })
    once('n1', bank.paid(1), 'a')
    const load = (ms: number) => {
      for (let i = 0; i < ms; i++) {
        record(call(ids[i % 3]!, notes.echoed(1), {}))
        run(1)
      }
    }
    load(3_000)
    for (const key of ['b', 'c']) record(call('n1', bank.paid(1), key))
    load(100)
    expect(cents()).toEqual([3])
  })

  it('asks for a sweep when a key ends, because a restored store has no dates of sweeps', () => {
    const { once, run, replicaOf } = keyed({ idempotencyKeys: { keepMs: 5_000 }, forgetAfterMs: 21_000 })
    once('n1', bank.paid(1), 'a')
    run(4_000)
    const before = replicaOf('n1').sweeps
    run(4_000)
    expect(replicaOf('n1').sweeps.unexpired).toHaveLength(before.unexpired.length + 1)
  })

  it('counts for the size by which a snapshot is streamed, and not for that of the state', () => {
    const { once, replicaOf } = keyed()
    const { stateBytes } = replicaOf('n1')
    once('n1', notes.echoed(50_000), 'a')
    expect(replicaOf('n1').stateBytes).toBe(stateBytes)
    expect(inPieces(replicaOf('n1')).bytes).toBeGreaterThan(50_000)
  })

  it('reaches a follower in the snapshot of its leader', () => {
    const { once, run, network, leader, followers } = keyed({ snapshots: { everyEntries: 3 } })
    const [late] = followers()
    network.isolate(late!.id)
    for (let i = 0; i < 12; i++) once(leader().id, notes.echoed(10_000 * (i % 3)), `key ${i}`)
    network.heal()
    run(3_000)
    record(leader().raft.transferLeadership(late!.id))
    run(500)
    expect([last(late!.raft.role$), once(late!.id, notes.echoed(2), 'key 2')]).toEqual(['Leader', { _tag: 'DifferentCommand' }])
    expect(once(late!.id, notes.echoed(20_000), 'key 2')).toMatchObject({ answer: 'x'.repeat(20_000) })
  })

  it('has an eighth of maxStateBytes, from 4 to 64 MiB', async () => {
    expect([1, 256, 4_096].map((size) => keyLimitsFor({}, size * 2 ** 20).maxBytes / 2 ** 20)).toEqual([4, 32, 64])
    const { store, run } = keyed({ maxStateBytes: 256 << 20 })
    const metrics = firstValueFrom(store('n2').raft.metrics$)
    run(1)
    expect((await metrics).idempotencyKeys).toEqual({ count: 0, bytes: 0, maxBytes: 32 << 20 })
  })

  it.each([{ keepMs: 999 }, { maxBytes: 0 }, { keepMS: 1_000 }, 5])('refuses the limits %j', (idempotencyKeys) => {
    expect(() => keyed({ idempotencyKeys } as never)).toThrow(/idempotencyKeys/)
  })
})
