import { defer, noop, repeat, tap, timer } from 'rxjs'
import { type Findings, recover } from './courses.js'
import type { Host } from './host.js'
import { unless, type Violation } from './rules.js'
import { type Busyness, type Position, positions } from './scenes.js'
import type { Stage } from './stage.js'

/* The application blocks the event loops of the replicas. No process dies, and no message is lost. */

type Course = (stage: Stage) => Promise<Findings>
type Violations = ReadonlyArray<Violation>

/** What a load balancer and the customers have seen in a period. */
interface Period {
  readonly elections: number
  readonly failures: ReadonlyArray<string>
  readonly unready: ReadonlyArray<string>
  /** The times of the commands that were sent in it, from the shortest on. */
  readonly writesMs: ReadonlyArray<number>
}

const probeEveryMs = 100

const observe = async ({ cluster, customers }: Stage, forMs: number, drainMs = 0, except?: Host): Promise<Period> => {
  const [since, known] = [cluster.now, customers.failures.length]
  const unready: string[] = []
  const probe = (host: Host): unknown =>
    host.use(({ replica }, process) => process.after(0, () => replica.health().isReady || unready.push(replica.health().reason!)))
  const probing = setInterval(() => cluster.hosts.filter((host) => host !== except).forEach(probe), probeEveryMs)
  await cluster.operator.sleep(forMs + drainMs)
  clearInterval(probing)
  const sales = customers.sales.filter(({ sentAt }) => sentAt >= since && sentAt < since + forMs)
  const writesMs = sales.map(({ sentAt, acknowledgedAt }) => acknowledgedAt - sentAt).toSorted((a, b) => a - b)
  const period = {
    elections: cluster.electionsSince(since),
    failures: customers.failures.slice(known).filter((why) => !why.startsWith(`At ${except?.id}:`)),
    unready,
    writesMs,
  }
  cluster.tell(
    `has seen ${period.elections} elections, ${period.failures.length} failures, ${unready.length} times 503, and ${writesMs.length} writes of ${median(period)} ms`,
  )
  return period
}

const median = ({ writesMs }: Period): number => writesMs[writesMs.length >> 1] ?? Infinity

const judgeQuiet = ({ elections, failures, unready }: Period): Violations => [
  ...unless(elections === 0, 'lead rests', `There were ${elections} elections.`),
  ...unless(failures.length === 0, 'commits', `${failures.length} commands fail. ${failures[0]}`),
  ...unless(unready.length === 0, 'stays ready', `${unready.length} probes fail. ${unready[0]}`),
]

const tagsAt = (host: Host): ReadonlyArray<string> => host.use(({ replica }) => replica.health().conditions.map(({ _tag }) => _tag)) ?? []

/** Exactly the busy replicas name their event loop, and none blames anything else. */
const judgeNames = ({ hosts }: Stage, busy: ReadonlyArray<Position>): Violations =>
  positions.flatMap((position) => {
    const tags = tagsAt(hosts[position]).join()
    return unless(tags === (busy.includes(position) ? 'BusyEventLoop' : ''), 'names the cause', `The ${position} says: ${tags}.`)
  })

const calmDown = (stage: Stage): Promise<Violations> => {
  for (const host of stage.cluster.hosts) host.setTurnMs(null)
  return recover(stage)
}

/** If all become busy at once, the onset disturbs nothing. Otherwise it may cost one election. */
const longTurns =
  (turnMs: number, at: ReadonlyArray<Position>): Course =>
  async (stage) => {
    for (const position of at) stage.hosts[position].setTurnMs(turnMs)
    const onset = await observe(stage, 12 * turnMs)
    const period = await observe(stage, 10_000, 14 * turnMs)
    const violations = [
      ...(at.length === 3
        ? judgeQuiet(onset)
        : unless(onset.elections <= 1, 'lead rests', `The onset costs ${onset.elections} elections.`)),
      ...judgeQuiet(period),
      ...unless(median(period) <= 12 * turnMs, 'commits', `The median write takes ${median(period)} ms.`),
      ...(turnMs >= 300 ? judgeNames(stage, at) : []),
    ]
    return { violations: [...violations, ...(await calmDown(stage))] }
  }

const manyCommands: Course = async (stage) => {
  const { cluster, customers } = stage
  for (const host of cluster.hosts) host.setTurnMs(200)
  const sending = setInterval(() => cluster.hosts.forEach((host) => customers.orderAt(host, { padding: '' })), 25)
  const period = await observe(stage, 5_000, 3_000)
  clearInterval(sending)
  return { violations: [...judgeQuiet(period), ...unless(period.writesMs.length >= 600, 'commits', 'Commands are left.')] }
}

/** The work follows the lead, so the elections must end. */
const blockingJob: Course = async ({ cluster }) => {
  const starts: number[] = []
  const since = cluster.now
  for (const host of cluster.hosts)
    host.use(({ replica }, { scheduler }) => {
      const blocks$ = timer(0, scheduler).pipe(
        tap(() => host.block(2_000)),
        repeat({ delay: () => timer(6_000, scheduler) }),
      )
      replica.whileLeading(defer(() => (starts.push(cluster.now - since), blocks$))).subscribe()
    })
  await cluster.operator.sleep(300_000)
  const why = `The job starts after ${starts.join(', ')} ms.`
  cluster.tell(why)
  const [early, late] = [starts.filter((ms) => ms < 30_000), starts.filter((ms) => ms >= 30_000)]
  return { violations: [...unless(early.length <= 4, 'lead rests', why), ...unless(late.length === 0, 'backs off', why)] }
}

const slowReducer: Course = async (stage) => {
  const { cluster, customers, hosts } = stage
  setInterval(() => customers.orderAt(hosts.lower, { padding: '', blocksMs: 400 }), 1_000)
  await cluster.operator.sleep(5_000)
  return { violations: judgeQuiet(await observe(stage, 20_000)) }
}

/** Cuts the leader off, and returns the time until another replica leads. */
const failoverMs = async ({ cluster }: Stage): Promise<number> => {
  const [since, former] = [cluster.now, cluster.leader()!]
  cluster.network.isolate(former.id)
  await cluster.operator.until(() => ![null, former].includes(cluster.leader()), 60_000, 5)
  cluster.tell(`has waited ${cluster.now - since} ms for another leader`)
  return cluster.now - since
}

/** A calm failover takes a heartbeat and an election timeout. */
const calmFailoverMs = 700

const singlePause: Course = async (stage) => {
  for (const host of stage.cluster.hosts) host.block(6_000)
  await stage.cluster.operator.sleep(6_000 + 3_000)
  const ms = await failoverMs(stage)
  return { violations: unless(ms <= 2 * calmFailoverMs, 'fails over', `A failover takes ${ms} ms.`) }
}

const blockedLeader: Course = async ({ cluster, hosts }) => {
  hosts.leader.setTurnMs(1_000)
  const isReplaced = await cluster.operator.until(() => ![null, hosts.leader].includes(cluster.leader()), 2 * calmFailoverMs, 5)
  return { violations: unless(isReplaced, 'fails over', 'A leader that blocks alone is not replaced.') }
}

/** The spike ends at the followers only. They then allow for no lag, and elect another leader. */
const leaderStaysBusy: Course = async (stage) => {
  const { cluster } = stage
  for (const host of cluster.hosts) host.setTurnMs(600)
  await cluster.operator.sleep(10_000)
  const busy = cluster.leader()!
  for (const host of cluster.hosts) host.setTurnMs(host === busy ? 600 : null)
  await cluster.operator.sleep(40_000)
  const violations = [
    ...unless(cluster.leader() !== busy, 'fails over', `${busy.id} alone is busy, and keeps the lead.`),
    ...judgeQuiet(await observe(stage, 10_000)),
  ]
  return { violations: [...violations, ...(await calmDown(stage))] }
}

/** One follower has paused twice, so its lag fades for half a minute. */
const lostFollowers: Course = async ({ cluster, hosts }) => {
  for (let pauses = 0; pauses < 2; pauses++) {
    hosts.lower.block(4_000)
    await cluster.operator.sleep(4_500)
  }
  cluster.network.isolate(hosts.leader.id)
  const hasSteppedDown = (): boolean => hosts.leader.use(({ replica }) => replica.health().role) !== 'Leader'
  return { violations: unless(await cluster.operator.until(hasSteppedDown, 800, 5), 'fails over', 'The leader does not step down.') }
}

/** The leader needs its busy follower, because the calm one is gone. */
const lastFollowerBusy: Course = async (stage) => {
  const { cluster, hosts } = stage
  hosts.higher.kill()
  hosts.lower.setTurnMs(600)
  await cluster.operator.sleep(45_000)
  return { violations: judgeQuiet(await observe(stage, 10_000)) }
}

/** The calm follower is deployed, at several moments of the other one's turn. The leader then needs the busy one. */
const deployedBesideBusy: Course = async (stage) => {
  const { cluster, hosts } = stage
  hosts.lower.setTurnMs(850)
  await cluster.operator.sleep(10_000)
  const since = cluster.now
  for (let deployments = 0; deployments < 6; deployments++) {
    if (deployments % 2 === 0) hosts.higher.use(({ replica }) => replica.close())
    else hosts.higher.kill()
    await cluster.operator.sleep(4_000)
    hosts.higher.start({})
    await cluster.operator.sleep(5_130)
  }
  const elections = cluster.electionsSince(since)
  return { violations: [...unless(elections === 0, 'lead rests', `There were ${elections} elections.`), ...(await calmDown(stage))] }
}

const lostWhileBusy: Course = async (stage) => {
  const { cluster, customers, hosts } = stage
  for (const host of cluster.hosts) host.setTurnMs(300)
  await cluster.operator.sleep(5_000)
  const ms = await failoverMs(stage)
  cluster.network.heal()
  hosts.leader.start({})
  const since = cluster.now
  const hasReturned = await cluster.operator.until(() => customers.isServed(since, hosts.leader), 30_000)
  const violations = [
    ...unless(ms <= 30 * 300, 'fails over', `A failover takes ${ms} ms.`),
    ...unless(hasReturned, 'recovers', 'A replica that restarts in long turns serves no command.'),
  ]
  return { violations: [...violations, ...(await calmDown(stage))] }
}

/** A load balancer takes each replica out, which makes it calm, and the operator restarts it. */
const deployment: Course = async (stage) => {
  const { cluster, customers } = stage
  for (const host of cluster.hosts) host.setTurnMs(600)
  await cluster.operator.sleep(5_000)
  const violations: Violation[] = []
  for (const host of cluster.hosts) {
    host.setTurnMs(null)
    await cluster.operator.sleep(500)
    const since = cluster.now
    const watched = observe(stage, 12_000, 0, host)
    host.use(({ replica }) => replica.close())
    violations.push(
      ...unless(await cluster.operator.until(() => host.shop === null, 6_800 + 2_000), 'closes', `${host.id} does not close.`),
    )
    host.start({})
    host.setTurnMs(600)
    const period = await watched
    violations.push(...judgeQuiet({ ...period, elections: Math.max(0, period.elections - 1) }))
    await cluster.waitUntil(`${host.id} serves again`, () => customers.isServed(since + 9_000, host))
  }
  return { violations: [...violations, ...(await calmDown(stage))] }
}

/** The links carry 50 commands a second, and 100 arrive at the leader. Their callers give up after a second. */
const overload: Course = async (stage) => {
  const { cluster, hosts, scene } = stage
  const order = (): unknown =>
    hosts.leader.use((shop) => shop.sell({ ticket: -cluster.now, padding: '.'.repeat(2_500) }, AbortSignal.timeout(1_000)).catch(noop))
  for (const host of cluster.hosts) host.megabitsPerSecond = 1
  const sending = setInterval(order, 10)
  await cluster.operator.sleep(14_000)
  const said = hosts.leader.use(({ replica }) => replica.health().conditions.find(({ _tag }) => _tag === 'Overload')?.message) ?? ''
  clearInterval(sending)
  for (const host of cluster.hosts) host.megabitsPerSecond = Infinity
  const advised = Number(new RegExp(`${scene.kind === 'store' ? 'maxPending' : 'maxProposals'}: (\\d+)`).exec(said)?.[1])
  return {
    violations: [...unless(advised >= 12 && advised <= 25, 'names the cause', `The leader says: ${said}`), ...(await recover(stage))],
  }
}

/** The callers of a follower give up because it is cut off again and again. A shorter queue would not help them. */
const outages: Course = async (stage) => {
  const { cluster, hosts } = stage
  let isBlamed = false
  const sending = setInterval(() => {
    void hosts.lower.use((shop) => shop.sell({ ticket: -cluster.now, padding: '' }, AbortSignal.timeout(1_000)).catch(noop))
    isBlamed ||= hosts.lower.use(({ replica }) => replica.health().conditions.some(({ _tag }) => _tag === 'Overload'))!
  }, 20)
  for (let outage = 0; outage < 5; outage++) {
    cluster.network.isolate(hosts.lower.id)
    await cluster.operator.sleep(7_000)
    cluster.network.heal()
    await cluster.operator.sleep(500)
  }
  clearInterval(sending)
  return { violations: [...unless(!isBlamed, 'names the cause', 'The follower reports Overload.'), ...(await recover(stage))] }
}

/** A stall must not make a replica ready that has been cut off for long. */
const cutOffAndPaused: Course = async ({ cluster, hosts }) => {
  cluster.network.isolate(hosts.lower.id)
  await cluster.operator.sleep(8_000)
  hosts.lower.block(2_500)
  const isReady = await cluster.operator.until(() => hosts.lower.use(({ replica }) => replica.health().isReady)!, 5_000)
  return { violations: unless(!isReady, 'stays ready', 'A replica that is cut off says that it is ready.') }
}

/** A follower has paused twice, and is calm again. */
const blockedAfterPauses: Course = async (stage) => {
  for (let pauses = 0; pauses < 2; pauses++) {
    stage.hosts.lower.block(3_000)
    await stage.cluster.operator.sleep(3_500)
  }
  await stage.cluster.operator.sleep(2_500)
  return blockedLeader(stage)
}

export const busyCourses: Readonly<Record<Busyness, Course>> = {
  'turnsOf150ms@all': longTurns(150, positions),
  'turnsOf300ms@all': longTurns(300, positions),
  'turnsOf600ms@all': longTurns(600, positions),
  'turnsOf1s@all': longTurns(1_000, positions),
  'turnsOf600ms@leader': longTurns(600, ['leader']),
  'turnsOf600ms@lower': longTurns(600, ['lower']),
  'turnsOf600ms@followers': longTurns(600, ['lower', 'higher']),
  'turnsOf600ms@leader-lower': longTurns(600, ['leader', 'lower']),
  manyCommands,
  blockingJob,
  slowReducer,
  singlePause,
  blockedLeader,
  leaderStaysBusy,
  lostFollowers,
  lastFollowerBusy,
  deployedBesideBusy,
  lostWhileBusy,
  deployment,
  overload,
  'callers in outages': outages,
  cutOffAndPaused,
  blockedAfterPauses,
}
