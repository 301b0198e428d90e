import { counted } from '../../streams/products/kv/monitor/format.js'
import type { Dashboard, Group } from '../../streams/products/kv/dashboard/state.js'
import { groupsIn, leaderIn } from './metrics.js'

/** `Degraded`: all keys are served, but an operator should look. `Unavailable`: some keys are not served. */
export type Health = 'Healthy' | 'Degraded' | 'Unavailable'

export interface GroupHealth {
  readonly health: Health
  readonly voters: number
  /** The voters that answer. */
  readonly up: number
  /** How many more voters may fail; negative without a majority. */
  readonly tolerance: number
}

/** A group serves its keys if a majority of its voters answers, and has a leader. */
export const healthOf = (group: Group, { machines }: Pick<Dashboard, 'machines'>): GroupHealth => {
  const silent = group.members.filter(({ figures }) => figures === null)
  // A machine that refuses to tell is running, and its replica may be the leader.
  const hidden = silent.filter(({ id }) => machines.some((machine) => machine.id === id && machine.refuses))
  const voters = group.members.filter(({ votes }) => votes)
  const up = voters.filter((one) => one.figures !== null || hidden.includes(one))
  const majority = Math.floor(voters.length / 2) + 1
  const isLed = leaderIn(group) !== null || hidden.length > 0 || up.filter(({ figures }) => figures!.leader !== null).length >= majority
  const tolerance = up.length - majority
  const health = tolerance < 0 || !isLed ? 'Unavailable' : silent.length > 0 ? 'Degraded' : 'Healthy'
  return { health, voters: voters.length, up: up.length, tolerance }
}

/** One judgement of the whole cluster. */
export interface Verdict {
  readonly health: Health
  /** How many more servers may fail, whichever they are, before a key is unavailable. */
  readonly tolerance: number
  /** What that means for clients, in a sentence. */
  readonly summary: string
  /** What is wrong, the worst first. */
  readonly findings: ReadonlyArray<string>
}

/** The verdict on all groups, as the server of the dashboard sees them. */
export const verdictOf = (dashboard: Dashboard): Verdict => {
  const { shards } = dashboard
  const planned = new Map(shards?.groups.map((one) => [one.group, one]))
  // The keys of a shard that is being made are still served by its parent.
  const serving = groupsIn(dashboard).filter(({ group }) => planned.get(group)?.keys !== 'Wanted')
  const judged = serving.map((one) => ({ ...healthOf(one, dashboard), group: one.group }))
  const failed = judged.filter(({ health }) => health === 'Unavailable')
  const tolerance = Math.max(0, Math.min(...judged.map((one) => one.tolerance)))
  const noun = shards === null ? 'server' : 'machine'
  const findings = findingsIn(dashboard, serving)
  if (failed.length > 0) {
    const prefixes = failed.map(({ group }) => planned.get(group)?.prefix ?? '')
    const keys = failed.length === judged.length ? 'All keys' : keysOf(prefixes)
    const causes = failed.slice(0, maxListed).map((one) => causeOf(one, shards === null ? 'The cluster' : `Group ${one.group}`))
    return { health: 'Unavailable', tolerance: 0, summary: `${keys} are unavailable.`, findings: [...causes, ...findings] }
  }
  const mayFail = (one: string): string => (tolerance === 0 ? `No ${one} may fail.` : `${counted(tolerance, one)} may fail.`)
  return findings.length === 0
    ? { health: 'Healthy', tolerance, summary: `All keys are available. ${mayFail(noun)}`, findings }
    : { health: 'Degraded', tolerance, summary: `All keys are available. ${mayFail(`more ${noun}`)}`, findings }
}

const maxListed = 4

/** `a, b and c`. A long list ends with the number of the others. */
const listed = (all: ReadonlyArray<string>): string => {
  const shown = all.length > maxListed ? [...all.slice(0, maxListed - 1), `${all.length - maxListed + 1} more`] : all
  return shown.length === 1 ? shown[0]! : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`
}

const keysOf = (prefixes: ReadonlyArray<string>): string => {
  const named = prefixes.filter((prefix) => prefix !== '').map((prefix) => `“${prefix}”`)
  if (named.length === 0) return 'Keys outside the shards'
  return `Keys under ${listed(named)}${named.length < prefixes.length ? ', and those outside the shards,' : ''}`
}

const causeOf = ({ tolerance, up, voters }: GroupHealth, who: string): string =>
  tolerance < 0
    ? `${who} has no majority: ${up} of ${counted(voters, 'voter')} ${up === 1 ? 'answers' : 'answer'}.`
    : `${who} has no leader.`

/** The servers whose disks are nearly full. */
export const fullDisksIn = (groups: ReadonlyArray<Group>): ReadonlyArray<string> =>
  [...new Set(groups.flatMap(({ members }) => members.flatMap(({ figures }) => figures?.alarms ?? [])))].sort()

const findingsIn = ({ server, members, machines, shards }: Dashboard, groups: ReadonlyArray<Group>): ReadonlyArray<string> => {
  const figures = groups.flatMap((one) => one.members.flatMap(({ figures }) => figures ?? []))
  const [differing] = figures.flatMap(({ hashAlarms = [] }) => hashAlarms)
  const full = fullDisksIn(groups)
  const hasReplica = (id: string): boolean => groups.some((one) => one.members.some((member) => member.id === id))
  // A machine that was drained may be stopped.
  const isNeeded = (id: string): boolean => shards?.machines[id]?.isDrained !== true || hasReplica(id)
  const silent =
    shards === null ? members.filter((one) => one.figures === null) : machines.filter(({ id, answers }) => !answers && isNeeded(id))
  const refusing = machines.filter(({ refuses }) => refuses)
  const running = new Set(machines.filter(({ answers, refuses }) => answers && !refuses).map(({ id }) => id))
  const replicas = groups.flatMap(({ group, members }) =>
    members.filter(({ id, figures }) => figures === null && running.has(id)).map(({ id }) => `group ${group} at ${id}`),
  )
  const names = (all: ReadonlyArray<{ readonly id: string }>): string => listed(all.map(({ id }) => id))
  return [
    differing?.message,
    full.length > 0 && `The disk is nearly full at ${listed(full)}: only deletes are taken until there is room.`,
    silent.length > 0 && `${names(silent)} ${silent.length === 1 ? 'does' : 'do'} not answer ${server}.`,
    replicas.length > 0 && `No replica answers for ${listed(replicas)}.`,
    refusing.length > 0 && `Some replicas are unknown: the token or the certificate is refused by ${names(refusing)}.`,
  ].filter((finding) => typeof finding === 'string')
}
