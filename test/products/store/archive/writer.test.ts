import { describe, expect, it } from '@jest/globals'
import { map, NEVER, of, throwError, timer } from 'rxjs'
import { timeOfEntry } from '../../../../src/products/store/archive/contents.js'
import { type ArchiveObject, type Base, formatName, isBase, isSegment, parseListing } from '../../../../src/products/store/archive/names.js'
import { findRanges } from '../../../../src/products/store/archive/ranges.js'
import { findOldestKept, findWindow } from '../../../../src/products/store/archive/retention.js'
import { maxTailBytes } from '../../../../src/products/store/archive/tail.js'
import { stepWriter } from '../../../../src/products/store/archive/writer.js'
import { initialWriterState, roundDueAt } from '../../../../src/products/store/archive/writerState.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { present } from '../../../../streams/base/rx/present.js'
import { type ArchiveHealth } from '../../../../streams/products/store/archive/health.js'
import { unpackSegment } from '../../../../streams/products/store/archive/objects.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { counter, ids, storeCluster } from '../cluster.js'
import { linkedStores } from './linkedStores.js'

/** Three stores in virtual time, with one sink that answers at once. */
const archived = (keepMs = 86_400_000) => {
  const cluster = storeCluster({ counter }, { snapshots: { everyEntries: 5 }, onTrouble: () => undefined })
  const objects = new Map<string, Uint8Array>()
  const world = { sink: 'works', clock: 'Confirmed', calls: 0 }
  const notices: string[] = []
  const healths = new Map<string, () => ArchiveHealth>()
  const listing = () => [...objects].map(([name, { length }]) => ({ name, bytes: length }))
  const answer = (act: () => unknown) => {
    world.calls++
    if (world.sink === 'hangs') return NEVER
    if (world.sink === 'returns arrays') return []
    return world.sink === 'fails' ? throwError(() => new Error(`request ${world.calls}`)) : of(act())
  }
  const sink = {
    put: (name: string, bytes: Uint8Array) =>
      world.sink === 'is slow'
        ? timer(2_000, cluster.scheduler).pipe(map(() => objects.set(name, bytes)))
        : answer(() => objects.set(name, bytes)),
    get: (name: string) => answer(() => (world.sink === 'reads ArrayBuffers' ? objects.get(name)!.buffer : objects.get(name))),
    list: (prefix: string, after: string) => answer(() => listing().filter(({ name }) => name.startsWith(prefix) && name > after)),
    delete: (name: string) => answer(() => objects.delete(name)),
  } as never
  const connect = linkedStores(cluster)
  const start = (id: string, own = {}) => {
    const { store, links, attachArchive } = connect(id, own)
    internalsOfStore(store).clock.verdict = () => ({ _tag: world.clock }) as never
    const notice = (message: string) => void notices.push(message)
    healths.set(id, attachArchive({ ...links, sink, everyMs: 1_000, keepMs, drainMs: 500, cluster: 'c', history: () => 'h', notice }))
    store.start()
  }
  const restartAll = (own = {}) => {
    for (const id of ids) cluster.crash(id)
    for (const id of ids) start(id, own)
    cluster.run(4_000)
  }
  /** Dispatches a command each half second. */
  const write = (count: number) => {
    for (let i = 0; i < count; i++) {
      cluster.store('n1').dispatch(counter.added(1))
      cluster.run(500)
    }
  }
  for (const id of ids) start(id)
  cluster.run(3_000)
  const bases = () => parseListing(listing()).filter(isBase)
  const segments = () => parseListing(listing()).filter(isSegment)
  const commands = () => segments().reduce((sum, segment) => sum + segment.commands, 0)
  /** Copies an object to a name with other fields. */
  const copy = <Kind extends ArchiveObject>(object: Kind, fields: Partial<Kind>) => {
    const name = formatName({ ...object, ...fields }, object, 'c')
    objects.set(name, objects.get(object.name)!)
    return name
  }
  return {
    ...cluster,
    copy,
    objects,
    world,
    notices,
    restartAll,
    write,
    bases,
    segments,
    commands,
    health: (id = 'n1') => healths.get(id)!(),
  }
}

describe('the archive of a cluster', () => {
  it('has each command once, names the last position, and gets no call while the store is idle', () => {
    const { store, write, run, health, world, bases, commands, notices } = archived()
    let position = ''
    store('n1').patches$.subscribe((change) => (position = change.position))
    write(12)
    run(2_000)
    for (const id of ids) expect(health(id)).toEqual({ history: 'h', position, lagMs: 0, problem: null })
    // Each replica checks the last uploads in one more round, with two listings.
    const calls = world.calls + 2 * ids.length
    run(20_000)
    expect(world.calls).toBe(calls)
    run(10_000)
    expect([bases().length, commands(), world.calls, notices]).toEqual([1, 12, calls, []])
  })

  it('is not written again after a restart', () => {
    const { write, run, restartAll, bases, commands, health } = archived()
    write(8)
    run(2_000)
    restartAll()
    expect([bases().length, commands(), health().problem]).toEqual([1, 8, null])
  })

  it('outlasts an outage during which the log is compacted, and reports it once at each replica', () => {
    const { store, write, run, world, health, bases, commands, notices } = archived()
    const { position } = health()
    world.sink = 'fails'
    write(12)
    expect(store('n1').getState().counter).toBe(12)
    expect(health()).toMatchObject({ position, problem: expect.stringContaining('cannot be written: request') })
    expect(health().lagMs).toBeGreaterThan(5_000)
    world.sink = 'works'
    run(2_000)
    expect([bases().length, health().problem, notices.length]).toEqual([1, null, 6])
    expect(commands()).toBeGreaterThanOrEqual(12)
  })

  it('reports the gap if all replicas restart during an outage', () => {
    const { write, run, world, restartAll, bases, health, notices } = archived()
    world.sink = 'hangs'
    write(12)
    expect(health().problem).toMatch(/slow or does not answer/)
    restartAll()
    expect(health().problem).toMatch(/waits for a base/)
    world.sink = 'works'
    run(62_000)
    expect(notices).toContainEqual(expect.stringContaining('has a gap after entry'))
    expect([bases().length, health().problem]).toEqual([2, null])
  })

  it('has the time of a migration, and a base of its result', () => {
    const { write, run, restartAll, bases, segments, objects, notices } = archived()
    restartAll({ version: 2, migrations: { 2: (state: unknown) => state } })
    write(2)
    run(2_000)
    const entries = segments().flatMap((segment) => unpackSegment(segment, objects.get(segment.name)!).entries)
    const raise = entries.find(({ command }) => Buffer.from(command).includes('"Raise"'))!
    expect(timeOfEntry(raise)).toBeGreaterThan(3_000)
    expect([bases(), notices]).toMatchObject([[{ version: 1 }, { version: 2, index: raise.index }], []])
  })

  it('lists the entries between a migration and its late base as a gap', () => {
    const { write, run, world, restartAll, bases, segments } = archived()
    world.sink = 'fails'
    restartAll({ version: 2, migrations: { 2: (state: unknown) => state } })
    write(2)
    world.sink = 'works'
    run(4_000)
    const migration = bases().at(-1)!
    const late = { ...migration, index: segments().at(-1)!.index }
    expect(findRanges({ history: 'h', bases: [bases()[0]!, late], segments: segments(), incomplete: [] })).toMatchObject([
      { last: { index: migration.index - 1 } },
      { first: { index: late.index } },
    ])
  })

  it('gets a new base if the only one is deleted from an idle store', () => {
    const { run, objects, bases, notices } = archived(24_000)
    objects.clear()
    run(3_000)
    expect(bases()).toHaveLength(1)
    expect(notices[0]).toMatch(/has lost its base/)
  })

  it('gets a new base, and reports the gap, if a segment is deleted', () => {
    const { write, run, objects, bases, segments, notices } = archived(96_000)
    write(8)
    run(2_000)
    objects.delete(segments()[1]!.name)
    run(5_000)
    expect([bases().at(-1)!.index, notices]).toEqual([segments().at(-1)!.index, [expect.stringContaining('has a gap')]])
  })

  it('gets its bases from replicas whose uploads never catch up', () => {
    const { write, world, bases } = archived(8_000)
    const [first] = bases()
    world.sink = 'is slow'
    write(24)
    expect(bases().at(-1)!.index).toBeGreaterThan(first!.index)
  })

  it('names a sink that returns no promise', () => {
    const { write, world, health } = archived()
    world.sink = 'returns arrays'
    write(4)
    expect(health().problem).toMatch(/must return a promise/)
  })

  it('names the fork of a clone that is behind', () => {
    const { write, run, copy, segments, health } = archived(96_000)
    write(8)
    copy(segments()[0]!, { checksum: 1 })
    run(6_000)
    expect(health().problem).toMatch(/a copy of its disks/)
  })

  it('loses nothing to a cluster on older copies of the disks, whose leader names the problem', () => {
    const { write, run, copy, bases, objects, leader, health } = archived(4_000)
    copy(bases()[0]!, { index: 1_000 })
    const before = bases()
    write(12)
    run(6_000)
    expect([bases().filter(({ history }) => history === 'h'), health(leader().id).problem]).toEqual([
      before,
      expect.stringContaining('a copy of its disks'),
    ])
    objects.clear()
    run(3_000)
    expect(health(leader().id).problem).toBeNull()
  })

  it.each([
    ['has skipped a change', { mismatch: { index: 1, type: 'counter/added' } }],
    ['is outvoted', { hashCheck: { replicas: ids.map((id) => ({ id, incarnation: null, standing: 'Outvoted' })) } }],
  ])('gets no base from a replica that %s', (_, flaw) => {
    const { store, run, objects, bases, health } = archived(24_000)
    for (const id of ids) Object.assign(internalsOfStore(store(id)).replica$.value, flaw)
    objects.clear()
    run(3_000)
    expect([bases(), health().problem]).toEqual([[], expect.stringContaining('waits for a base')])
  })

  it('holds up `close` for `drainMs` at most, and `kill` not at all', () => {
    const { followers, write, run, world, notices } = archived()
    world.sink = 'hangs'
    write(1)
    const closing = followers()
    const reasons = () => closing.map(({ stopped$ }) => present(stopped$)?._tag)
    for (const store of closing) store.close()
    run(400)
    closing[0]!.kill()
    expect(reasons()).toEqual(['Closed', undefined])
    run(200)
    expect(reasons()).toEqual(['Closed', 'Closed'])
    expect(notices).toEqual(closing.map(({ id }) => `${id} has closed before the archive had its latest changes.`))
  })
})

describe('retention', () => {
  it('keeps the window and other histories, and leaves one base of an idle store', () => {
    const { write, run, scheduler, objects, bases, segments, restartAll, commands } = archived(4_000)
    const [first] = bases()
    const foreign = [first!.name.replace('h/', 'h2/'), 'h/base/notes.txt']
    for (const name of [...foreign, first!.name.replace('.gz', '0.gz')]) objects.set(name, Uint8Array.of(1))
    write(30)
    expect(bases()[0]!.index).toBeGreaterThan(first!.index)
    expect(bases()[0]!.timeMs).toBeLessThan(scheduler.now() - 4_000)
    expect(segments()[0]!.after).toBeLessThanOrEqual(bases()[0]!.index)
    run(12_000)
    expect([...objects.keys()]).toEqual([...foreign, bases()[0]!.name])
    restartAll()
    expect(commands()).toBe(0)
  })

  it('deletes nothing without a confirmed clock, or while the base that must stay is damaged', () => {
    const { write, run, world, objects, bases, health } = archived(4_000)
    const [first] = bases()
    world.clock = 'Unknown'
    write(4)
    run(12_000)
    const { name } = bases().at(-1)!
    objects.get(name)![20]! ^= 1
    world.clock = 'Confirmed'
    run(2_000)
    expect([bases()[0], health().problem]).toEqual([first, expect.stringContaining(`${name} is damaged`)])
    objects.delete(name)
    run(12_000)
    expect([bases().length, health().problem]).toEqual([1, null])
  })

  it('does not call a base damaged because the sink reads it as another type', () => {
    const { write, world, health } = archived(4_000)
    world.sink = 'reads ArrayBuffers'
    write(24)
    expect(health().problem).toMatch(/must resolve with a Uint8Array/)
  })

  it('goes on after a base from a clock that was years ahead', () => {
    const { write, copy, objects, bases, restartAll } = archived(4_000)
    const [first] = bases()
    const future = copy(first!, { timeMs: 1e12 })
    objects.delete(first!.name)
    restartAll()
    write(24)
    expect(objects.has(future)).toBe(false)
  })

  it.each(['runs', 'restarts'])('keeps the window of a single voter whose clock jumps ahead while it %s', (mode) => {
    const { leader, write, run, scheduler, objects, restartAll, bases } = archived(20_000)
    leader().raft.changeMembership({ demote: ['n2', 'n3'] })
    run(2_000)
    let aheadMs = 0
    Object.assign(scheduler, { wallNow: () => scheduler.now() + aheadMs })
    restartAll()
    run(8_000)
    write(10) // The second base follows these changes.
    const before = [...objects.keys()]
    aheadMs = 1e10
    if (mode === 'restarts') restartAll()
    write(4)
    run(6_000)
    expect([...objects.keys()]).toEqual(expect.arrayContaining(before))
    run(16_000)
    expect(before).not.toContain(bases()[0]!.name)
  })

  it.each([0, 1e10])('prunes for an idle single voter that restarts often, with a clock %d ms ahead', (jumpMs) => {
    const { leader, write, run, scheduler, restartAll, bases } = archived(20_000)
    leader().raft.changeMembership({ demote: ['n2', 'n3'] })
    write(4)
    run(17_000)
    const [first, last] = bases()
    Object.assign(scheduler, { wallNow: () => scheduler.now() + jumpMs })
    for (let i = 0; i < 4; i++) restartAll()
    expect(bases().slice(0, 2)).toEqual([first, last])
    for (let i = 0; i < 3; i++) restartAll()
    expect(bases()).not.toContainEqual(first)
  })

  it.each([
    ['has just started', [70, 75, 80, 85, 90, 95], 1, 85],
    ['had a long pause before the window', [1, 75, 80, 85, 90, 95], 1, 85],
    ['has started with a clock that is ahead', [10, 15, 20, 25, 99], 1, 16],
    ['has been idle for a whole window', [10, 15], 10, 90],
  ])('finds the window of a single voter that %s', (_, times, steadyMs, fromMs) => {
    const bases = times.map((timeMs) => ({ timeMs }) as Base)
    expect(findWindow(bases, 10, { wallMs: 100, at: 0, steadyMs }, true)).toMatchObject({ fromMs })
  })

  it('keeps recent segments before a base from a clock that was behind', () => {
    const { write, run, copy, bases, segments } = archived(8_000)
    run(8_000)
    write(4)
    run(2_000)
    const before = segments()
    copy(bases()[0]!, { index: bases()[1]!.index, timeMs: 1 })
    run(2_000)
    expect(segments()).toEqual(before)
  })

  it.each([
    [[], undefined],
    [[1], 0],
    [[1, 20], 0],
    [[1, 2, 20], 1],
    [[1, 2, 3], 2],
    [[1, 20, 2, 30], 0],
    [[99, 2, 20], 1],
    [[1, 99], 0],
    [[20, 2], undefined],
  ])('with bases at the times %j and a window from 10 to 30, deletes before base %s', (times, index) => {
    expect(
      findOldestKept(
        times.map((timeMs, at) => ({ index: at, timeMs }) as Base),
        { fromMs: 10, toMs: 30 },
      )?.index,
    ).toBe(index)
  })
})

describe('the step', () => {
  const command = new Uint8Array(1 << 20)
  const applied = (count: number, logFormat: number) => {
    let [state] = stepWriter(initialWriterState({ everyMs: 10, keepMs: 10_000 }), { _tag: 'RoleChanged', role: 'Leader' }, 0)
    for (let index = 1; index <= count; index++) {
      const last = { index, term: 1, command }
      const replica = { ...emptyReplica({ initial: {} }), appliedIndex: index, version: 1, logFormat }
      const entry = { ...last, previous: { ...last, index: index - 1 }, version: 1, commands: 1, appliedAt: 0 }
      const entries = index === 1 || logFormat < 4 ? null : [entry]
      state = stepWriter(state, { _tag: 'Applied', checkpoint: { replica, last, timeMs: 0 }, entries }, 0)[0]
    }
    return stepWriter(state, { _tag: 'BasesListed', bases: [{ index: 1, version: 1, timeMs: 0, bytes: 1 } as Base] }, 0)[0]
  }
  const effectsAt = (state: ReturnType<typeof applied>, wallMs: number) =>
    stepWriter(state, { _tag: 'SegmentsListed', segments: [], wallMs }, 0)[1]

  it('bounds the tail and each segment, and follows an overflow with a warning and a base', () => {
    const state = applied(1_000, 5)
    expect(state.tail.bytes).toBeLessThan(maxTailBytes + command.length)
    expect(effectsAt(state, 0)).toMatchObject([
      { entries: [2, 3, 4, 5].map((index) => ({ index })) },
      { message: expect.stringMatching(/gap after entry 65\. .* 1000/) },
      { _tag: 'WriteBase' },
    ])
  })

  it.each([{ commands: 200_000 }, { segments: 1_000 }, { bytes: 64 << 20 }])('writes a base after %j', (counts) => {
    const state = applied(2, 5)
    expect(effectsAt(state, 0)).toEqual([])
    expect(effectsAt({ ...state, coverage: { ...state.coverage!, ...counts } }, 0)).toMatchObject([{ last: { index: 2 } }])
  })

  it('uploads no segment while a follower waits for the first base, which may begin after it', () => {
    const [state] = stepWriter({ ...applied(3, 5), role: 'Follower', coverage: null }, { _tag: 'BasesListed', bases: [] }, 10)
    const listed = { _tag: 'SegmentsListed', segments: [], wallMs: 0 } as const
    const [waiting, effects] = stepWriter(state, listed, 10)
    expect([effects, roundDueAt(waiting)]).toEqual([[], 20])
    expect(stepWriter(waiting, listed, 20)[1].map(({ _tag }) => _tag)).toEqual(['WriteSegment', 'WriteBase'])
  })

  it('brings no expired state back while the replica is behind all bases', () => {
    const [state, effects] = stepWriter(applied(2, 5), { _tag: 'BasesListed', bases: [{ index: 9, version: 1 } as Base] }, 0)
    expect([...effects, ...effectsAt(state, 0)].map(({ _tag }) => _tag)).toEqual(['ListSegments'])
  })

  it('reports the gap if a second migration comes before the base of the first', () => {
    let state = applied(1, 5)
    for (const version of [2, 3]) {
      const { replica, last: previous } = state.head!
      const last = { index: version, term: 1, command: Uint8Array.of(0) }
      const checkpoint = { replica: { ...replica, appliedIndex: version, version, stateId: `@${version}` }, last, timeMs: 0 }
      state = stepWriter(state, { _tag: 'Applied', checkpoint, entries: [{ ...last, previous, version, commands: 1, appliedAt: 0 }] }, 0)[0]
    }
    expect(effectsAt(state, 0)).toMatchObject([{ message: expect.stringContaining('migration to version 2') }, { _tag: 'WriteBase' }])
  })
})
