import { describe, expect, it } from '@jest/globals'
import type { SchedulerLike } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { last, record } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

const ids = ['n1', 'n2', 'n3', 'n4', 'n5']

/** A replica with a log of `entries` moves to a machine that has a disk like the others, but applies slowly. */
const movingToSlow = (entries: number) => {
  const { scheduler, startAll, start, crash, run, server, leaderOf } = machinesOf(ids)
  startAll()
  run(3_000)
  const { wanted } = last(server('n1').map$)!.groups[0]!
  const [slow, other] = ids.filter((id) => !wanted.includes(id)) as [string, string]
  const leader = server(leaderOf(0)!)
  const from = wanted.find((id) => id !== leader.id)!
  const lazy = {
    now: () => scheduler.now(),
    schedule: (work: never, ms = 0, state?: unknown) => scheduler.schedule(work, ms || 5, state),
  } as SchedulerLike
  crash(slow)
  start(slow, ids, undefined, { scheduler: lazy, maxApplying: 1 })
  const command = { _tag: 'Put', key: key('a'), value: Uint8Array.of(1), prevKv: false } as const
  for (let i = 0; i < entries; i++) record(leader.server(0)!.submit({ caller: anonymous, command }))
  run(2_000)
  leader.move({ group: 0, from, to: slow })
  return {
    run,
    from,
    slow,
    other,
    leader,
    stages: () => last(leader.map$)!.groups[0]!.replicas,
    /** The entries that the new replica has, and how many of them it has applied. */
    progress: () => {
      const { log, lastApplied } = last(server(slow).server(0)!.raft.state$)!
      return { has: log.lastIndex, applied: lastApplied }
    },
  }
}

describe('a new replica that has the log, but has not applied it', () => {
  it('replaces the old one only when it has', () => {
    const { run, from, slow, stages, progress } = movingToSlow(200)
    run(2_000)
    expect([progress().has > 200, progress().applied < 200]).toEqual([true, true])
    expect(stages()).toMatchObject({ [from]: 'Member', [slow]: 'Ready' })
    run(4_000)
    expect([stages()[from], stages()[slow]]).toEqual([undefined, 'Member'])
  })

  it('does so after 30 s in any case', () => {
    const { run, slow, stages, progress } = movingToSlow(4_000)
    run(29_000)
    expect(stages()[slow]).toBe('Ready')
    run(4_000)
    expect([stages()[slow], progress().applied < 4_000]).toEqual(['Member', true])
  })

  it('does not hold up another decision of the map', () => {
    const { run, slow, other, leader, stages } = movingToSlow(1_000)
    run(2_000)
    leader.move({ group: 0, from: slow, to: other })
    run(3_000)
    expect([stages()[slow], stages()[other]]).toEqual([undefined, 'Member'])
  })
})
