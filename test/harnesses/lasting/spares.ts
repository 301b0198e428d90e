import { messageByteLength } from '../../../streams/wire/message.js'
import { type Course, observeMs, recover, settleMs, stayHealthy, tolerant } from './courses.js'
import { promisesTolerance, textOf } from './dashboard.js'
import { judgeCommits, judgeElections, unless } from './rules.js'
import type { Stage } from './stage.js'

/* One follower answers its leader, at least at times. Whether it is a spare depends only on the log that it stores. */

/** Begins a fault of the link from the leader to `lower`. */
type LinkFault = (stage: Stage) => void

/** A connection that carries nothing is given up after this time. */
const idleMs = 1_500

const mend = ({ hosts }: Stage): void => {
  hosts.lower.loses = () => false
  hosts.lower.megabitsFrom.clear()
}

/** A connection sticks at its first long message, and the next one carries short messages again. */
const smallMtu: LinkFault = ({ cluster, hosts: { leader, lower } }) => {
  let stuckUntil = 0
  lower.loses = (message) => {
    if (message.from !== leader.id) return false
    if (cluster.now >= stuckUntil && messageByteLength(message) > 1_400) {
      stuckUntil = cluster.now + idleMs
      cluster.operator.after(idleMs, () => leader.noticeReset(lower))
    }
    return cluster.now < stuckUntil
  }
}

/** The link is down in every other period of two seconds. */
const flapping: LinkFault = ({ cluster, hosts: { leader, lower } }) => {
  lower.loses = ({ from }) => from === leader.id && cluster.now % 4_000 < 2_000
}

const thin: LinkFault = ({ hosts: { leader, lower } }) => lower.megabitsFrom.set(leader.id, 1)

/** Orders of this size, once a second. The result ends them. */
const order = ({ customers, hosts }: Stage, bytes: number): (() => void) => {
  const timer = setInterval(() => customers.orderAt(hosts.leader, { padding: '.'.repeat(bytes) }), 1_000)
  return () => clearInterval(timer)
}

/** The follower falls behind. No figure may count it, the verdict must name it, and the other two must serve. */
const isNoSpare =
  (begin: (stage: Stage) => (() => void) | null): Course =>
  async (stage) => {
    const { cluster, customers, hosts } = stage
    const since = cluster.now
    const endOrders = begin(stage)
    await stage.watch(settleMs)
    const polls = await stage.watch(observeMs)
    const promise = polls.find((poll) => promisesTolerance(poll) || tolerant(poll).length > 0)
    const isNamed = polls.some(({ findings }) => findings.some((finding) => finding.includes(`hears ${hosts.lower.id},`)))
    const violations = [
      ...unless(promise === undefined, 'may fail', `A follower is far behind: ${textOf(promise ?? polls[0]!)}`),
      ...unless(isNamed, 'names the cause', textOf(polls.at(-1)!)),
      ...unless(customers.isServed(cluster.now - 3_000, hosts.higher), 'commits', 'The healthy follower serves no command.'),
      ...judgeElections(stage, since),
    ]
    endOrders?.()
    mend(stage)
    return { violations: [...violations, ...(await recover(stage))] }
  }

/** The follower catches up whenever its link is back. So it is a spare then, and that promise must hold. */
const flappingLink: Course = async (stage) => {
  const { cluster, customers, hosts } = stage
  flapping(stage)
  await stage.watch(settleMs)
  const last = (await stage.watch(observeMs, promisesTolerance)).at(-1)!
  hosts.higher.kill()
  const since = cluster.now
  await stage.watch(settleMs, () => customers.isServed(since))
  return {
    violations: [
      ...unless(promisesTolerance(last), 'no alarm', `A follower that keeps up is no spare: ${textOf(last)}`),
      ...unless(customers.isServed(since), 'may fail', 'Nothing commits after the kill of higher.'),
    ],
  }
}

/** All replicas write a snapshot every few seconds, under load and on disks that are not fast. */
const busyWithSnapshots: Course = async (stage) => {
  const { cluster, customers, hosts } = stage
  for (const host of cluster.hosts) {
    host.start({ snapshots: { everyEntries: 100 } })
    host.setSyncMs(20)
  }
  await cluster.giveLeadTo(hosts.leader)
  setInterval(() => customers.orderAt(hosts.lower, { padding: '.'.repeat(5_000) }), 50)
  await stage.watch(5_000)
  const since = cluster.now
  const { violations } = await stayHealthy(stage)
  return { violations: [...violations, ...judgeCommits(stage, since)] }
}

export const spareCourses = {
  smallMtu: isNoSpare((stage) => {
    smallMtu(stage)
    return order(stage, 3_000)
  }),
  flappingLink,
  flappingThinLink: isNoSpare((stage) => {
    flapping(stage)
    thin(stage)
    return order(stage, 300_000)
  }),
  // The follower makes progress all the time, but it needs a minute for these orders.
  longCatchUp: isNoSpare((stage) => {
    thin(stage)
    for (let i = 0; i < 75; i++) stage.customers.orderAt(stage.hosts.leader, { padding: '.'.repeat(100_000) })
    return null
  }),
  busyWithSnapshots,
} satisfies Record<string, Course>
