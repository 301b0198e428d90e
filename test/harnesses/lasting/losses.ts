import type { Findings } from './courses.js'
import type { Host } from './host.js'
import { judgeElections, unless, type Violation } from './rules.js'
import type { Stage } from './stage.js'

/* Connections between the leader and a follower lose what is on them, again and again, while the cluster is busy. */

/** A follower takes commands and reads again so soon after a loss. */
const resumesMs = 3_000
const lossMs = 100

/** The leader writes 200 kB a second. That is more than the thinnest link carries, so entries never seem to pause. */
const load = { everyMs: 100, padding: '.'.repeat(20_000) }
/** The longer command would need five seconds on the thinnest link. */
const commandBytes = [500, 625_000]

type Link = readonly [from: Host, to: Host]

const serves = async (
  { cluster, customers }: Stage,
  host: Host,
  loss: string,
  isRead: () => boolean,
): Promise<ReadonlyArray<Violation>> => {
  const since = cluster.now
  const ticket = customers.orderAt(host, { padding: '' })
  const isSold = (): boolean => customers.sales.some((sale) => sale.ticket === ticket)
  await cluster.operator.until(() => isSold() && isRead(), resumesMs, 50)
  cluster.tell(`has waited ${cluster.now - since} ms after ${loss}`)
  return [
    ...unless(isSold(), 'commits', `The next command does not commit after ${loss}.`),
    ...unless(isRead(), 'reads', `A read gets no answer after ${loss}.`),
  ]
}

/** The follower sends a command and a read while the links lose messages. `isNoticed`: their senders learn of that. */
const lose = async (stage: Stage, links: ReadonlyArray<Link>, bytes: number, isNoticed: boolean): Promise<ReadonlyArray<Violation>> => {
  const { cluster, customers, hosts } = stage
  let isRead = false
  for (const [from, to] of links) cluster.network.cutOneWay(from.id, to.id)
  customers.orderAt(hosts.lower, { padding: '.'.repeat(bytes) })
  hosts.lower.use(({ raft }) => raft.readIndex().subscribe(({ _tag }) => (isRead = _tag === 'Read')))
  await cluster.operator.sleep(lossMs)
  cluster.network.heal()
  if (isNoticed) for (const [from, to] of links) from.noticeReset(to)
  const names = links.map(([from, to]) => `from ${from.id} to ${to.id}`).join(' and ')
  return serves(stage, hosts.lower, `a loss ${names}, with a command of ${bytes} bytes`, () => isRead)
}

export const loseMessages =
  ({ isNoticed }: { readonly isNoticed: boolean }) =>
  async (stage: Stage): Promise<Findings> => {
    const { cluster, customers, hosts } = stage
    const since = cluster.now
    const down: Link = [hosts.leader, hosts.lower]
    const up: Link = [hosts.lower, hosts.leader]
    const violations: Violation[] = []
    setInterval(() => customers.orderAt(hosts.leader, { padding: load.padding }), load.everyMs)
    for (const bytes of commandBytes)
      for (const links of [[down], [up], [down, up]]) violations.push(...(await lose(stage, links, bytes, isNoticed)))
    return { violations: [...violations, ...judgeElections(stage, since)] }
  }
