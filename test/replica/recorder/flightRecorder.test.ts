import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync, WriteStream } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { logIndex } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { createRaft, leaderAmong } from '../../../streams/index.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../../streams/loop/run.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { flightRecorder, type FlightRecorderOptions } from '../../../streams/replica/recorder/flightRecorder.js'
import { filesIn } from '../../../streams/replica/recorder/ring.js'
import { headIn, repeat } from '../../../streams/replica/recorder/recorded.js'
import { StepReader } from '../../../streams/replica/recorder/stepReader.js'
import { StepWriter } from '../../../streams/replica/recorder/stepWriter.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { filter, firstValueFrom, interval, map, take } from 'rxjs'
import { eventLoopTimes, stall$ } from '../../../streams/replica/recorder/eventLoop.js'
import { seeded } from '../../../streams/testing/random.js'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rxraft-steps-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

const cluster = ['n1', 'n2', 'n3']
const secret = 'the password of Ada'

/** Three servers in virtual time, of which n1 is recorded while clients propose. */
const run = async (forMs: number, options: Partial<FlightRecorderOptions> = {}, scheduler = new VirtualScheduler()) => {
  const random = seeded(1)
  const ends = jest.spyOn(WriteStream.prototype, 'end')
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 2 } })
  const servers = cluster.map((id) =>
    createRaft({ id, network: network.join(id), storage: memoryStorage(cluster), scheduler, random, step: checkedStep }),
  )
  const warnings: string[] = []
  const recording = flightRecorder(servers[0]!, { directory, build: '1.2.3', scheduler, ...options }).subscribe((why) => warnings.push(why))
  for (const server of servers) server.start()
  for (let at = 0; at < forMs; at += 10) {
    for (const server of servers) server.propose(new TextEncoder().encode(secret)).subscribe()
    scheduler.runUntil(at)
    if (at % 1_000 === 0) await new Promise((resolve) => setImmediate(resolve)) // for the files
  }
  const { state$ } = servers[0]!
  let last: Server | undefined
  state$.subscribe((state) => (last = state)).unsubscribe()
  recording.unsubscribe()
  for (const file of ends.mock.contexts) if (file instanceof WriteStream) await finished(file)
  ends.mockRestore()
  return { last: last!, warnings }
}

const partIn = (file: Buffer, step?: Parameters<typeof repeat>[2]) => {
  const steps: Inspection[] = []
  const why = repeat(file, (one) => steps.push(one), step)
  return { ...headIn(file), steps, why }
}
const parts = () => filesIn(directory).map(({ path }) => partIn(readFileSync(path)))
const firstFile = (): string => filesIn(directory)[0]!.path

describe('a flight recorder', () => {
  it('keeps every step, so that a replay comes to the same state', async () => {
    const { last, warnings } = await run(5_000)
    const [part] = parts()
    expect(warnings).toEqual([])
    expect(part).toMatchObject({ id: 'n1', build: '1.2.3', why: null })
    const { after } = part!.steps.at(-1)!
    expect([after.currentTerm, after.role._tag, after.commitIndex, after.log.lastIndex]).toEqual([
      last.currentTerm,
      last.role._tag,
      last.commitIndex,
      last.log.lastIndex,
    ])
    expect(after.commitIndex).toBeGreaterThan(100)
  })

  it('keeps no data of users', async () => {
    await run(2_000)
    for (const name of readdirSync(directory)) expect(readFileSync(join(directory, name), 'latin1')).not.toContain('Ada')
  })

  it('does not read the bytes of a snapshot', () => {
    const toJSON = jest.fn()
    const data = Object.assign(Buffer.alloc(1 << 20), { toJSON })
    const writer = new StepWriter()
    writer.write({ at: 0, event: { _tag: 'SnapshotTaken', index: logIndex(1), data } })
    expect(toJSON).not.toHaveBeenCalled()
    expect([...new StepReader().read(writer.take())]).toMatchObject([{ event: { data: { length: 1 << 20 } } }])
  })

  it('never takes more space than it may, and each file can be repeated by itself', async () => {
    await run(120_000, { maxBytes: 1 << 20 }) // That writes about twice as much.
    const files = filesIn(directory)
    expect(files.length).toBeGreaterThan(4)
    expect(files[0]!.number).toBeGreaterThan(1)
    expect(files.reduce((sum, { path }) => sum + statSync(path).size, 0)).toBeLessThanOrEqual(1 << 20)
    for (const { why, steps } of parts()) expect([why, steps.length > 100]).toEqual([null, true])
  })

  it('gives each file the wall clock of its first step, although the steps are encoded later', async () => {
    const scheduler = Object.assign(new VirtualScheduler(), { wallNow: (): number => 1.8e12 + scheduler.now() })
    await run(20_000, { maxBytes: 1 << 20 }, scheduler)
    expect(parts().length).toBeGreaterThan(2)
    for (const { wallMs, steps } of parts()) expect(wallMs).toBe(1.8e12 + steps[0]!.at)
  })

  it('goes on without a disk, and says so once', async () => {
    const file = join(directory, 'file')
    writeFileSync(file, '')
    const { warnings, last } = await run(3_000, { directory: join(file, 'steps') })
    expect(warnings).toEqual([
      expect.stringMatching(/^The last steps of this server are not recorded for a minute \(.*\)\. It serves on\.$/),
    ])
    expect(last.commitIndex).toBeGreaterThan(50)
  })

  it('a torn end, and bytes that changed, end a file before them', async () => {
    await run(3_000)
    const whole = readFileSync(firstFile())
    const steps = partIn(whole).steps.length
    expect(partIn(whole.subarray(0, -3)).steps.length).toBeLessThan(steps)
    const changed = Buffer.from(whole)
    changed[whole.length - 20]! ^= 1
    expect(partIn(changed)).toMatchObject({ why: null })
    expect(partIn(changed).steps.length).toBeLessThan(steps)
    expect(headIn(whole.subarray(0, 100))).toBeNull()
  })

  it('a build with other rules says that it cannot repeat the steps, and which one can', async () => {
    await run(3_000)
    const other: typeof checkedStep = (server, event, at) =>
      event._tag === 'Persisted' ? { server, effects: [] } : checkedStep(server, event, at)
    expect(partIn(readFileSync(firstFile()), other).why).toMatch(/n1 came to another state by \d+ ms of its clock: it ran rxraft 1\.2\.3\./)
  })
})

it('records a blocked event loop, and goes on with the steps', async () => {
  const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  const recording = flightRecorder(server, { directory }).subscribe()
  const stalled = firstValueFrom(stall$.pipe(filter(({ forMs }) => forMs >= 250)))
  server.start()
  await firstValueFrom(leaderAmong([server]))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350)
  const stall = await stalled
  await server.propose(Uint8Array.of(1)).result()
  server.kill()
  recording.unsubscribe()
  const files = () => readdirSync(directory).map((name) => readFileSync(join(directory, name)))
  await firstValueFrom(interval(20).pipe(filter(() => files().some((file) => headIn(file)?.stalls?.some(({ at }) => at === stall.at)))))
  expect(files().filter((file) => repeat(file, () => undefined) !== null)).toEqual([])
  expect(eventLoopTimes.delay.durations.sumMs).toBeGreaterThanOrEqual(250)
}, 30_000)

describe('the recorder of a server with default settings', () => {
  it('makes immer freeze no state', async () => {
    const scheduler = new VirtualScheduler()
    const server = createRaft({ id: 'n1', network: memoryNetwork({ scheduler }).join('n1'), storage: memoryStorage(['n1']), scheduler })
    const recording = flightRecorder(server, { directory, scheduler }).subscribe()
    const freeze = jest.spyOn(Object, 'freeze')
    server.start()
    scheduler.runUntil(1_000)
    const states = freeze.mock.calls.filter(([value]) => Object.hasOwn(value as object, 'commitIndex'))
    freeze.mockRestore()
    recording.unsubscribe()
    await firstValueFrom(interval(1).pipe(filter(() => filesIn(directory).some(({ bytes }) => bytes > 0))))
    expect(states).toHaveLength(0)
  })
})

it('records the first failure of code at once, and those of the next ten seconds in one file', async () => {
  const scheduler = new VirtualScheduler()
  await run(
    12_000,
    {
      failure$: interval(1_000, scheduler).pipe(
        take(4),
        map((count) => `${count}`),
      ),
    },
    scheduler,
  )
  expect(filesIn(directory).map(({ path }) => headIn(readFileSync(path))?.failures?.map(({ text }) => text))).toEqual([
    [],
    ['0'],
    ['1', '2', '3'],
  ])
})
