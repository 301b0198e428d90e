import { describe, expect, it } from '@jest/globals'
import { judgeClock } from '../../../../src/products/store/lead/clockVerdict.js'
import { prometheusText } from '../../../../streams/server/metrics/prometheusText.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { clockFamily } from '../../../../streams/products/store/lead/wrongClock.js'
import { ids, storeCluster } from '../cluster.js'
import { alarms, ofAlarms } from '../jobs/alarms.js'
import { machinesOf } from '../machines.js'

const dayMs = 86_400_000

it.each([
  ['one of two others agrees', [0, 5_000, dayMs], 'Confirmed'],
  ['both others are far, and agree', [0, 5_001, 9_000], 'Wrong'],
  ['both others are far, and disagree', [0, dayMs, 2 * dayMs], 'Unknown'],
  ['one is far, and one does not say', [0, dayMs, null], 'Unknown'],
  ['two of five are wrong together', [0, 0, -dayMs, -dayMs, -dayMs], 'Wrong'],
  ['two voters disagree', [0, dayMs], 'Unknown'],
  ['it is the only voter', [0], 'Confirmed'],
])('the verdict if %s', (_, aheadMs, tag) => {
  const offsets = new Map(aheadMs.flatMap((ms, i) => (ms === null ? [] : [[`n${i}`, { measuredMs: ms, estimatedMs: ms }] as const])))
  expect(judgeClock([aheadMs.map((__, i) => `n${i}`)], offsets, false)._tag).toBe(tag)
})

/** A row that expires after a day, and a schedule. n1 wins the first election. */
const running = (errors: Record<string, number> = {}, started = ids) => {
  const warnings: string[] = []
  const times: number[] = []
  const cluster = storeCluster({ alarms }, { onTrouble: (line) => warnings.push(line) })
  const { schedulerAt, clockErrors } = machinesOf(cluster)
  for (const id of started) {
    clockErrors.set(id, errors[id] ?? 0)
    const store = cluster.start(id, { scheduler: schedulerAt(id), electionPriority: id === 'n1' ? 100 : 0 })
    store.due('expire', { ...ofAlarms, work: (run) => alarms.deleted(run.id) }).subscribe()
    store.schedule('tick', { everyMs: 1_000 }, ({ at, token }) => void times.push(at, token)).subscribe()
  }
  cluster.store('n2').dispatch(alarms.set({ hold: dayMs }))
  cluster.run(4_990)
  return {
    ...cluster,
    warnings,
    clockErrors,
    verdictAt: (id: string) => internalsOfStore(cluster.store(id)).clock.verdict(),
    expectUnharmed: (): void => {
      cluster.run(12_000)
      expect(cluster.leader().id).not.toBe('n1')
      expect([...cluster.leader().getState().alarms.keys()]).toEqual(['hold'])
      expect(Math.abs(cluster.scheduler.now() - Math.max(...times))).toBeLessThan(1_100)
    },
  }
}

describe('a replica whose clock is two days ahead', () => {
  it('hands over its first term, warns once, and has a metric', () => {
    const { expectUnharmed, warnings, verdictAt } = running({ n1: 2 * dayMs })
    expectUnharmed()
    expect(warnings).toEqual([expect.stringMatching(/2 d 00 h ahead of n[23], n[23]/)])
    expect(prometheusText([clockFamily(verdictAt('n1'))])).toMatch(/^rxraft_clock_error_seconds 172(799|800)/m)
    expect(verdictAt('n2')._tag).toBe('Confirmed')
  })

  it('acts on no time if its clock jumps while it leads', () => {
    const { expectUnharmed, clockErrors, store, run } = running()
    store('n1').dispatch(alarms.set({ wakesTheJob: 0 }))
    run(1)
    clockErrors.set('n1', 2 * dayMs)
    store('n1').dispatch(alarms.renewed('staysIfAhead'))
    expectUnharmed()
  })

  it('hands over after a failover, though only one other voter is left', () => {
    const { expectUnharmed, crash, leader } = running({ n1: 2 * dayMs })
    crash(leader().id)
    expectUnharmed()
  })

  it('claims no tick as a follower', async () => {
    const { store, run } = running({ n3: 2 * dayMs })
    const claims = [store('n3').claimTick('cron', 2 * dayMs), store('n2').claimTick('cron', 5_000)]
    run(1_000)
    expect(await Promise.all(claims)).toEqual([false, true])
  })

  it('leads again once its clock is set', () => {
    const { clockErrors, leader, run } = running({ n1: 2 * dayMs })
    clockErrors.clear()
    leader().raft.transferLeadership('n1')
    run(3_000)
    expect(leader().id).toBe('n1')
  })
})

it('commands and jobs go on without a majority that agrees', () => {
  const { leader, verdictAt, run } = running({ n2: dayMs }, ['n1', 'n2'])
  leader().dispatch(alarms.set({ due: 0, later: dayMs }))
  run(100)
  expect([verdictAt('n1')._tag, ...leader().getState().alarms.keys()]).toEqual(['Unknown', 'hold', 'later'])
})

it('clocks that jump together, as on a laptop that wakes up, cause no warning and no election', () => {
  const { clockErrors, leader, warnings, run } = running()
  for (const id of ids) clockErrors.set(id, 2 * dayMs)
  run(11_000)
  expect([leader().id, leader().getState().alarms.size, warnings]).toEqual(['n1', 0, []])
})
