import { describe, expect, it } from '@jest/globals'
import { Events } from '../../../streams/replica/autopilot/events.js'
import { rules } from '../../raft/autopilot/rules.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { playByHand } from '../../raft/autopilot/byHand.js'
import { foundingByCommand, foundingUnderFaults } from '../../raft/autopilot/founding.js'
import { growingUnderFaults } from '../../raft/autopilot/growing.js'

describe('replicas that look after themselves', () => {
  it.each(Object.keys(rules))('%s', async (name) => {
    expect(await playByHand(1, rules[name]!)).toBeNull()
  })

  it.each([1, 2, 3, 4, 5, 6])('found one cluster, lose no write and heal, under the faults of seed %i', async (seed) => {
    expect(await playByHand(seed, foundingUnderFaults)).toBeNull()
  })

  it.each([1, 2, 3, 4])('found at the command, and not again after all volumes are lost, under the faults of seed %i', async (seed) => {
    expect(await playByHand(seed, foundingByCommand)).toBeNull()
  })

  it.each([5, 6, 7, 8, 9, 10])('are not all ready beside one voter, under the faults of seed %i', async (seed) => {
    expect(await playByHand(seed, growingUnderFaults)).toBeNull()
  })

  it('report a condition only when it has held without a pause', () => {
    const scheduler = new VirtualScheduler()
    const events = new Events(scheduler)
    const reportedAt: number[] = []
    events.event$.subscribe(() => reportedAt.push(scheduler.now()))
    for (const ms of [0, 3_000, 1_000, 1_000]) {
      scheduler.runUntil(scheduler.now() + ms)
      events.holds({ _tag: 'Waiting', level: 'warn', message: 'n1 hears no leader.' }, 2_000)
    }
    expect(reportedAt).toEqual([5_000])
  })
})

describe('a leader that lacks a slice', () => {
  it.each([47, 48])('hands over at once if its successor has crashed, with seed %i', async (seed) => {
    expect(await playByHand(seed, rules['a leader that lacks a slice hands over at once if its successor has crashed']!)).toBeNull()
  })
})
