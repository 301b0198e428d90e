import { describe, expect, it } from '@jest/globals'
import { ours } from '../../../cli/lab/load.js'
import { runVirtually } from '../../../cli/lab/run.js'
import { shardBehaviours } from '../../../cli/lab/shards/behaviours.js'
import type { Subject } from '../../../cli/lab/subject.js'
import * as wrong from './shardMistakes.js'
import { shardStorm } from './shardStorm.js'

// `npx rxraft lab --shards --test NAME --seed N` repeats one of these runs.
const seed = Number(process.env['SEED'] ?? 1)

describe('the behaviours of a sharded service', () => {
  it.each(shardBehaviours)(
    '$part $title ($name)',
    async (behaviour) => {
      const { failure, warnings } = await runVirtually(behaviour, ours, { seed })
      expect({ failure, warnings, SEED: seed }).toEqual({ failure: null, warnings: [], SEED: seed })
    },
    60_000,
  )

  it.each([0, 1, 2, 3])('everything at once, more than the lab asks: seed + %i', async (n) => {
    const { failure, warnings } = await runVirtually(shardStorm, ours, { seed: seed + n })
    expect({ failure, warnings, SEED: seed }).toEqual({ failure: null, warnings: [], SEED: seed })
  })

  it('the same seed twice gives the same metrics', async () => {
    const unreliable = shardBehaviours.find(({ name }) => name === 'Unreliable1')!
    expect(await runVirtually(unreliable, ours, { seed })).toEqual(await runVirtually(unreliable, ours, { seed }))
  })
})

describe('mistakes that are found', () => {
  it.each<readonly [string, Partial<Subject>, string, RegExp]>([
    [
      'a shard is served after it was given up',
      { startShardKv: wrong.servesWhatItGaveUp },
      'Concurrent1',
      /^key \d: a write is lost\. After \d+ characters come/,
    ],
    [
      'a group answers for shards that it does not have',
      { startShardKv: wrong.refusesNothing },
      'Rejection',
      /^5 of 10 reads are to end, and 10 did: a group answers only for shards that its own controller gives to it \(ErrWrongGroup\)$/,
    ],
    [
      'the memory of clients is lost in a move',
      { startShardKv: wrong.losesTheMemoryOfClients },
      'Unreliable2',
      /^key \d: a write was done twice\. After \d+ characters come/,
    ],
    ['the keys are lost in a move', { startShardKv: wrong.losesTheKeys }, 'JoinLeave', /^key \d: a write is lost\. After 0 characters/],
    [
      'a new group begins with nothing',
      { startShardKv: wrong.fetchesNothing },
      'JoinLeave',
      /^key \d: a write is lost\. After 0 characters/,
    ],
    [
      'old shards are never deleted',
      { startShardKv: wrong.deletesNothing },
      'Challenge1Delete',
      /^all groups together keep \d+ bytes, more than 117000: a group must delete the shards that it has given away$/,
    ],
    [
      'waiting for a dead group blocks the shards that stay',
      { startShardKv: wrong.waitsForAll },
      'Challenge2Unaffected',
      /^the keys 2, 3, 4, 5, 6 are not served within 10 s: group 101 had them before/,
    ],
    [
      'waiting for a dead group blocks the shards that have arrived',
      { startShardKv: wrong.waitsForAll },
      'Challenge2Partial',
      /^the keys [\d, ]+ are not served within 10 s: group 101 gets them from 102, which runs/,
    ],
    [
      'the spread depends on the order of a map',
      { startShardCtrler: wrong.followsTheOrderOfAMap },
      'CtrlerMulti',
      /^configuration \d+ is not the same on all servers\. It was shards .* depend on the order of a map\?$/,
    ],
  ])(
    '%s',
    async (_title, subject, name, found) => {
      const behaviour = shardBehaviours.find((known) => known.name === name)!
      const { failure } = await runVirtually(behaviour, { ...ours, ...subject }, { seed: 1 })
      expect(failure).toMatch(found)
    },
    60_000,
  )
})
