import { describe, expect, it } from '@jest/globals'
import type { CommandCall } from '../../../cli/command.js'
import { behaviours } from '../../../cli/lab/behaviours.js'
import { kvBehaviours } from '../../../cli/lab/kv/behaviours.js'
import { commandFor, labSettings, type LabSettings } from '../../../cli/lab/options.js'
import { raftBehaviours } from '../../../cli/lab/raft/behaviours.js'
import type { LabResult } from '../../../cli/lab/run.js'
import { shardBehaviours } from '../../../cli/lab/shards/behaviours.js'
import { heading, row } from '../../../cli/lab/table.js'
import { printLine } from '../../../cli/view/paint.js'

const asked = (options: CommandCall['options'] = {}) =>
  labSettings({ args: [], options, settings: {}, json: false, io: undefined as never })
const namesIn = (options: CommandCall['options']): ReadonlyArray<string> => {
  const { right } = asked(options) as { readonly right: LabSettings }
  return right.behaviours.map(({ name }) => name)
}

describe('rxraft lab', () => {
  it('by default judges the Raft of the package by everything, once in virtual time', () => {
    expect(asked()).toMatchObject({ right: { behaviours: raftBehaviours, make: null, isReal: false, seed: 1, seeds: null } })
    expect(raftBehaviours).toHaveLength(28)
  })

  it('takes behaviours by name and by the part of the lab, in upper or lower case, in their own order', () => {
    expect(namesIn({ test: 'count,basicagree' })).toEqual(['BasicAgree', 'Count'])
    expect(namesIn({ test: '3a, BasicAgree' })).toEqual(['InitialElection', 'ReElection', 'ManyElections', 'BasicAgree'])
  })

  it.each([
    [{ seeds: 'many' }, '--seeds is "many", not a whole number from 1 on'],
    [{ seeds: '0' }, '--seeds is "0", not a whole number from 1'],
    [{ seed: '1.5' }, '--seed is "1.5", not a whole number from 0'],
    [{ jobs: '' }, '--jobs is "", not a whole number from 1'],
    [{ deadline: '0' }, '--deadline is "0", not a whole number from 1'],
    [{ test: 'Nope' }, '--test has "nope", which is none of InitialElection, '],
    [{ transcript: true, seeds: '3' }, '--transcript tells one run of each behaviour: leave out --seeds'],
  ])('%j is refused with a sentence', (options, sentence) => {
    expect(asked(options)).toMatchObject({ left: { _tag: 'Usage', message: expect.stringContaining(sentence.replace(/ on$/, '')) } })
  })

  it('with --kv, judges a key/value service: ours, or that of a file', () => {
    expect(asked({ kv: true })).toMatchObject({ right: { behaviours: kvBehaviours, kv: { file: null } } })
    expect(asked({ kv: './myKv.js', test: 'KvSpeed' })).toMatchObject({ right: { kv: { file: './myKv.js' } } })
  })

  it('with --shards, judges a sharded service, and not both', () => {
    expect(asked({ shards: true })).toMatchObject({ right: { behaviours: shardBehaviours, kv: null, shards: { file: null } } })
    expect(namesIn({ shards: './myShards.js', test: '5A' })).toHaveLength(5)
    expect(shardBehaviours).toHaveLength(17)
    expect(asked({ kv: true, shards: true })).toMatchObject({
      left: { message: expect.stringContaining('--kv and --shards are two labs') },
    })
  })

  it('no two behaviours have the same name', () => {
    expect(new Set(behaviours.map(({ name }) => name.toLowerCase())).size).toBe(behaviours.length)
  })

  it('says how to repeat a run', () => {
    const { right } = asked({ make: './myRaft.js', real: true }) as { readonly right: LabSettings }
    expect(commandFor(right, ['Count', 'Rejoin'], 17)).toBe('rxraft lab --make ./myRaft.js --real --test Count,Rejoin --seed 17')
    const { right: shards } = asked({ shards: './mine.js' }) as { readonly right: LabSettings }
    expect(commandFor(shards, ['JoinLeave'], 1)).toBe('rxraft lab --shards ./mine.js --test JoinLeave --seed 1')
  })
})

describe('the table', () => {
  const basicAgree = raftBehaviours.find(({ name }) => name === 'BasicAgree')!
  const result: LabResult = {
    name: 'BasicAgree',
    servers: 3,
    seconds: 0.5,
    rpcs: 16,
    bytes: 4_572,
    commits: 3,
    ok: true,
    failure: null,
    warnings: [],
  }
  const shown = (part: Partial<LabResult>): string => printLine(row(basicAgree, { ...result, ...part }), false)

  it('shows the metrics beside those of the handout, or why it failed, and fits into a terminal', () => {
    expect([printLine(heading, false), shown({})].map((line) => line.split(/ {2,}/))).toEqual([
      ['', 's', 'RPCs', 'bytes', 'commits', 'handout: RPCs', 'bytes'],
      ['✓ BasicAgree', '0.5', '16', '4,572', '3', '16', '4,572'],
    ])
    expect(shown({ warnings: ['the term changed'] })).toMatch(/4,572 {2}the term changed$/)
    expect(shown({ ok: false, failure: 'TypeError: no\nat make' })).toMatch(/^✗ BasicAgree +§5\.3 +TypeError: no$/)
  })
})
