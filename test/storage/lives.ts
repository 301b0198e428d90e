import * as fc from 'fast-check'
import { deepStrictEqual } from 'node:assert'
import { basename } from 'node:path'
import { lastValueFrom, VirtualTimeScheduler } from 'rxjs'
import type { Persist } from '../../src/raft/effect.js'
import type { Recovered } from '../../src/raft/state/server.js'
import { bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { snapshotFile } from '../../streams/storage/disk/layout.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { simulatedPath } from '../../streams/storage/simulated/simulatedFiles.js'
import { ForgetfulDisk } from './disk/powerLoss.js'
import { aScript } from './scripts.js'
import { bytesOf, done, opened, perform, tagOf } from './use.js'
import { configuration, incarnation, plain, snapshotBytes } from './values.js'

/*
 * A log and the runs of its server, on a disk that loses unsynced bytes. It throws an `AssertionError` if an
 * acknowledged record is missing, or if there is more than one extra write. Errors of `open` pass through. It does not
 * use jest.
 */

export type Script = ReadonlyArray<ReadonlyArray<Persist>>

/** Some writes fit into one segment. */
const someWrites = 900

/** The end of a run. */
export interface Fate {
  /** It ends after so many calls, */
  readonly calls: number
  /** by a power loss or a kill. */
  readonly power: boolean
  /** The seed for the bytes that a power loss removes. */
  readonly seed: number
  /** The sync that fails before that, if any. */
  readonly failSync: number | null
  /** When the disk becomes full, and for how many calls, if it does. */
  readonly full: { readonly before: number; readonly calls: number } | null
}

const aFate: fc.Arbitrary<Fate> = fc.record({
  calls: fc.integer({ min: 1, max: 120 }),
  power: fc.boolean(),
  seed: fc.nat(),
  failSync: fc.option(fc.integer({ min: 1, max: 12 })),
  full: fc.option(fc.record({ before: fc.integer({ min: 8, max: 60 }), calls: fc.integer({ min: 1, max: 8 }) })),
})

export interface History {
  readonly script: Script
  /** The size at which a new segment begins. With a small one, a snapshot replaces many segments. */
  readonly segmentBytes: number
  readonly fates: ReadonlyArray<Fate>
}

export const aHistory: fc.Arbitrary<History> = fc.record({
  script: aScript(10),
  segmentBytes: fc.constantFrom(1, someWrites),
  fates: fc.array(aFate, { maxLength: 6 }),
})

/** Repeatable random numbers. */
export const seededRandom = (seed: number): (() => number) => {
  let state = Math.imul(seed + 1, 0x9e37_79b1) // Neighbouring seeds give very different numbers.
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }
}

/** The states after no batch, after one, after two … */
export const statesOf = async (script: Script): Promise<ReadonlyArray<Recovered>> => {
  const memory = memoryStorage(configuration)
  const { open } = await opened(memory)
  const states = [memory.stored()]
  for (const batch of script) {
    await perform(open, batch)
    states.push(memory.stored())
  }
  return states
}

export interface LivesOptions extends Partial<Pick<History, 'segmentBytes'>> {
  /** True if the disk's system has `O_DSYNC`. Default false. */
  readonly dsync?: boolean
}

export class Lives {
  /** The number of batches that are certainly on the disk. */
  known = 0

  private constructor(
    private readonly script: Script,
    /** The state after so many batches. */
    private readonly states: ReadonlyArray<Recovered>,
    private readonly segmentBytes: number,
    readonly disk: ForgetfulDisk,
  ) {}

  /** Makes the directory and writes nothing yet. */
  static async of(script: Script, { segmentBytes = someWrites, dsync = false }: LivesOptions = {}): Promise<Lives> {
    const lives = new Lives(script, await statesOf(script), segmentBytes, new ForgetfulDisk(dsync))
    await lastValueFrom(bootstrap(simulatedPath, { id: 'n1', clusterId: 'test', configuration, incarnation }, lives.disk.fileSystem))
    return lives
  }

  get complete(): boolean {
    return this.known === this.script.length
  }

  /** Opens the log and continues to write after the recovered state, until the disk stops (`stops`) or a sync fails. */
  async live(stops: Promise<'stopped'>): Promise<void> {
    const scheduler = new VirtualTimeScheduler()
    const storage = diskStorage(simulatedPath, {
      fileSystem: this.disk.fileSystem,
      segmentBytes: this.segmentBytes,
      growBytes: 250, // Some writes extend the file, and others use the space that those made.
      scheduler,
    })
    // While the disk is full, a server waits and tries again. It may be full already when it is opened.
    this.disk.onFull = () => setImmediate(() => scheduler.flush())
    const start = await Promise.race([opened(storage).catch(unlessFailed), stops])
    if (start === 'failed' || start === 'stopped') return
    const { recovered } = start.open
    this.known = this.whichState(recovered)
    const { snapshot } = recovered
    if (snapshot !== null) {
      const bytes = await Promise.race([bytesOf(start.open, snapshot.ref, snapshot.size), stops])
      if (bytes === 'stopped') return
      deepStrictEqual(bytes, Buffer.from(snapshotBytes(snapshot.ref, snapshot.size)))
    }
    while (!this.complete) {
      const batch = this.script[this.known]!.map((persist) => notBefore(recovered, persist))
      const written = await Promise.race([perform(start.open, batch).catch(unlessFailed), stops])
      if (written === 'failed' || written === 'stopped') return
      this.known++
      if (this.known % 3 === 0) scheduler.flush() // Wait for the durable marker.
    }
    await Promise.race([done(start.open.close()), stops])
  }

  /** Runs until that end. */
  async suffer({ calls, power, seed, failSync, full }: Fate): Promise<void> {
    const stops = this.disk.stopAfter(calls)
    if (failSync !== null) this.disk.failSync(failSync)
    if (full !== null) this.disk.fill(full.before, full.calls)
    await this.live(stops)
    if (power) this.disk.losePower(seededRandom(seed))
    else this.disk.kill()
  }

  /** Runs to the end of the script. Then everything is there and marked durable, and every snapshot has a reference. */
  async finish(): Promise<void> {
    await this.live(new Promise(() => undefined))
    deepStrictEqual(this.known, this.script.length)
    const { snapshot } = await this.expectAll()
    deepStrictEqual(
      this.disk.list().filter((name) => name.endsWith('.snapshot')),
      snapshot === null ? [] : [basename(snapshotFile('', snapshot.ref))],
    )
  }

  /** Opens it, and finds the end of the script. */
  async expectAll({ fileSystem } = this.disk): Promise<Recovered> {
    const { open } = await opened(diskStorage(simulatedPath, { fileSystem }))
    deepStrictEqual(plain(open.recovered), plain(this.states[this.script.length]!))
    return open.recovered
  }

  /**
   * The number of batches in `recovered`: all `known` ones, and perhaps one more that was in flight. Of that one, only
   * term and vote may be there, because they have a separate file.
   */
  private whichState(recovered: Recovered): number {
    const { states, known } = this
    const is = (state: unknown): boolean => JSON.stringify(state) === JSON.stringify(plain(recovered))
    const legal = [known + 1, known].find((n) => states[n] !== undefined && is(plain(states[n])))
    if (legal !== undefined) return legal
    const { currentTerm, votedFor } = states[known + 1] ?? states[known]!
    deepStrictEqual(plain(recovered), plain({ ...states[known]!, currentTerm, votedFor }))
    return known
  }
}

/** A server that found a later term does not repeat the terms before it. */
const notBefore = ({ currentTerm }: Recovered, persist: Persist): Persist => {
  const { hardState } = persist.write
  return hardState !== null && hardState.currentTerm < currentTerm ? { ...persist, write: { ...persist.write, hardState: null } } : persist
}

const unlessFailed = (error: unknown): 'failed' => {
  if (!['StorageFailed', 'StorageFull'].includes(tagOf(error))) throw error
  return 'failed'
}
