import { describe, expect, it } from '@jest/globals'
import { from, of } from 'rxjs'
import { noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { logIndex, term } from '../../../src/raft/ids.js'
import { noMembers } from '../../../src/raft/state/configuration.js'
import { type OrderedMap, type Storage, storageOver, VirtualScheduler } from '../../../streams/index.js'
import { fillMap, replicaMap } from '../../../streams/storage/map/replicaMap.js'
import { maxPieceBytes } from '../../../streams/storage/map/shortPieces.js'
import { type StorageConformance, storageConformance } from '../../../streams/testing.js'
import { range } from '../../../streams/testing/conformance/storageScenarios.js'
import { bytesOf, done, opened, perform, store } from '../../../streams/testing/conformance/use.js'
import { hardState, persist, snapshotBytes } from '../../../streams/testing/conformance/values.js'
import { pointer, writeHistoryAfter } from '../../../streams/testing/conformance/writeHistory.js'
import { failureOf, firstFailureOf } from '../../testing/conformance/mistakes.js'
import { MemoryMap } from './memoryMap.js'

const cluster = ['n1', 'n2', 'n3']

const promises = (isSlow: boolean, changed = (_database: MemoryMap, rows: OrderedMap) => rows): StorageConformance => {
  const make = () => {
    const scheduler = new VirtualScheduler()
    const database = new MemoryMap(isSlow ? scheduler : undefined)
    return {
      storage: database.storage({ cluster, scheduler, open: () => changed(database, database.open()) }),
      scheduler,
      failNextWrite: () => (database.failure = new Error('the disk is gone')),
      damage: () => void (database.rows.get(database.keys('entry')[0]!)![20]! ^= 1),
    }
  }
  return { make, failing: make, damaged: make, hasIncarnation: true, survivesPowerLoss: false }
}

describe('a map that answers at once', () => {
  storageConformance(it, promises(false))
})
describe('a map whose calls take time', () => {
  storageConformance(it, promises(true))
})

describe('the suite finds a map that', () => {
  const failure = (sentence: string, changed: Parameters<typeof promises>[1]) =>
    failureOf((it) => storageConformance(it, promises(true, changed)), sentence)

  it('keeps its values as text, and names that', async () => {
    const asText = (database: MemoryMap, rows: OrderedMap): OrderedMap => ({
      ...rows,
      commit: (batch) =>
        database.commit({ ...batch, put: batch.put.map(({ key, value }) => ({ key, value: Buffer.from(Buffer.from(value).toString()) })) }),
    })
    expect(await firstFailureOf((it) => storageConformance(it, promises(true, asText)))).toContain('gives back other bytes')
  })

  it('does not check the run', async () => {
    const blind = (database: MemoryMap, rows: OrderedMap): OrderedMap => ({
      ...rows,
      commit: (batch) => rows.commit({ ...batch, expectedRun: database.run }),
    })
    expect(await failure('one server at a time', blind)).toContain('after a second server has opened the storage must be "Locked"')
  })

  it('does not wait for its commit', async () => {
    const hasty = (_: MemoryMap, rows: OrderedMap): OrderedMap => ({
      ...rows,
      commit: (batch) => {
        from(rows.commit(batch) as Promise<boolean>).subscribe({ error: () => undefined })
        return true
      },
    })
    expect(await failure('after a write that failed', hasty)).toContain('a failed write gave no StorageError')
  })
})

/** A map with three entries, which no server has open. */
const written = async () => {
  const database = new MemoryMap()
  const storage = database.storage({ cluster, scheduler: new VirtualScheduler() })
  const { open } = await opened(storage)
  await perform(open, [persist({ hardState: hardState(1), ...range(1, 1, 3) })])
  await done(open.close())
  return { database, storage }
}

describe('opening notices', () => {
  const swap = ({ rows }: MemoryMap, [a = '', b = '']: string[]) => {
    const first = rows.get(a)!
    rows.set(a, rows.get(b)!).set(b, first)
  }
  it.each<[string, (database: MemoryMap) => unknown, string]>([
    ['entries that have changed places', (database) => swap(database, database.keys('entry')), 'entry 1'],
    ['a hole', (database) => database.rows.delete(database.keys('entry')[1]!), 'entry 2'],
    ['a missing end', (database) => database.rows.delete(database.keys('entry')[2]!), 'entry 3, which is missing'],
    ['a missing state', ({ rows }) => rows.delete('state'), 'its state'],
    ['a missing run', ({ rows }) => rows.delete('run'), 'its run'],
  ])('%s', async (_, damage, what) => {
    const { database, storage } = await written()
    damage(database)
    await expect(opened(storage)).rejects.toMatchObject({ _tag: 'Corrupt', message: expect.stringContaining(`damaged: ${what}.`) })
    expect(database.connections).toBe(0)
  })
})

describe('the earlier writer', () => {
  it('stops within a second, also if it writes nothing', async () => {
    const scheduler = new VirtualScheduler()
    const database = new MemoryMap()
    const first = await opened(database.storage({ cluster, scheduler }))
    await opened(database.storage({ cluster, scheduler }))
    scheduler.runUntil(1_000)
    await expect(done(first.failure$)).rejects.toMatchObject({ _tag: 'Locked' })
    expect(database.connections).toBe(1)
  })

  it('writes nothing into a database that was dropped and has a new server', async () => {
    const { database, storage } = await written()
    database.drop()
    const first = await opened(storage)
    database.drop()
    await opened(storage)
    await expect(done(first.open.write([persist({ hardState: hardState(2) })]))).rejects.toMatchObject({ _tag: 'Locked' })
  })

  it('takes no piece of a snapshot that the later one has removed for damage', async () => {
    const storage = new MemoryMap().storage({ cluster, scheduler: new VirtualScheduler() })
    const { open } = await opened(storage)
    for (const { batch } of writeHistoryAfter(open.recovered).slice(0, 4)) await perform(open, batch)
    await opened(storage)
    await expect(bytesOf(open, 1, 10)).rejects.toMatchObject({ _tag: 'Locked' })
  })
})

it('keys have only small letters and digits, which the usual collations order alike', async () => {
  const keys = new Set<string>()
  const database = new MemoryMap()
  const commit: OrderedMap['commit'] = (batch) => {
    for (const key of [...batch.remove.flatMap(({ from, to }) => [from, to]), ...batch.put.map(({ key }) => key)]) keys.add(key)
    return database.commit(batch)
  }
  const { open } = await opened(
    database.storage({ cluster, scheduler: new VirtualScheduler(), open: () => ({ ...database.open(), commit }) }),
  )
  for (const { batch } of writeHistoryAfter(open.recovered)) await perform(open, batch)
  expect([...keys].filter((key) => !/^[a-z0-9]{1,64}$/.test(key))).toEqual([])
  expect([...keys].sort(new Intl.Collator('en', { ignorePunctuation: true }).compare)).toEqual([...keys].sort())
})

it('a long snapshot is kept in short rows', async () => {
  const database = new MemoryMap()
  const storage = database.storage({ cluster, scheduler: new VirtualScheduler() })
  const { open } = await opened(storage)
  const size = 2 * maxPieceBytes + 5
  const snapshot = pointer(1, size, { ...open.recovered.log.base, index: logIndex(1), term: term(1) }, false)!
  await store(open, snapshot)
  await done(open.write([persist({ snapshot, hardState: hardState(1), firstIndex: 2 })]))
  expect(database.keys('piece').map((key) => database.rows.get(key)!.length - 12)).toEqual([maxPieceBytes, maxPieceBytes, 5])
  expect(Buffer.compare(await bytesOf((await opened(storage)).open, 1, size), snapshotBytes(1, size))).toBe(0)
})

describe('a mistake of the map gets a sentence', () => {
  it.each<[Partial<Record<keyof OrderedMap, unknown>>, string]>([
    [{ commit: () => undefined }, '`commit` must return true or false, not undefined'],
    [{ read: () => [{ key: 'run', value: 'text' }] }, '`read` must return an array of { key: string, value: Uint8Array }'],
    [{ read: () => Promise.reject(new Error('no table')) }, 'The database db cannot be read (no table)'],
    [{ close: undefined }, 'must be an object with read and commit and close'],
  ])('%#', async (wrong, sentence) => {
    const database = new MemoryMap()
    const storage = database.storage({
      cluster,
      scheduler: new VirtualScheduler(),
      open: () => ({ ...database.open(), ...wrong }) as OrderedMap,
    })
    await expect(opened(storage)).rejects.toMatchObject({ message: expect.stringContaining(sentence) })
  })

  it.each([
    ['SqlError', 'Unreadable'],
    ['Corrupt', 'Corrupt'],
  ])('an error with the tag %s is %s', async (thrown, _tag) => {
    const fail = () => Promise.reject(Object.assign(new Error('no table'), { _tag: thrown }))
    const database = new MemoryMap()
    for (const open of [fail, () => ({ ...database.open(), read: fail })])
      await expect(opened(database.storage({ cluster, open }))).rejects.toMatchObject({ _tag })
  })

  it('a new map without `cluster`', async () => {
    await expect(opened(new MemoryMap().storage())).rejects.toMatchObject({ _tag: 'NotBootstrapped' })
  })

  it('wrong options', () => {
    expect(() => storageOver({ name: '', open: () => new MemoryMap().open() })).toThrow('name: must be a string that is not empty')
    expect(() => new MemoryMap().storage({ cluster: ['N1'] })).toThrow('cluster: names must match')
  })
})

it('a map that opens after its server has left is closed', async () => {
  const database = new MemoryMap()
  const opening = Promise.resolve().then(() => database.open())
  from(database.storage({ cluster, open: () => opening }).open())
    .subscribe()
    .unsubscribe()
  await opening
  await Promise.resolve()
  expect(database.connections).toBe(0)
})

describe('the map of a replica', () => {
  const names = { id: 'n1', cluster: 'shop' }
  const databaseOf = (database: MemoryMap) => database.storage({ cluster, scheduler: new VirtualScheduler() }).database
  const refusalOf = (storage: Storage) => opened(storage).catch((error: unknown) => error)

  it('begins without members, and keeps its founding', async () => {
    const database = new MemoryMap()
    const { storage, record } = replicaMap(databaseOf(database), names)
    expect((await opened(storage)).open.recovered.log.configuration).toEqual(noMembers)
    expect(await done(record.read())).toEqual(noCluster)
    const founded = { founding: { clusterId: 'shop-1', founders: [] }, expelled: [] }
    await done(record.write(founded))
    await opened(storage)
    expect(await done(record.read())).toEqual(founded)
  })

  it.each([{ id: 'n2' }, { cluster: 'other' }])('refuses %j, and its own replica goes on', async (other) => {
    const database = new MemoryMap()
    const { open } = await opened(replicaMap(databaseOf(database), names).storage)
    expect(await refusalOf(replicaMap(databaseOf(database), { ...names, ...other }).storage)).toMatchObject({ _tag: 'WrongIdentity' })
    await done(open.write([persist({ hardState: hardState(1) })]))
  })

  it('is never that of a server of createRaft', async () => {
    const { database } = await written()
    expect(await refusalOf(replicaMap(databaseOf(database), names).storage)).toMatchObject({
      message: expect.stringContaining('`createRaft`'),
    })
  })

  it('does not open after a restore that has failed', async () => {
    const database = new MemoryMap()
    const failing = () => {
      database.failure = new Error('the disk is gone')
      return of(noCluster)
    }
    await expect(done(fillMap(databaseOf(database), names, noMembers, failing))).rejects.toMatchObject({ _tag: 'StorageFailed' })
    expect(await refusalOf(replicaMap(databaseOf(database), names).storage)).toMatchObject({ _tag: 'NotBootstrapped' })
    expect(await refusalOf(database.storage())).toMatchObject({ _tag: 'NotBootstrapped' })
  })
})
