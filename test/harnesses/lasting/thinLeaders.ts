import { type Course, observeMs, recover, settleMs } from './courses.js'
import { isAllWell, type Poll, textOf } from './dashboard.js'
import type { Host } from './host.js'
import { judgeElections, unless } from './rules.js'
import type { Stage } from './stage.js'

/* Both followers take more orders than the links of their leader can carry. */

const replacedInMs = 20_000
/** Thin links deliver the backlog of an overload in this time. */
const drainMs = 120_000

type Link = readonly [from: Host, to: Host]

/** Makes these links thin, and begins orders of this size, twice a second at each follower. The result ends those. */
const overload = ({ customers, hosts }: Stage, links: ReadonlyArray<Link>, bytes: number): (() => void) => {
  for (const [from, to] of links) to.megabitsFrom.set(from.id, 1)
  customers.load([hosts.lower, hosts.higher], bytes)
  return () => customers.endLoads()
}

const uplinks = ({ hosts: { leader, lower, higher } }: Stage): ReadonlyArray<Link> => [
  [leader, lower],
  [leader, higher],
]

const downlinks = (stage: Stage): ReadonlyArray<Link> => uplinks(stage).map(([from, to]) => [to, from])

const blames = ({ findings }: Poll, { id }: Host): boolean =>
  findings.some((finding) => new RegExp(`(bandwidth of|hears|Mend) (n\\d and )?${id}`).test(finding))

const blamesOnly = ({ cluster }: Stage, polls: ReadonlyArray<Poll>, thin: Host) => {
  const wrong = polls.find((poll) => cluster.hosts.some((host) => host !== thin && blames(poll, host)))
  const isNamed = wrong === undefined && polls.some((poll) => blames(poll, thin))
  return unless(isNamed, 'names the cause', textOf(wrong ?? polls.at(-1)!))
}

/** The followers take over and serve, and the lead rests with them. */
const thinLeader =
  (linksOf: (stage: Stage) => ReadonlyArray<Link>, bytes: number): Course =>
  async (stage) => {
    const { cluster, customers, hosts } = stage
    const end = overload(stage, linksOf(stage), bytes)
    const polls = await stage.watch(replacedInMs)
    const since = cluster.now
    const later = await stage.watch(observeMs)
    const isServing = (host: Host): boolean =>
      customers.isServed(cluster.now - 2_000, host) && host.use(({ replica }) => replica.health().isReady) === true
    const violations = [
      ...unless(isServing(hosts.lower) && isServing(hosts.higher), 'commits', `The followers do not serve: ${textOf(later.at(-1)!)}`),
      ...judgeElections(stage, since),
      ...blamesOnly(stage, [...polls, ...later], hosts.leader),
    ]
    end()
    for (const host of cluster.hosts) host.megabitsFrom.clear()
    return { violations: [...violations, ...(await recover(stage))] }
  }

/** The election lasts longer than the ignoring. The former leader has the longest log, and still must not win. */
const thinUplinkSlowDisks: Course = async (stage) => {
  const { cluster, hosts } = stage
  for (const host of cluster.hosts) host.setSyncMs(3_000)
  await stage.watch(5_000)
  const since = cluster.now
  const end = overload(stage, uplinks(stage), 50_000)
  await stage.watch(3 * replacedInMs, () => cluster.electionsSince(since) > 0)
  end()
  const isReplaced = [hosts.lower, hosts.higher].some((host) => host === cluster.leader())
  return { violations: unless(isReplaced, 'lead rests', 'No follower has won the first election.') }
}

/** The successor is thin too. In a store it has a grace, because it marks the commands that are sent again. */
const twoThinUplinks: Course = async (stage) => {
  const { cluster, hosts } = stage
  const end = overload(stage, uplinks(stage), 50_000)
  await cluster.operator.until(() => ![null, hosts.leader].includes(cluster.leader()), replacedInMs, 1)
  const successor = cluster.leader()!
  for (const host of cluster.hosts) host.megabitsFrom.set(successor.id, 1)
  const isLedByThird = (): boolean => ![null, hosts.leader, successor].includes(cluster.leader())
  await stage.watch(2 * replacedInMs, isLedByThird)
  end()
  return { violations: unless(isLedByThird(), 'lead rests', 'The replica with the fast uplinks does not lead.') }
}

/** No other replica would lead better, so the leader stays. The cluster recovers when the load ends. */
const allLinksThin: Course = async (stage) => {
  const { cluster, hosts } = stage
  const since = cluster.now
  const links = cluster.hosts.flatMap((from) => cluster.hosts.map((to): Link => [from, to]))
  const end = overload(stage, links, 50_000)
  const polls = await stage.watch(settleMs + observeMs)
  end()
  await stage.watch(drainMs, isAllWell)
  const recovery = await recover(stage)
  return { violations: [...recovery, ...judgeElections(stage, since), ...blamesOnly(stage, polls, hosts.leader)] }
}

/** A single command holds up all reads for many seconds. That is no lasting overload, so the leader stays. */
const oneLargeCommand: Course = async (stage) => {
  const { cluster, customers, hosts } = stage
  const since = cluster.now
  for (const [from, to] of uplinks(stage)) to.megabitsFrom.set(from.id, 1)
  const ticket = customers.orderAt(hosts.lower, { padding: '.'.repeat(900_000) })
  await stage.watch(settleMs)
  const isSold = customers.sales.some((sale) => sale.ticket === ticket)
  return { violations: [...unless(isSold, 'commits', 'The large command does not commit.'), ...judgeElections(stage, since)] }
}

export const thinLeaderCourses = {
  thinUplink: thinLeader(uplinks, 50_000),
  floodedUplink: thinLeader(uplinks, 400_000),
  thinDownlink: thinLeader(downlinks, 100_000),
  thinUplinkSlowDisks,
  twoThinUplinks,
  allLinksThin,
  oneLargeCommand,
} satisfies Record<string, Course>
