import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../../src/raft/event.js'
import { nodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { printServer } from '../../../src/raft/print.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { seeded } from '../../../streams/testing/random.js'
import type { Counterexample } from '../../../streams/testing/search.js'
import { liveness } from './walk/liveness.js'
import { playRound } from './walk/round.js'
import { walk } from './walk/walk.js'
import { Walker } from './walk/walker.js'
import { transcript } from '../../../streams/testing/transcript.js'
import { changeIn } from '../../../streams/testing/words.js'
import { countsItselfAtOnce } from '../mistakes.js'

const seeds = Array.from({ length: 200 }, (_, i) => i + 1)

/** From term 3 on, these events only arm the election timer. */
const ignoring =
  (tag: RaftEvent['_tag']): typeof checkedStep =>
  (server, event, at) =>
    checkedStep(server, event._tag === tag && server.currentTerm >= 3 ? { _tag: 'Started' } : event, at)

const firstFind = (step: typeof checkedStep): Counterexample & { readonly seed: number } => {
  for (const seed of seeds) {
    const { counterexample } = walk(seed, step)
    if (counterexample !== null) return { ...counterexample, seed }
  }
  throw new Error('nothing found')
}

describe('random walks', () => {
  it('each majority gets a leader, and commits', () => {
    const walked = seeds.map((seed) => walk(seed))
    expect(walked.flatMap(({ counterexample }) => counterexample?.transcript ?? [])).toEqual([])
    expect(walked.reduce((sum, { majorities }) => sum + majorities, 0)).toBeGreaterThan(1_000)
    expect(walked.reduce((sum, { waited }) => sum + waited, 0)).toBeGreaterThan(1_000)
  })

  it.each([
    { seed: 141_597, what: 'an entry stays committed when the configuration that committed it is lost in the same round' },
    { seed: 18_110, what: 'a group that a late change of members turns into a minority needs no leader' },
    { seed: 105_231, what: 'a demoted server that has led, and is left with the best log, stands again' },
    { seed: 115_650, what: 'without pre-vote, a removed server that runs may hold up the others' },
  ])('$what', ({ seed }) => {
    expect(walk(seed).counterexample).toBeNull()
  })

  it('they find servers that never stand', () => {
    expect(firstFind(ignoring('ElectionTimedOut')).violation.invariant).toBe(liveness)
  })

  it('they find a leader that commits no command', () => {
    expect(firstFind(ignoring('Proposed')).violation).toMatchObject({ invariant: liveness, message: expect.stringContaining('Leader') })
  })

  it('they check safety too', () => {
    expect(firstFind(countsItselfAtOnce).violation.invariant).toMatch('what is committed is on the disks of a majority')
  })

  it('the seed repeats a counterexample, and a cluster by hand can play its transcript', () => {
    const step = ignoring('ElectionTimedOut')
    const found = firstFind(step)
    expect(walk(found.seed, step).counterexample?.transcript).toBe(found.transcript)
    expect(transcript(found.transcript.replace(found.violation.message, ''), step)).toMatch(/Candidate T3/)
  })

  it.each(seeds.slice(0, 5))('the commands of walk %i lead a cluster by hand to the same states', (seed) => {
    const commands = ['cluster 4']
    const walker = new Walker(checkedStep, (command) => commands.push(command))
    const ids = ['n1', 'n2', 'n3', 'n4'].map(nodeId)
    const random = seeded(seed)
    for (const id of ids) walker.start(id, figure2Settings, votersOnly(ids))
    for (let round = 0; round < 30; round++) playRound(walker, random)
    const lines = transcript([...commands, 'state'].join('\n'))
      .trimEnd()
      .split('\n')
    expect(lines.slice(-ids.length)).toEqual(ids.map((id) => printServer(walker.server(id))))
  })

  it('a change in a transcript may repeat a verb', () => {
    expect(changeIn('promote n4 remove n1 promote n5'.split(' '))).toEqual({ promote: ['n4', 'n5'], remove: ['n1'] })
  })
})
