import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as fc from 'fast-check'
import { nodeId } from '../../../src/raft/ids.js'
import { Playing } from '../../../streams/testing/playground/playing.js'
import { scenarioOf } from '../../../streams/testing/playground/scenario.js'
import { type Action, type Deed, deeds, defaultScript, type Script } from '../../../streams/testing/playground/script.js'
import { scriptOf } from '../../../streams/testing/playground/text.js'
import { playFile } from '../../../streams/testing/scenario/check.js'
import type { Happening } from '../../../streams/testing/scenario/happening.js'
import { marbles } from '../../../streams/testing/scenario/marbles.js'

const rightOf = <A>(read: either.Either<Error, A>): A => {
  if (either.isLeft(read)) throw read.left
  return read.right
}
const read = (link: string): Script => rightOf(scriptOf(link))
const savedAs = (script: Script): string => rightOf(scenarioOf(script))

/** When each server began to lead, and what each one applied. */
const leadersAndCommands = (happenings: ReadonlyArray<Happening>) =>
  happenings.flatMap((h) => {
    if (h._tag === 'Applied') return [`${h.at} ms: ${h.id} applies ${h.command}`]
    const leads = h._tag === 'Stepped' && h.step.after.role._tag === 'Leader' && h.step.before.role._tag !== 'Leader'
    return leads ? [`${h.at} ms: ${h.id} leads in term ${h.step.after.currentTerm}`] : []
  })

const expectTheSame = (script: Script, text: string): void => {
  const { played, text: written } = playFile(text)
  expect(played.map(({ difference }) => difference)).toEqual([null])
  expect(written).toBe(text)
  marbles(text)
  const playing = new Playing(script)
  playing.runUntil(script.untilMs)
  expect(leadersAndCommands(played[0]!.happenings)).toEqual(leadersAndCommands(playing.happenings))
}

describe('a run of the playground, saved as a scenario', () => {
  it.each([
    '#seed=1&until=1000',
    '#seed=2&until=2000&rules=paper&servers=3&timeout=60-90&heartbeat=20&delay=3&fsync=0&500.propose.n1.x&500.propose.n2.x&500.propose.n3.x',
    '#seed=3&until=2000&800.crash.n1&900.propose.n3.x&1000.restart.n1&1200.wipe.n4&1500.add.n4&1600.add.n6&1850.lead.n2&1950.propose.n2.y',
    '#seed=1&until=3000&600.propose.n1.a&1000.cut.n1&1000.cut.n2&1700.propose.n4.b&2000.heal.n1&2500.cut.n3.n4&2700.heal.n2',
    '#seed=5&until=2000&0.slow.n1.40&700.slow.n2.60&800.propose.n1.a&800.propose.n1.b&900.slow.n2.2&1000.remove.n5&1900.crash.n1',
  ])('has the same leaders, and the same commands are applied: %s', (link) => {
    const script = read(link)
    expectTheSame(script, savedAs(script))
  })

  it('can be read: what was done, and what came of it', () => {
    const text = savedAs(read('#seed=1&until=700&servers=3&500.propose.n1.x&600.crash.n1'))
    expect(text).toMatchInlineSnapshot(`
     "# What was done by hand

     The playground played this with the seed 1.

         cluster       3 electionTimeoutMs=150…300 heartbeatMs=50 preVote=true checkQuorum=true
         disks         known
         messages      10ms
         n1 fsync      2ms
         n2 fsync      2ms
         n3 fsync      2ms
         n1 runs       ^---- 200ms -------------------------------------------------- 185ms ----- 55ms ----------------------------------- 65ms !---- 96ms
         n1 times out  ----- 200ms -t------------------------------------------------ 185ms ---t- 55ms ----------------------------------- 65ms ----- 96ms
         n2 times out  ----- 200ms -------------------------------------------------- 185ms ----- 55ms ----------------------------------- 65ms ----- 96ms
         n3 times out  ----- 200ms ---------------------------------t---------------- 185ms ----- 55ms ----------------------------------- 65ms ----- 96ms
         n1 client     ----- 200ms -------------------------------------------------- 185ms ----- 55ms x---------------------------------- 65ms ----- 96ms

         time          0.... 200ms 205..210..215..220..225..230..235..240..245..250.. 185ms 440.. 55ms 500..505..510..515..520..525..530.. 65ms 600.. 96ms
         n1 role       f---- 200ms -p-------------------c-----------------------L---- 185ms ----- 55ms ----------------------------------- 65ms x---- 96ms
         n2 role       f---- 200ms -------------------------------------------------- 185ms ----- 55ms ----------------------------------- 65ms ----- 96ms
         n3 role       f---- 200ms ---------------------------------α---------------- 185ms ----- 55ms ----------------------------------- 65ms ----- 96ms
         n1 apply      ----- 200ms -------------------------------------------------- 185ms ----- 55ms ----------------------x------------ 65ms ----- 96ms
         n2 apply      ----- 200ms -------------------------------------------------- 185ms ----- 55ms --------------------------------x-- 65ms ----- 96ms
         n3 apply      ----- 200ms -------------------------------------------------- 185ms ----- 55ms --------------------------------x-- 65ms ----- 96ms
         n1 answer     ----- 200ms -------------------------------------------------- 185ms ----- 55ms ----------------------x------------ 65ms ----- 96ms
         where         α = pf
     "
    `)
  })

  it('does the same whatever was done, if only one thing was done in a millisecond', async () => {
    const details: Partial<Record<Deed, string>> = { slow: '40', propose: 'x' }
    const action = fc
      .record({
        atMs: fc.integer({ min: 1, max: 1_200 }),
        deed: fc.constantFrom(...(Object.keys(deeds) as Deed[])),
        server: fc.integer({ min: 1, max: 7 }),
      })
      .map(({ atMs, deed, server }): Action => ({ atMs, deed, server: nodeId(`n${server}`), detail: details[deed] ?? '' }))
    const actions = fc
      .uniqueArray(action, { maxLength: 8, selector: ({ atMs }) => atMs })
      .map((actions) => actions.sort((a, b) => a.atMs - b.atMs))
    await fc.assert(
      fc.property(fc.nat(), actions, (seed, actions) => {
        const script = { ...defaultScript, seed, untilMs: 1_300, actions }
        expectTheSame(script, savedAs(script))
      }),
      { numRuns: 20 },
    )
  })

  it('is refused if a millisecond has no room for what was done', () => {
    expect(scenarioOf(read('#until=1000&500.crash.n1&500.restart.n1'))).toMatchObject({
      left: { name: 'InvalidOption', message: 'scenario: has room for one sign in a millisecond, and more was done: n1 runs at 500 ms' },
    })
  })

  it('is refused if the order within a millisecond would be another', () => {
    expect(scenarioOf(read('#seed=1&until=900&500.remove.n4&600.add.n4&700.add.n6&700.remove.n4'))).toMatchObject({
      left: { message: expect.stringContaining('scenario: would not do the same as this run') },
    })
  })
})
