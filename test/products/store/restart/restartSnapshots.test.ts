import { describe, expect, it } from '@jest/globals'
import { crc32 } from 'node:zlib'
import { firstValueFrom } from 'rxjs'
import { digestOf } from '../../../../src/values/digest.js'
import { memorySink } from '../../../../streams/products/store/archive/memorySink.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { seeded } from '../../../../streams/testing/random.js'
import { table } from '../../../../streams/store.js'
import { erasureAfterRestart, restartInOutage } from '../../../harnesses/mutations/scenarios/restarts.js'
import { withoutElection } from '../../../replica/withoutElection.js'
import { Machine, type Note, notesWith, restartFile } from './virtualReplica.js'
import { commandsOf, snapshotsOf } from '../../../given.js'

/** A machine whose replica has closed with twenty rows. Raft's snapshot has the first of them, unless `isYoung`. */
const closedMachine = async (isYoung = false, shared = {}) => {
  const machine = new Machine()
  for (const options of [isYoung ? {} : { snapshots: { everyEntries: 8 } }, {}]) {
    const replica = await machine.open({ ...shared, ...options })
    await replica.write()
    await machine.run(100) // A hash check ends in this time.
    await replica.close()
  }
  return machine
}

const large = 'x'.repeat(300_000)

describe('a restart snapshot', () => {
  it.each([true, false])('spares the replay after close(), and readers keep the log (young: %p)', async (isYoung) => {
    const machine = await closedMachine(isYoung)
    const { store, read, replayed, write } = await machine.open()
    expect((await read()).by('owner', '李').size).toBe(10)
    expect(replayed).toEqual([])
    const sizes: number[] = []
    store.changes().subscribe(({ _tag, state }) => _tag === 'Command' && sizes.push(state.notes.size))
    await write(1)
    await machine.run(1_000)
    expect(sizes.slice(-11)).toEqual([11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21])
    expect(machine.warnings).toEqual([])
  })

  it('is taken while the replica runs, once the replay is long', async () => {
    const machine = new Machine()
    const first = await machine.open()
    await first.write()
    await machine.run(5_000)
    expect(machine.restartFiles()).toEqual([])
    await first.write(8, large)
    await machine.run(5_000)
    await first.write(2)
    first.store.kill()
    const { read, replayed, baseIndex } = await machine.open()
    expect([(await read()).size, replayed.length, baseIndex()]).toEqual([20, 2, 0])
  })

  it.each([{ snapshots: { everyEntries: 1_000 } }, { drainMs: 0 }, { drainMs: 3 }])('is not left by close() with %j', async (options) => {
    const machine = new Machine()
    const { write, close } = await machine.open(options)
    await write()
    expect([await close(), machine.restartFiles()]).toEqual([{ _tag: 'Closed' }, []])
  })

  it('gives apply$ all bytes of the snapshot of Raft', async () => {
    const machine = await closedMachine()
    const texts: string[] = []
    const { read } = await machine.open({}, ({ raft }) =>
      snapshotsOf(raft).subscribe(({ data }) => texts.push(Buffer.from(data).toString())),
    )
    await read()
    expect(texts).toEqual([expect.stringMatching(/^\{"format":2,.*Zoë.*\n\n$/s)])
  })

  it('lets Raft compact the log without a further command, and is then removed', async () => {
    const machine = await closedMachine(true)
    const { baseIndex } = await machine.open({ snapshots: { everyEntries: 5 }, hashCheckMs: null })
    await machine.run(2_000)
    expect(baseIndex()).toBeGreaterThan(20)
    expect(machine.restartFiles()).toEqual([])
  })

  it('keeps no erased value', async () => expect(await erasureAfterRestart.run(0)).toEqual([]))

  it('does not widen a gap of the archive beyond the snapshot of Raft', async () => {
    const machine = new Machine()
    const sink = memorySink()
    const options = { forgetAfterMs: 21 * 20_000, archive: { sink, everyMs: 1_000 } }
    const first = await machine.open(options)
    await machine.run(5_000)
    sink.put = () => Promise.reject(new Error('down'))
    await first.write()
    await machine.runUntil(() => first.baseIndex() > 0)
    await first.write()
    await first.close()
    const { read, replayed } = await machine.open(options)
    await read()
    expect(replayed).toHaveLength(10)
  })

  it('leaves the entries after a sweep in the log, also if the replica restarts during its grace', async () => {
    const machine = new Machine()
    const options = { forgetAfterMs: 21 * 20_000 }
    const first = await machine.open(options)
    const sweep = () => internalsOfStore(first.store).replica$.value.sweeps.last
    while (sweep().graceMs === 0) await first.write(1).then(() => machine.run(500))
    await first.write()
    await first.close()
    const { baseIndex } = await machine.open(options)
    await machine.run(65_000)
    expect(baseIndex()).toBe(sweep().index)
  })

  it('does not hold up close() if its file hangs', async () => {
    const machine = new Machine()
    const { write, close } = await machine.open()
    await write()
    machine.hangsAt = restartFile
    const begunAt = machine.scheduler.now()
    expect(await close()).toEqual({ _tag: 'Closed' })
    expect(machine.scheduler.now() - begunAt).toBeLessThan(6_000)
  })

  it('gives way to the log on a full disk', async () => {
    const machine = await closedMachine()
    const { read, write } = await machine.open()
    await read()
    machine.fateOf = () => (machine.restartFiles().length > 0 ? 'full' : 'done')
    await write(1, large)
    expect(machine.restartFiles()).toEqual([])
  })

  it('of another directory is ignored', async () => {
    const machine = await closedMachine()
    const other = await closedMachine()
    const bytes = other.bytesOf(restartFile)
    machine.directory.open(restartFile, 'w').write(bytes, 0)
    const { read, replayed } = await machine.open()
    await read()
    expect(replayed.length).toBeGreaterThanOrEqual(10)
  })

  it.each([0, 0.01, 0.5, 0.999, 1])('with a flipped bit at %p of its length costs a warning and a replay', async (part) => {
    const machine = await closedMachine(part === 0.5)
    machine.directory = machine.directory.withFlippedBit(restartFile, 8 * Math.floor(part * (machine.bytesOf(restartFile).length - 1)))
    const { read } = await machine.open()
    expect((await read()).by('owner', 'Zoë').size).toBe(10)
    await machine.run(1_000)
    expect([machine.warnings, machine.restartFiles()]).toEqual([[expect.stringContaining('this start replays the log')], []])
  })

  it('loses nothing if the power fails at any call of a start and a close()', async () => {
    const origin = await closedMachine()
    const killed = await origin.open()
    await killed.write()
    killed.store.kill()
    const random = seeded(1)
    let hasClosed = false
    let lastCall = 0
    for (; !hasClosed; lastCall++) {
      const machine = new Machine(origin.directory.copy())
      let calls = 0
      const powerLost = new Promise<boolean>((resolve) => {
        machine.fateOf = () => {
          if (calls++ < lastCall) return 'done'
          machine.halt()
          resolve(false)
          return null
        }
      })
      const closed = machine.open().then(({ read, close }) => read().then(close))
      hasClosed = await Promise.race([powerLost, closed.then(() => true)])
      machine.directory.losePower(() => random() < 0.5, random)
      const next = new Machine(machine.directory.copy())
      const { read, replayed } = await next.open()
      expect([(await read()).range('owner', {}).size, next.warnings, next.restartFiles()]).toEqual([30, [], [restartFile]])
      expect([0, 10]).toContain(replayed.length)
    }
    expect(lastCall).toBeGreaterThan(30)
  }, 60_000)

  it('leaves no gap in the archive when deployments fall into an outage of the bucket', async () => {
    expect(await restartInOutage.run(0)).toEqual([])
  })
})

/** Changes the restart snapshot, under a valid checksum. */
const editedMachine = async (edit: (text: string) => string, options = {}) => {
  const machine = await closedMachine(false, options)
  const bytes = Buffer.from(`${edit(machine.bytesOf(restartFile).subarray(0, -4).toString())}....`)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, -4)), bytes.length - 4)
  machine.directory.open(restartFile, 'w').write(bytes, 0)
  return machine
}

/** A machine whose restart snapshot says that the last hash check has outvoted it. */
const outvotedMachine = (edit: (text: string) => string) =>
  editedMachine(
    (text) => {
      const outvoted = text.replace(/"hash":\d+,"standing":"Sound"/, '"hash":7,"standing":"Outvoted"')
      expect(outvoted).not.toBe(text)
      return edit(outvoted)
    },
    { hashCheckMs: 10 },
  )

/** The comparison of a larger state with its stored hashes begins later: for this size, after two seconds. */
const enlarged = (snapshot: string) => snapshot.replace(/"bytes":\d+,"writer"/, '"bytes":60000000,"writer"')

it('an outvoted replica is not ready until its alarm ends', async () => {
  const machine = await outvotedMachine(enlarged)
  const { store } = await machine.open()
  const outvoted: unknown[] = []
  store.hashAlarm$.subscribe((alarm) => outvoted.push(alarm?.outvoted))
  await machine.run(1_800)
  expect([outvoted.at(-1), store.health()]).toMatchObject([
    ['n1'],
    { isLive: true, isReady: false, reason: expect.stringContaining('the majority has another state') },
  ])
  await machine.run(5_000) // Its rows are right, so its next report ends the alarm.
  expect([outvoted.at(-1), store.health()]).toMatchObject([undefined, { isReady: true, reason: null }])
})

it('an outvoted replica that hears no leader says that first', async () => {
  const machine = await outvotedMachine(enlarged)
  const { store } = await machine.open({ step: withoutElection })
  await machine.runUntil(() => internalsOfStore(store).isStopped$.value)
  expect(store.health()).toMatchObject({ isReady: false, leader: null, reason: expect.stringContaining('no leader') })
})

it('a replica says that it is closing until its last upload has ended', async () => {
  const machine = new Machine()
  const sink = memorySink()
  const { store, write } = await machine.open({ archive: { sink, everyMs: 1_000 } })
  await machine.run(5_000)
  sink.put = () => new Promise(() => undefined)
  await write(1)
  const closed = firstValueFrom(store.close())
  await machine.settle(firstValueFrom(store.raft.stopped$))
  expect(store.health()).toMatchObject({ isReady: false, reason: 'n1 is closing.' })
  await machine.settle(closed)
  expect(store.health()).toMatchObject({ isReady: false, reason: 'n1 has stopped.' })
})

describe('the stored hash of a table', () => {
  const withWrongHash = (text: string) => text.replace(/("writer":"n1","hash"):\d+/, '$1:7')
  const hashOf = async ({ read }: Awaited<ReturnType<Machine['open']>>) => digestOf({ notes: await read() })

  it.each([
    ['with its indexes', withWrongHash],
    ['without indexes', (text: string) => withWrongHash(text).replace(/\nindexes\n[^]*/, '\n')],
  ])('that is wrong stops its own server once, and is then computed anew: %s', async (_, edit) => {
    const right = await hashOf(await (await closedMachine()).open())
    const machine = await editedMachine(edit)
    await expect(machine.open()).rejects.toMatchObject({ message: expect.stringContaining('rows of notes') })
    const again = await machine.open()
    await machine.run(5_000)
    expect(await hashOf(again)).toEqual(right)
  })

  it.each([
    ['another text', '"text":"é', '"text":"è'],
    ['another value in an index', '"owner":"Zoë"', '"owner":"Ann"'],
    ['no JSON', '"text":"é', '"text"?"é'],
  ])('finds a row with %s, and the next start heals it by a replay', async (_, right, wrong) => {
    const machine = await editedMachine((text) => text.replace(right, wrong))
    await expect(machine.open()).rejects.toMatchObject({ message: expect.stringContaining('rows of notes') })
    const { read } = await machine.open()
    expect([...(await read())]).toEqual([...(await (await (await closedMachine()).open()).read())])
  })

  it.each([
    ['right', 'é', true],
    ['wrong', 'è', false],
  ])('enters a hash check only after its comparison with the rows, which are %s', async (_, text, isReported) => {
    const machine = await editedMachine((snapshot) => enlarged(snapshot).replace('"text":"é', `"text":"${text}`))
    let log = ''
    const { write } = await machine.open({ hashCheckMs: 100 }, ({ raft }) =>
      commandsOf(raft).subscribe(({ command }) => (log += Buffer.from(command).toString())),
    )
    await write(1)
    await machine.run(500)
    expect([log.includes('CheckHashes'), log.includes('ReportHash')]).toEqual([true, false])
    await machine.run(3_000)
    expect(log.includes('ReportHash')).toBe(isReported)
  })

  it.each<[string, (machine: Machine) => unknown]>([
    ['is full', (machine) => (machine.fateOf = () => 'full')],
    ['hangs', (machine) => (machine.hangsAt = 'wrong-indexes')],
  ])('that is wrong stops its server with that reason, even if the disk %s', async (_, damageDisk) => {
    const machine = await editedMachine((text) => withWrongHash(enlarged(text)))
    const { store } = await machine.open()
    await machine.run(1_500)
    damageDisk(machine)
    expect(await machine.settle(firstValueFrom(store.stopped$))).toMatchObject({ message: expect.stringContaining('rows of notes') })
    expect(machine.warnings).toContainEqual(expect.stringMatching(/cannot write .*wrong-indexes, so its next start may stop/))
  })

  it('is compared too while an outvoted replica serves no state', async () => {
    const machine = await outvotedMachine((text) => text.replace('"text":"é', '"text":"è'))
    await expect(machine.open()).rejects.toMatchObject({ message: expect.stringContaining('rows of notes') })
  })

  it('is ignored if it comes from another server', async () => {
    const machine = await editedMachine((text) => withWrongHash(text).replaceAll('"writer":"n1"', '"writer":"n2"'))
    expect(await hashOf(await machine.open())).toEqual(await hashOf(await (await closedMachine()).open()))
  })
})

describe('a stored index', () => {
  /** Gives the first row another owner in the index. */
  const withWrongIndex = (edit = (text: string) => text) => editedMachine((text) => edit(text.replace('tZoë\tn0\t', 'tAnn\tn0\t')))

  it('that is wrong stops its own server once, and is then built anew', async () => {
    const machine = await withWrongIndex()
    await expect(machine.open()).rejects.toMatchObject({ message: expect.stringContaining('owner of notes') })
    const again = await machine.open()
    await machine.run(5_000)
    expect((await again.read()).by('owner', 'Zoë').size).toBe(10)
  })

  it.each([
    ['another server', '"writer":"n1"', '"writer":"n2"', 1],
    ['another encoding', '"encoding":1', '"encoding":2', 0],
  ])('that is wrong and comes from %s is never used', async (_, own, other, warnings) => {
    const machine = await withWrongIndex((text) => text.replaceAll(own, other))
    const { read } = await machine.open()
    expect([(await read()).by('owner', 'Zoë').size, machine.warnings.length]).toEqual([10, warnings])
  })

  it('is built anew if the code defines it differently', async () => {
    const machine = await closedMachine()
    const { read } = await machine.open({ slices: { notes: notesWith(table<Note>().index('owner', ['text']) as never) } })
    expect([(await read()).by('owner', 'é😀'.repeat(200)).size, machine.warnings]).toEqual([20, []])
  })
})

it('a quiet store saves an index that a deployment has added, and saves it only once', async () => {
  const machine = new Machine()
  const first = await machine.open()
  await first.write(10, 'x'.repeat(50_000))
  await first.close()
  const slices = { notes: notesWith(table<Note>().index('owner').index('author', ['owner'])) }
  const savedAfterOneCommand = async () => {
    const replica = await machine.open({ slices })
    await replica.write(1, 'short')
    await replica.close()
    return machine.bytesOf(restartFile)
  }
  const saved = await savedAfterOneCommand()
  expect(saved.includes('"name":"author"')).toBe(true)
  expect(saved.equals(await savedAfterOneCommand())).toBe(true)
})

it('a close saves a new index before any further entry is applied', async () => {
  const machine = new Machine()
  const first = await machine.open()
  await first.write(10, 'x'.repeat(200_000))
  await first.close()
  const savedIndex = () => (JSON.parse(machine.bytesOf(restartFile).toString().split('\n', 1)[0]!) as { index: number }).index
  const before = savedIndex()
  const slices = { notes: notesWith(table<Note>().index('owner').index('author', ['text'])) }
  const early = await machine.open({ slices, step: withoutElection })
  await machine.run(50)
  await early.close()
  expect([savedIndex(), machine.bytesOf(restartFile).includes('"name":"author"')]).toEqual([before, true])
})

it('a store that has closed before the log counted its new index saves that count at its next close', async () => {
  const machine = new Machine()
  const first = await machine.open({ snapshots: { everyEntries: 8 } })
  await first.write(8, 'x'.repeat(200_000))
  // The next start applies the last commands only after its election. Large ones would make a snapshot due.
  await first.write(3, 'short')
  await first.close()
  const slices = { notes: notesWith(table<Note>().index('owner').index('author', ['text'])) }
  const isCounted = () => machine.bytesOf(restartFile).includes('"indexes":[["owner"],["text"]]')
  const early = await machine.open({ slices, step: withoutElection })
  await machine.run(50)
  await early.close()
  expect([machine.bytesOf(restartFile).includes('"name":"author"'), isCounted()]).toEqual([true, false])
  const later = await machine.open({ slices })
  await machine.run(2_000)
  await later.close()
  expect(isCounted()).toBe(true)
})
