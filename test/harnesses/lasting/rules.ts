import { rightPrice } from './application.js'
import { isAllWell, type Poll, takesCommands, takesNoCommands, textOf } from './dashboard.js'
import type { Host } from './host.js'
import { canServe, isFit, reaches, slownessMs } from './possible.js'
import { type Position, positions, type Scene } from './scenes.js'
import type { Stage } from './stage.js'

export const rules = [
  'runs',
  'lead rests',
  'backs off',
  'commits',
  'reads',
  'stays ready',
  'fails over',
  'names the cause',
  'takes commands',
  'takes no commands',
  'may fail',
  'failureTolerance',
  'recovers',
  'no alarm',
  'right values',
  'nothing lost',
  'applied once',
  'closes',
] as const
export type Rule = (typeof rules)[number]

export interface Violation {
  readonly rule: Rule
  readonly why: string
}

export const unless = (holds: boolean, rule: Rule, why: string): ReadonlyArray<Violation> => (holds ? [] : [{ rule, why }])

/** A verdict is compared with the commands that are acknowledged so long before or after it. */
const marginOf = (scene: Scene): number => 3_000 + slownessMs(scene)
/** A replica may try each other voter once in this time. Without reports, all three replicas may do so. */
const retryMs = 5_000

export const judgeElections = (stage: Stage, since: number): ReadonlyArray<Violation> => {
  const { scene, cluster } = stage
  const [elections, ms] = [cluster.electionsSince(since), cluster.now - since]
  const why = `The number of elections in ${ms} ms is ${elections}.`
  if (scene.hasReports && canServe(scene, leaderAt(stage))) return unless(elections === 0, 'lead rests', why)
  return unless(elections <= (scene.hasReports ? 2 : 6) * Math.ceil(ms / retryMs), 'backs off', why)
}

/** The fit replicas that reach the leader must serve. */
const servingAt = ({ scene }: Stage, leader: Position): ReadonlyArray<Position> =>
  positions.filter((position) => isFit(scene, position) && reaches(scene, position, leader))

export const leaderAt = ({ cluster, hosts }: Stage): Position | undefined =>
  positions.find((position) => hosts[position] === cluster.leader())

/** Commands must commit from `since` until now. */
export const judgeCommits = (stage: Stage, since: number): ReadonlyArray<Violation> => {
  const { scene, cluster, customers, hosts } = stage
  const leader = leaderAt(stage)
  if (!canServe(scene, leader) || scene.commandEveryMs === null) return []
  if (leader === undefined) return [{ rule: 'commits', why: 'No replica leads.' }]
  const unserved = servingAt(stage, leader).filter((position) => {
    const sales = customers.sales.filter(({ host, sentAt }) => host === hosts[position] && sentAt >= since)
    return longestGap([since, ...sales.map(({ acknowledgedAt }) => acknowledgedAt), cluster.now]) > marginOf(scene)
  })
  return unless(unserved.length === 0, 'commits', `Commands do not commit at ${unserved.join(' and ')}. The lead is at ${leader}.`)
}

export const judgeReads = (stage: Stage, readers: ReadonlySet<Host>): ReadonlyArray<Violation> => {
  const leader = leaderAt(stage)
  if (!canServe(stage.scene, leader) || leader === undefined) return []
  const unread = servingAt(stage, leader).filter((position) => !readers.has(stage.hosts[position]))
  return unless(unread.length === 0, 'reads', `A read gets no answer at ${unread.join(' and ')}. The lead is at ${leader}.`)
}

const longestGap = (times: ReadonlyArray<number>): number => Math.max(...times.slice(1).map((time, i) => time - times[i]!))

export const judgeVerdicts = ({ scene, cluster, customers }: Stage, polls: ReadonlyArray<Poll>): ReadonlyArray<Violation> => {
  const marginMs = marginOf(scene)
  const commitsNear = ({ at }: Poll): boolean => customers.sales.some(({ acknowledgedAt }) => Math.abs(acknowledgedAt - at) <= marginMs)
  const tooGood = polls.find((poll) => poll.at + marginMs <= cluster.now && takesCommands(poll) && !commitsNear(poll))
  if (tooGood !== undefined) return [{ rule: 'takes commands', why: `Nothing commits at ${tooGood.at} ms: ${textOf(tooGood)}` }]
  const isOutageUntold = isFit(scene, 'leader') && !polls.some((poll) => commitsNear(poll) || takesNoCommands(poll))
  if (isOutageUntold) return [{ rule: 'takes no commands', why: `Nothing commits, and the verdict is only: ${textOf(polls.at(-1)!)}` }]
  const isTooBad = polls.every((poll) => takesNoCommands(poll) && commitsNear(poll))
  return unless(!isTooBad, 'takes no commands', `Commands commit all the time: ${textOf(polls[0]!)}`)
}

export const judgeCalm = (polls: ReadonlyArray<Poll>, warnings: ReadonlyArray<string>): ReadonlyArray<Violation> =>
  [...polls.filter((poll) => !isAllWell(poll)).map(textOf), ...warnings].slice(0, 1).map((why) => ({ rule: 'no alarm', why }))

export const judgeSafety = ({ cluster, customers: { sales } }: Stage): ReadonlyArray<Violation> => {
  const wrong = sales.filter(({ price, isFromOutvoted }) => isFromOutvoted && price !== rightPrice)
  const lost = cluster.hosts.flatMap((host) => {
    // A replica that acknowledges a command has applied all that were acknowledged before that one was sent.
    const last = sales.filter((sale) => sale.shop === host.shop).at(-1)
    if (last === undefined) return []
    const tickets = last.shop.soldTickets()
    const sold = new Set(tickets)
    const missing = sales.filter(({ ticket, acknowledgedAt }) => acknowledgedAt < last.sentAt && !sold.has(ticket))
    return [
      ...unless(missing.length === 0, 'nothing lost', `${host.id} lacks ${missing.length} of the acknowledged commands.`),
      ...unless(sold.size === tickets.length, 'applied once', `${host.id} has applied ${tickets.length - sold.size} commands again.`),
    ]
  })
  return [...unless(wrong.length === 0, 'right values', `An outvoted replica has put its price on ${wrong.length} of the bills.`), ...lost]
}
