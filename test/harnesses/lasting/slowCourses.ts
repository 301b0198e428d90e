import { moveApart } from './conditions.js'
import { type Course, recover } from './courses.js'
import { textOf } from './dashboard.js'
import type { Host } from './host.js'
import { loseMessages } from './losses.js'
import { judgeCommits, judgeElections, unless, type Violation } from './rules.js'
import { type Position, positions, type Slowness } from './scenes.js'
import { spareCourses } from './spares.js'
import type { Stage } from './stage.js'
import { thinLeaderCourses } from './thinLeaders.js'

/* A sitting leader serves small commands under most slowness. These courses add the event that makes it hard. */

type Violations = Promise<ReadonlyArray<Violation>>

const large = { padding: '.'.repeat(3_000_000), keepsPadding: true }

const within = async ({ cluster }: Stage, ms: number, what: string, isSo: () => boolean): Violations => {
  const since = cluster.now
  const holds = await cluster.operator.until(isSo, ms, 50)
  cluster.tell(`has waited ${cluster.now - since} ms for ${what}`)
  return unless(holds, 'commits', `${ms} ms were not enough for ${what}.`)
}

const served = (stage: Stage, ms: number): Violations => {
  const since = stage.cluster.now
  return within(stage, ms, 'a commit', () => stage.customers.isServed(since))
}

const sold = (stage: Stage, ms: number, tickets: ReadonlyArray<number>): Violations =>
  within(stage, ms, `${tickets.length} tickets`, () => {
    const all = new Set(stage.customers.sales.map(({ ticket }) => ticket))
    return tickets.every((ticket) => all.has(ticket))
  })

/** No leader is elected during the work, and no command fails. */
const undisturbed = async (stage: Stage, work: () => Violations): Violations => {
  const [since, known] = [stage.cluster.now, stage.customers.failures.length]
  const violations = await work()
  const failure = stage.customers.failures[known]
  return [...violations, ...judgeElections(stage, since), ...unless(failure === undefined, 'commits', `A command fails. ${failure}`)]
}

const close = async ({ cluster }: Stage, host: Host): Promise<void> => {
  host.use(({ replica }) => replica.close())
  await cluster.operator.until(() => host.shop === null, 60_000, 10)
}

interface SlowWrites {
  readonly syncMs: number
  readonly commitsInMs: number
  readonly at?: ReadonlyArray<Position>
  readonly isOfPool?: boolean
}

/** The leader closes, as in a deployment. When it is back, the next leader crashes. */
const slowWrites =
  ({ syncMs, commitsInMs, at = positions, isOfPool = false }: SlowWrites): Course =>
  async (stage) => {
    const { cluster, hosts } = stage
    for (const position of at) {
      hosts[position].setSyncMs(syncMs)
      hosts[position].threadPoolWaitMs = isOfPool ? syncMs : 0
    }
    const since = cluster.now
    const verdict = textOf((await stage.watch(6_000 + 6 * syncMs)).at(-1)!)
    const isNamed = verdict.includes('UV_THREADPOOL_SIZE') === isOfPool && verdict.includes('ms for a write') !== isOfPool
    const violations = [
      ...unless(isNamed, 'names the cause', verdict),
      ...judgeElections(stage, since),
      ...unless(cluster.leader() === hosts.leader, 'lead rests', 'The leader has stepped down.'),
    ]
    await close(stage, hosts.leader)
    violations.push(...(await served(stage, commitsInMs)))
    hosts.leader.start({})
    const restartedAt = cluster.now
    violations.push(...(await within(stage, 40 * syncMs, 'the restart', () => stage.customers.isServed(restartedAt, hosts.leader))))
    const victim = cluster.leader() ?? hosts.leader
    victim.kill()
    violations.push(...(await served(stage, commitsInMs)))
    for (const host of cluster.hosts) host.setSyncMs(null)
    victim.start({})
    return { violations: [...violations, ...(await recover(stage))] }
  }

/** The orders arrive at a follower, and then at the leader. */
const onThinLinks =
  (order: (stage: Stage, host: Host) => Promise<ReadonlyArray<number>>): Course =>
  async (stage) => {
    const { cluster, hosts } = stage
    for (const host of cluster.hosts) host.megabitsPerSecond = 4
    const violations = await undisturbed(stage, async () => [
      ...(await sold(stage, 30_000, await order(stage, hosts.lower))),
      ...(await sold(stage, 30_000, await order(stage, hosts.leader))),
      ...(await recover(stage)),
    ])
    return { violations }
  }

/** 3 MB within a second. */
const burst = async ({ cluster, customers }: Stage, host: Host): Promise<ReadonlyArray<number>> => {
  const tickets: number[] = []
  while (tickets.length < 500) {
    tickets.push(customers.orderAt(host, { padding: '.'.repeat(6_000) }))
    await cluster.operator.sleep(2)
  }
  return tickets
}

/** A follower returns and needs a snapshot of 3 MB, while the other follower is lost. */
const neededSnapshot =
  (slowDown: (host: Host) => void): Course =>
  async (stage) => {
    const { cluster, customers, hosts } = stage
    hosts.lower.kill()
    hosts.leader.start({ snapshots: { everyEntries: 10 } })
    await served(stage, 10_000)
    await cluster.giveLeadTo(hosts.leader)
    await sold(stage, 5_000, [customers.orderAt(hosts.leader, large)])
    await cluster.operator.sleep(12_000)
    slowDown(hosts.lower)
    hosts.lower.start({})
    await cluster.waitUntil('a snapshot is sent', () => cluster.isSendingSnapshotTo(hosts.lower), 1)
    hosts.higher.kill()
    const since = cluster.now
    return { violations: [...(await served(stage, 40_000)), ...judgeElections(stage, since)] }
  }

const longRoundTrip: Course = async (stage) => {
  const { cluster, hosts } = stage
  for (const a of cluster.hosts) for (const b of cluster.hosts) if (a.id < b.id) moveApart(cluster.network, a.id, b.id)
  await close(stage, hosts.leader)
  hosts.leader.start({})
  await stage.watch(15_000)
  const since = cluster.now
  const readers = stage.customers.readEverywhere()
  const violations = await undisturbed(stage, () => stage.watch(10_000).then(() => judgeCommits(stage, since)))
  return { violations: [...violations, ...unless(readers.size === 3, 'reads', `Only ${readers.size} of the replicas answer a read.`)] }
}

/** Each successor would take the other follower out of service, so a leader that still serves stays. */
const noRoomAfterCut: Course = async (stage) => {
  const { cluster, hosts } = stage
  hosts.leader.start({ snapshots: { everyEntries: 10 } })
  await served(stage, 10_000)
  await cluster.giveLeadTo(hosts.leader)
  cluster.network.cut(hosts.lower.id, hosts.higher.id)
  await stage.watch(20_000)
  const since = cluster.now
  hosts.leader.hasRoomForSnapshots = false
  const violations = await undisturbed(stage, () => stage.watch(15_000).then(() => judgeCommits(stage, since)))
  const isUnwell = hosts.leader.use(({ replica }) => replica.health().conditions.some(({ _tag }) => _tag === 'NoRoomForSnapshot'))
  return { violations: [...violations, ...unless(isUnwell === true, 'names the cause', 'The leader reports no lack of room.')] }
}

export const slowCourses: Readonly<Record<Slowness, Course>> = {
  syncsOf350ms: slowWrites({ syncMs: 350, commitsInMs: 5_000 }),
  syncsOf3s: slowWrites({ syncMs: 3_000, commitsInMs: 60_000 }),
  oneFastDisk: slowWrites({ syncMs: 3_000, commitsInMs: 60_000, at: ['leader', 'lower'] }),
  busyThreadPool: slowWrites({ syncMs: 350, commitsInMs: 5_000, isOfPool: true }),
  largeCommands: onThinLinks(({ customers }, host) => Promise.resolve([customers.orderAt(host, large)])),
  bursts: onThinLinks(burst),
  thinSnapshot: neededSnapshot((host) => (host.megabitsPerSecond = 1)),
  slowSnapshot: neededSnapshot((host) => host.setSyncMs(1_000)),
  longRoundTrip,
  noRoomAfterCut,
  resets: loseMessages({ isNoticed: true }),
  silentLosses: loseMessages({ isNoticed: false }),
  ...spareCourses,
  ...thinLeaderCourses,
}
