import { isWarning } from '../../../streams/testing/runtime/story.js'
import { isAllWell, type Poll, promisesTolerance, textOf } from './dashboard.js'
import { holdersOfLead, keepsThinLeader, slownessMs } from './possible.js'
import { judgeCalm, judgeCommits, judgeElections, judgeReads, judgeVerdicts, leaderAt, unless, type Violation } from './rules.js'
import { type Position, positions, type Scene } from './scenes.js'
import type { Stage } from './stage.js'

/* The courses that a run can take. All courses of a scene with faults have the same history until `settleMs`. */

/** So long after the faults have begun, the verdict must be true and the lead must rest. */
export const settleMs = 30_000
/** It is longer than `diskStallMs`, so a leader that steps down again and again is seen. */
export const observeMs = 12_000
const recoverMs = 60_000
const calmMs = 70_000
/** The time that the manual gives the steps of a shutdown, and some more for the last writes to a slow disk. */
const closeMs = 6_800 + 3_000
/** By this time, each disk has met its fault. */
const closeAfterMs = 12_000

export interface Findings {
  readonly violations: ReadonlyArray<Violation>
  /** The first poll after `settleMs` that says in any way that a replica may fail. */
  readonly promise?: Poll | undefined
}

export type Course = (stage: Stage) => Promise<Findings>

const takeOverMs = 20_000

/**
 * Each step of a take-over waits for the long turns. A late hand-over may give the lead to a thin replica, and only
 * then can its take-over begin.
 */
const restsAfterMs = (scene: Scene): number =>
  Math.max(
    settleMs + (holdersOfLead(scene) > 0 ? 4 * slownessMs(scene) : 0),
    ...scene.faults.map(({ condition }) => (condition.settlesInMs ?? 0) + (holdersOfLead(scene) > 0 ? takeOverMs : 0)),
  )

export const tolerant = ({ statuses }: Poll) => statuses.filter(({ failureTolerance }) => failureTolerance > 0)

/** A healthy cluster raises no alarm. */
export const stayHealthy = async (stage: Stage): Promise<Findings> => {
  const { lines } = stage.cluster.operator.run.story
  await stage.watch(5_000, isAllWell)
  const [since, firstLine] = [stage.cluster.now, lines.length]
  const polls = await stage.watch(calmMs)
  const alarms = judgeCalm(polls, lines.slice(firstLine).filter(isWarning))
  return { violations: [...alarms, ...judgeElections(stage, since), ...judgeCommits(stage, since)], promise: polls[0] }
}

/** Holds the faults, judges the cluster, and then lets it recover. */
export const holdFaults = async (stage: Stage): Promise<Findings> => {
  const { scene, cluster } = stage
  const restsAt = cluster.now + restsAfterMs(scene)
  await stage.watch(settleMs)
  const early = restsAt > cluster.now ? await stage.watch(restsAt - cluster.now) : []
  const resting = leaderAt(stage)
  const readers = stage.customers.readEverywhere()
  const polls = [...early, ...(await stage.watch(observeMs + slownessMs(scene)))]
  // The tolerance knows nothing of bandwidth, and no take-over helps if the two that remain are thin.
  // After a late take-over, the votes of the former leader still wait behind its backlog.
  const wasKept = ['leader' as const, resting, leaderAt(stage)].some((leader) => keepsThinLeader(scene, leader))
  const judged = holdersOfLead(scene) > 1 || wasKept ? [] : polls
  const promise = judged.find(promisesTolerance) ?? judged.find((poll) => tolerant(poll).length > 0)
  // A take-over that the manual allows to come late or never has come now.
  const isLate = keepsThinLeader(scene, resting) && leaderAt(stage) !== resting
  const elections = isLate ? [] : judgeElections(stage, restsAt)
  if (!scene.hasReports) return { violations: [...elections, ...(await recover(stage))] }
  const service = isLate ? [] : [...judgeCommits(stage, restsAt), ...judgeReads(stage, readers)]
  return { violations: [...elections, ...service, ...judgeVerdicts(stage, polls), ...(await recover(stage))], promise }
}

export const recover = async (stage: Stage): Promise<ReadonlyArray<Violation>> => {
  const { cluster, customers, scene } = stage
  await stage.endFaults()
  const since = cluster.now
  const unserved = () => cluster.hosts.filter((host) => !customers.isServed(since, host)).map(({ id }) => `${id} serves no command.`)
  const isWell = (poll: Poll): boolean => unserved().length === 0 && (isAllWell(poll) || !scene.hasReports)
  const last = (await stage.watch(recoverMs, isWell)).at(-1)!
  return unless(isWell(last), 'recovers', [...unserved(), textOf(last)].join(' '))
}

/** Kills one replica at the moment of the promise. A command must commit afterwards. */
export const testPromise = async (stage: Stage, promise: Poll, victim: Position): Promise<Findings> => {
  const { scene, cluster, customers, hosts } = stage
  await cluster.operator.sleep(promise.at - cluster.now)
  cluster.tell(`kills ${hosts[victim].id}`)
  hosts[victim].kill()
  // The backlog of a thin link waits in its sender, so it does not let a dead leader keep the lead.
  for (const host of cluster.hosts) host.megabitsFrom.delete(hosts[victim].id)
  await stage.watch(1_000)
  const since = cluster.now
  customers.orderEverywhere()
  await stage.watch(restsAfterMs(scene), () => customers.isServed(since))
  if (customers.isServed(since)) return { violations: [] }
  const why = `Nothing commits after the kill of ${victim}.`
  const believers = tolerant(promise).map(({ id, role }) => `${id} (${role})`)
  return {
    violations: [
      ...unless(!promisesTolerance(promise), 'may fail', `${why} The verdict was: ${promise.health}. ${promise.summary}`),
      ...unless(believers.length === 0, 'failureTolerance', `${why} The tolerance was 1 at ${believers.join(', ')}.`),
    ],
  }
}

/** Closes one replica after the other, while the faults last. */
export const closeEach = async (stage: Stage): Promise<Findings> => {
  const { scene, cluster, hosts } = stage
  const violations: Violation[] = []
  await cluster.operator.sleep(closeAfterMs)
  for (const position of positions.filter((one) => hosts[one].shop !== null)) {
    const host = hosts[position]
    const hasStopped = (): Promise<boolean> => cluster.operator.until(() => host.shop === null, closeMs, 100)
    const holding = scene.faults.find(({ at, condition }) => at === position && condition.holdsWrites === true)
    cluster.tell(`closes ${host.id}`)
    host.use(({ replica }) => replica.close())
    if (!(await hasStopped()) && holding !== undefined) {
      holding.condition.end?.(host, stage)
      await hasStopped()
    }
    const ending = host.shop === null ? host.lastStop?._tag : 'no end'
    violations.push(...unless(ending === 'Closed', 'closes', `The close of ${position} has led to ${ending}.`))
  }
  return { violations }
}
