import { ok } from 'node:assert'
import { isDeepStrictEqual } from 'node:util'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { reasonAmong } from '../../../src/raft/conditions.js'
import { conditionsOf } from '../../../src/raft/autopilot/diagnosis.js'
import { maxKnown } from '../../../src/raft/autopilot/discovery.js'
import type { AutopilotEffect, AutopilotEvent } from '../../../src/raft/autopilot/events.js'
import { initialState } from '../../../src/raft/autopilot/start.js'
import { type AutopilotState, openClusterId, type Sample } from '../../../src/raft/autopilot/state.js'
import { step } from '../../../src/raft/autopilot/step.js'
import { gatherMs, maxSleepMs } from '../../../src/raft/autopilot/timing.js'
import { nodeId } from '../../../src/raft/ids.js'
import { n1, n2, n3, n4, n5 } from '../servers.js'
import { addressOf, directoryOf, emptyStatus, servers, settings, statusWithData } from './samples.js'

type Pending = Extract<AutopilotEffect, { readonly _tag: 'Probe' | 'Persist' | 'Read' | 'Repair' }>

/** An autopilot whose effects are answered in any order. It checks each step. */
class Harness {
  now = 0
  server: keyof typeof servers = 'empty'
  state: AutopilotState = initialState({ settings, record: noCluster, startedWithMembers: false }, this.sample())
  pending: ReadonlyArray<Pending> = []
  private durable = noCluster
  private timerAt = Infinity
  private servedAt = -Infinity
  /** The repair in flight since it last began to lead. */
  private repair: Pending | null = null

  constructor(private readonly seen = new Set<string>()) {
    this.take({ _tag: 'ServerChanged' })
  }

  take(event: AutopilotEvent): void {
    const before = this.state
    const [state, effects] = step(before, [event, this.sample()])
    this.state = state
    const { _tag: phase } = state.phase
    this.seen.add(phase)
    if (phase !== 'Leading') this.repair = null
    for (const effect of effects) this.perform(effect)
    if (before.phase._tag === 'Expelled') ok(state === before && effects.length === 0, 'it acts after its end')
    if (phase === 'Expelled') return
    if (this.server !== 'empty') ok(state.record.founding === before.record.founding, 'its data changes the cluster')
    if (reasonAmong(conditionsOf(state)) === null) ok(this.now - this.servedAt <= 2_500, 'it is ready without a read')
    if (openClusterId(state) === null)
      return ok(
        this.pending.some(({ _tag }) => _tag === 'Persist'),
        'its network stays closed',
      )
    ok(state.record.founding === this.durable.founding, 'its network is open before the founding is durable')
    ok(this.timerAt <= this.now + maxSleepMs, 'it does not wake')
    if (event._tag === 'TimerFired') ok(this.timerAt > this.now, 'it does not sleep')
  }

  wait(ms: number): void {
    const end = this.now + ms
    while (this.timerAt <= end) {
      this.now = this.timerAt
      this.timerAt = Infinity
      this.take({ _tag: 'TimerFired' })
    }
    this.now = end
  }

  /** Entries arrive only over the network of a cluster. */
  become(server: keyof typeof servers): void {
    if (openClusterId(this.state) !== this.durable.founding?.clusterId) return
    this.server = server
    this.take({ _tag: 'ServerChanged' })
  }

  /** Ends the oldest effect of a kind. */
  end(tag: Pending['_tag'], isGood: boolean): void {
    const effect = this.pending.find(({ _tag }) => _tag === tag)
    if (effect === undefined) return
    this.pending = this.pending.filter((other) => other !== effect)
    if (effect === this.repair) this.repair = null
    if (effect._tag === 'Persist') this.durable = effect.record
    if (effect._tag === 'Read' && isGood) this.servedAt = this.now
    this.take(answerTo(effect, isGood))
  }

  private perform(effect: AutopilotEffect): void {
    this.seen.add(effect._tag)
    if (effect._tag === 'ArmTimer') this.timerAt = this.now + effect.afterMs
    if (effect._tag === 'Probe' || effect._tag === 'Read')
      ok(!this.pending.some((other) => isDeepStrictEqual(other, effect)), 'it asks twice at a time')
    if (effect._tag === 'Repair') {
      ok(this.server === 'leading' && this.repair === null, 'it repairs out of turn')
      ok(
        effect.repair.change.add?.some(({ incarnation }) => this.state.record.expelled.includes(incarnation!)) !== true,
        'it undoes a removal',
      )
      this.repair = effect
    }
    if (effect._tag === 'Probe' || effect._tag === 'Read' || effect._tag === 'Repair' || effect._tag === 'Persist')
      this.pending = [...this.pending, effect]
  }

  private sample(): Sample {
    return { now: this.now, server: servers[this.server](this.now), address: addressOf(n1), run: undefined }
  }
}

const answerTo = (effect: Pending, isGood: boolean): AutopilotEvent => {
  if (effect._tag === 'Persist') return { _tag: 'Persisted', record: effect.record }
  if (effect._tag === 'Read') return { _tag: 'ReadEnded', isServed: isGood }
  if (effect._tag === 'Repair') return { _tag: 'RepairEnded', repair: effect.repair, isCommitted: isGood }
  const { address } = effect
  return isGood
    ? { _tag: 'ProbeAnswered', address, status: emptyStatus(nodeId(address.host)) }
    : { _tag: 'ProbeFailed', address, why: 'refused' }
}

const statuses = {
  empty: emptyStatus(n3),
  member: statusWithData(n2, { referrals: [addressOf(n5)] }),
  asker: statusWithData(n4),
  ofRemoval: statusWithData(n3, { expelled: [directoryOf(n4).incarnation] }),
  ofOtherFounding: statusWithData(n3, { founding: { clusterId: 'other', founders: [] } }),
  ofOtherName: statusWithData(n5, { cluster: 'blog' }),
}
const ofOwnRemoval = statusWithData(n2, { expelled: [directoryOf(n1).incarnation], failureTolerance: 0 })

const move = fc.oneof(
  { weight: 20, arbitrary: fc.record({ waitMs: fc.constantFrom(0, 1, 100, 600, 3_100) }) },
  { weight: 20, arbitrary: fc.record({ status: fc.constantFrom(...Object.values(statuses)) }) },
  { weight: 20, arbitrary: fc.record({ ends: fc.constantFrom('Probe', 'Persist', 'Read', 'Repair'), isGood: fc.boolean() }) },
  { weight: 8, arbitrary: fc.record({ server: fc.constantFrom('leaderless', 'following', 'leading') }) },
  { weight: 1, arbitrary: fc.constant({ status: ofOwnRemoval }) },
)

it('keeps its invariants in any order of events', async () => {
  const seen = new Set<string>()
  const property = fc.property(fc.array(move, { maxLength: 150, size: 'max' }), (moves) => {
    const harness = new Harness(seen)
    for (const one of moves) {
      if ('waitMs' in one) harness.wait(one.waitMs)
      else if ('status' in one) harness.take({ _tag: 'Probed', status: one.status })
      else if ('ends' in one) harness.end(one.ends, one.isGood)
      else harness.become(one.server)
    }
  })
  await fc.assert(property, { numRuns: 200 })
  expect([...seen].sort().join(' ')).toBe('ArmTimer Empty Expelled Following Leading Persist Probe Read Repair Report Stop Switching Warn')
}, 60_000)

it('remembers and probes a limited number of replicas', () => {
  const harness = new Harness()
  for (let n = 100; n < 100 + 3 * maxKnown; n++) {
    harness.take({ _tag: 'Probed', status: emptyStatus(nodeId(`n${n}`)) })
    if (n % 16 === 0) harness.wait(gatherMs)
  }
  expect([harness.state.heard.length, harness.pending.length]).toEqual([maxKnown, maxKnown])
})

it.each([
  [2_500, 'NotExpected'],
  [2_501, 'NotDue'],
])('a read that ends a pause of %i ms leaves the wait of a replica without a vote as %s', (now, _tag) => {
  const server = { ...servers.following(now), ...directoryOf(n4) }
  const sample = { now, server, address: addressOf(n4), run: undefined }
  const before: AutopilotState = {
    ...initialState({ settings, record: noCluster, startedWithMembers: true }, sample),
    phase: { _tag: 'Following', vote: { _tag: 'NotExpected', by: 'Leader' } },
    pace: { _tag: 'Prompt', askedAt: 0, servedAt: 0 },
    read: { _tag: 'InFlight', askedAt: now - 1 },
  }
  const [after] = step(before, [{ _tag: 'ReadEnded', isServed: true }, sample])
  expect(after.phase).toMatchObject({ vote: { _tag } })
})
