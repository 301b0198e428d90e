import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { lastValueFrom } from 'rxjs'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { simulatedPath } from '../../../streams/storage/simulated/simulatedFiles.js'
import { endAtEveryCall, endings } from './everyCall.js'
import { aHistory, seededRandom, Lives, statesOf } from '../lives.js'
import { ForgetfulDisk } from './powerLoss.js'
import { aScript } from '../scripts.js'
import { command, configuration, hardState, incarnation, opened, persist, plain, pointer, tagOf } from '../support.js'

/** Use more for a release: RUNS=5000. */
const numRuns = Number(process.env['RUNS'] ?? 100)
const [sample] = await fc.sample(
  aScript(8).filter((script) => {
    const writes = script.flat()
    return writes.length > 14 && writes.filter(({ write: { snapshot } }) => snapshot !== null).length > 3
  }),
  { numRuns: 1, seed: 7 },
)

describe('every acknowledged write is there, and at most one more', () => {
  it.each(endings.flatMap((ending) => [false, true].map((dsync) => ({ ending, dsync }))))(
    'if a server $ending, at any one call (O_DSYNC: $dsync)',
    async ({ ending, dsync }) => {
      expect(await endAtEveryCall(sample!, ending, { dsync })).toBeGreaterThan(ending === 'cannot sync, and loses power' ? 15 : 50)
    },
  )

  it('if it loses power while a snapshot replaces segments', async () => {
    const batches = Array.from({ length: 6 }, (_, i) => [
      persist({ hardState: hardState(i + 1), firstIndex: i + 1, entries: [command(i + 1, 'x'.repeat(400))], commitIndex: i + 1 }),
    ])
    const script = [
      ...batches,
      [persist({ snapshot: pointer(1, 600, 5, { term: 5 }), firstIndex: 7, commitIndex: 6 })],
      [persist({ snapshot: pointer(2, 10, 6, { term: 6 }), firstIndex: 7, entries: [command(6, 'y')], commitIndex: 7 })],
      [persist({ firstIndex: 8, entries: [command(6, 'z')], commitIndex: 7 })],
    ]
    let calls = 100 // This is shortly before the first pointer.
    for (let complete = false; !complete; calls++) {
      for (let seed = 0; seed < 2; seed++) {
        const lives = await Lives.of(script, { segmentBytes: 800 })
        await lives.live(lives.disk.stopAfter(calls))
        ;({ complete } = lives)
        lives.disk.losePower(seededRandom(calls * 2 + seed))
        await lives.finish()
      }
    }
    expect(calls).toBeGreaterThan(130)
  })

  it('through any history of kills, losses of power, failed syncs and full disks', async () => {
    await fc.assert(
      fc.property(aHistory, fc.boolean(), async ({ script, segmentBytes, fates }, dsync) => {
        const lives = await Lives.of(script, { segmentBytes, dsync })
        for (const fate of fates) await lives.suffer(fate)
        await lives.finish()
      }),
      { numRuns },
    )
  })

  it('a data directory is made completely or not at all', async () => {
    const whole = plain((await statesOf([]))[0]!)
    const identity = { id: 'n1', clusterId: 'test', configuration, incarnation }
    const outcomes: unknown[] = []
    for (let calls = 1, complete = false; !complete; calls++) {
      for (let seed = 0; seed < 20; seed++) {
        const disk = new ForgetfulDisk()
        const stops = disk.stopAfter(calls)
        complete = (await Promise.race([lastValueFrom(bootstrap(simulatedPath, identity, disk.fileSystem)), stops])) !== 'stopped'
        disk.losePower(seededRandom(seed))
        outcomes.push(
          await opened(diskStorage(simulatedPath, { fileSystem: disk.fileSystem })).then(({ open }) => plain(open.recovered), tagOf),
        )
      }
    }
    expect(outcomes[0]).toBe('NotBootstrapped')
    expect(outcomes[outcomes.length - 1]).toEqual(whole)
    expect(outcomes.filter((outcome) => outcome !== 'NotBootstrapped' && JSON.stringify(outcome) !== JSON.stringify(whole))).toEqual([])
  })
})
