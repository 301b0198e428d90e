import * as t from 'io-ts'
import type { WaitOptions } from '../../../streams/base/abort.js'
import type { Call } from '../../../streams/base/calls/awaitable.js'
import { createRaft, json, memoryStorage, type RaftOptions, scanMachine, type ScanServer } from '../../../streams/index.js'
import { connectStore, createStore, decline, slice } from '../../../streams/store.js'
import { last } from '../../products/kv/server/cluster.js'
import { seededRandom, virtualTime } from '../../virtualTime.js'

const ids = ['n1', 'n2', 'n3']

const add = (sum: number, n: number) => {
  if (n === 13) throw new Error('a secret of Ann')
  return n < 0 ? decline('a secret of Ben') : sum + n
}

export const sum = slice({ name: 'sum', initial: 0, reducers: (reducer) => ({ added: reducer(t.number, add) }) })

type Parts = Pick<RaftOptions, 'id' | 'network' | 'storage' | 'scheduler' | 'random'>
type Member = Pick<ScanServer<number, number>, 'start' | 'kill'> & { readonly id: string }

/** Three servers with a leader, in virtual time. */
const clusterOf = <S extends Member>(make: (parts: Parts) => S, roleOf: (server: S) => string | undefined) => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(1))
  const servers = ids.map((id) => make({ id, network: network.join(id), storage: memoryStorage(ids), scheduler, random }))
  for (const server of servers) server.start()
  run(2_000)
  const [follower, other] = servers.filter((server) => roleOf(server) !== 'Leader') as [S, S]
  const leader = servers.find((server) => roleOf(server) === 'Leader')!
  const cutOff = (server = leader): S => (network.isolate(server.id), server)
  const killed = (server = leader): S => (server.kill(), server)
  return { scheduler, network, run, servers, leader, follower, other, cutOff, killed }
}

export const plainCluster = (options: Partial<Pick<RaftOptions, 'maxProposals' | 'forwardProposals'>> = {}) =>
  clusterOf(
    (parts) => createRaft({ ...parts, codec: json<number>(), ...options }),
    ({ role$ }) => last(role$),
  )

export const scanCluster = (options: Parameters<typeof plainCluster>[0] = {}) =>
  clusterOf(
    (parts) => createRaft({ ...parts, stateMachine: scanMachine(add, 0), ...options }),
    ({ role$ }) => last(role$),
  )

export const storeCluster = (options: { readonly maxStateBytes?: number } = {}) =>
  clusterOf(
    (parts) => createStore({ ...parts, slices: { sum }, ...options }),
    ({ raft }) => last(raft.role$),
  )

/** A page whose server never answers. */
export const offlinePage = (options: { readonly maxPending?: number } = {}) => {
  const { scheduler, run } = virtualTime(seededRandom(1))
  class Silent extends EventTarget {
    close(): void {
      return undefined
    }
  }
  return { run, page: connectStore({ url: 'ws://n1', slices: { sum }, webSocket: Silent as never, scheduler, ...options }) }
}

export type AnyCall = Call<{ readonly _tag: string }, unknown>

export interface Scene {
  readonly begin: (options?: WaitOptions) => AnyCall
  readonly run: (ms: number) => void
}

/** `setUp` runs once, and returns the function that makes the call. */
const at =
  <C extends Pick<Scene, 'run'>>(make: () => C, setUp: (cluster: C) => Scene['begin']) =>
  (): Scene => {
    const cluster = make()
    return { run: cluster.run, begin: setUp(cluster) }
  }

const first = <S>(server: S, prepare: (server: S) => unknown): S => (prepare(server), server)

/** How a program meets an ending: as a result, as a verdict or a doubt that only `await` rejects, or as an error. */
export type Kind = 'result' | 'verdict' | 'doubt' | 'refusal'

const key = { idempotencyKey: 'a' }
const one = { maxProposals: 1 }
const joining = { add: [{ id: 'n4' }] }

/** Each public call, with each kind of ending that it has. */
export const scenes: ReadonlyArray<readonly [call: string, ending: string, Kind, () => Scene]> = [
  ['propose', 'Applied', 'result', at(plainCluster, (c) => (how) => c.leader.propose(1, how))],
  ['propose', 'Indeterminate', 'doubt', at(plainCluster, (c) => (how) => c.cutOff().propose(1, how))],
  ['propose', 'NotLeader', 'refusal', at(plainCluster, (c) => (how) => c.follower.propose(1, how))],
  ['propose', 'Stopped', 'refusal', at(plainCluster, (c) => (how) => c.killed().propose(1, how))],
  ['propose', 'Overloaded', 'refusal', at(plainCluster, (c) => (how) => c.leader.propose('.'.repeat(5 << 20) as never, how))],
  ['propose of a scan', 'Applied', 'result', at(scanCluster, (c) => (how) => c.leader.propose(1, how))],
  ['propose of a scan', 'Declined', 'verdict', at(scanCluster, (c) => (how) => c.leader.propose(-1, how))],
  ['propose of a scan', 'Indeterminate', 'doubt', at(scanCluster, (c) => (how) => c.cutOff().propose(1, how))],
  ['propose of a scan', 'Threw', 'refusal', at(scanCluster, (c) => (how) => c.leader.propose(13, how))],
  ['propose of a scan', 'NotLeader', 'refusal', at(scanCluster, (c) => (how) => c.follower.propose(1, how))],
  [
    'propose of a scan',
    'Overloaded',
    'refusal',
    at(
      () => scanCluster(one),
      (c) => (how) => first(c.leader, (server) => server.propose(1).catch(String)).propose(1, how),
    ),
  ],
  ['propose with a key', 'Applied', 'result', at(scanCluster, (c) => (how) => c.leader.propose(1, { ...key, ...how }))],
  ['propose with a key', 'Indeterminate', 'doubt', at(scanCluster, (c) => (how) => c.cutOff().propose(1, { ...key, ...how }))],
  ['propose with a key', 'Stopped', 'refusal', at(scanCluster, (c) => (how) => c.killed().propose(1, { ...key, ...how }))],
  [
    'propose with a key',
    'DifferentCommand',
    'refusal',
    at(scanCluster, ({ leader, run }) => {
      leader.propose(2, key)
      run(100)
      return (how) => leader.propose(1, { ...key, ...how })
    }),
  ],
  ['readIndex', 'Read', 'result', at(plainCluster, (c) => (how) => c.follower.readIndex({ signal: how?.signal }))],
  ['readIndex', 'NotLeader', 'refusal', at(plainCluster, (c) => (how) => c.cutOff().readIndex({ signal: how?.signal }))],
  ['read$', 'Read', 'result', at(plainCluster, (c) => (how) => c.leader.read$(() => 1, { signal: how?.signal }))],
  ['read$', 'Stopped', 'refusal', at(plainCluster, (c) => (how) => c.killed().read$(() => 1, { signal: how?.signal }))],
  ['readValue', 'Read', 'result', at(scanCluster, (c) => (how) => c.follower.readValue(how))],
  ['readValue', 'Stopped', 'refusal', at(scanCluster, (c) => (how) => c.killed().readValue(how))],
  ['changeMembership', 'Committed', 'result', at(plainCluster, (c) => (how) => c.leader.changeMembership({ remove: [c.other.id] }, how))],
  ['changeMembership', 'Indeterminate', 'doubt', at(plainCluster, (c) => (how) => c.cutOff().changeMembership(joining, how))],
  ['changeMembership', 'NotLeader', 'refusal', at(plainCluster, (c) => (how) => c.follower.changeMembership(joining, how))],
  ['changeMembership', 'InvalidChange', 'refusal', at(plainCluster, (c) => (how) => c.leader.changeMembership({ promote: ['n9'] }, how))],
  ['transferLeadership', 'Transferred', 'result', at(plainCluster, (c) => (how) => c.leader.transferLeadership(c.other.id, how))],
  ['transferLeadership', 'TimedOut', 'doubt', at(plainCluster, (c) => (how) => c.leader.transferLeadership(c.cutOff(c.other).id, how))],
  ['transferLeadership', 'LeadsAlready', 'refusal', at(plainCluster, (c) => (how) => c.leader.transferLeadership(c.leader.id, how))],
  ['transferLeadership at a store', 'NotLeader', 'refusal', at(storeCluster, (c) => (how) => c.other.raft.transferLeadership('n1', how))],
  ['dispatch', 'Reduced', 'result', at(storeCluster, (c) => (how) => c.follower.dispatch(sum.added(1), how))],
  ['dispatch', 'Declined', 'verdict', at(storeCluster, (c) => (how) => c.follower.dispatch(sum.added(-1), how))],
  ['dispatch', 'Threw', 'refusal', at(storeCluster, (c) => (how) => c.follower.dispatch(sum.added(13), how))],
  ['dispatch', 'NotInForce', 'refusal', at(storeCluster, (c) => (how) => c.leader.dispatch(sum.added(1), { ...how, version: 2 }))],
  ['dispatch', 'Stopped', 'refusal', at(storeCluster, (c) => (how) => c.killed().dispatch(sum.added(1), how))],
  [
    'dispatch',
    'Indeterminate',
    'doubt',
    at(storeCluster, ({ leader, scheduler, run, cutOff }) => {
      leader.dispatch(sum.added(1))
      run(100)
      scheduler.schedule(() => leader.kill(), 20)
      return (how) => cutOff().dispatch(sum.added(1), how)
    }),
  ],
  [
    'dispatch at a page',
    'Overloaded',
    'refusal',
    at(
      () => offlinePage({ maxPending: 1 }),
      ({ page }) =>
        (how) =>
          first(page, () => page.dispatch(sum.added(1)).catch(String)).dispatch(sum.added(1), how),
    ),
  ],
  [
    'dispatch at a page',
    'Stopped',
    'refusal',
    at(offlinePage, (c) => (how) => first(c.page, (page) => page.close()).dispatch(sum.added(1), how)),
  ],
]
