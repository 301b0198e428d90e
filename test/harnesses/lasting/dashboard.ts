import { type Knowledge, learn, overviewOf } from '../../../cli/dashboard/overview.js'
import type { Survey, Surveyed } from '../../../cli/dashboard/survey.js'
import type { Caller } from '../../../streams/replica/admin/answers.js'
import type { HealthVerdict } from '../../../streams/replica/admin/dashboard.js'
import { Status } from '../../../streams/replica/admin/protocol.js'
import { defaultPort } from '../../../streams/replica/peers.js'
import { founders } from '../../../streams/products/store/simulate/cluster/replica.js'
import type { Process } from '../../../streams/testing/runtime/process.js'
import type { Shop } from './application.js'
import type { Cluster } from './cluster.js'
import type { Host } from './host.js'

/** What the product says about itself at one moment. */
export interface Poll extends HealthVerdict {
  readonly at: number
  readonly statuses: ReadonlyArray<Status>
}

export const takesCommands = ({ summary }: Poll): boolean => summary.startsWith('The cluster takes commands.')
export const takesNoCommands = ({ summary }: Poll): boolean => summary === 'The cluster takes no commands.'
export const promisesTolerance = ({ summary }: Poll): boolean => summary.includes('1 replica may fail')

export const textOf = ({ health, summary, findings, statuses }: Poll): string =>
  [`${health}.`, summary, `(failureTolerance: ${statuses.map((one) => `${one.id} ${one.failureTolerance}`).join(', ')})`, ...findings].join(
    ' ',
  )

export const isAllWell = (poll: Poll): boolean =>
  poll.health === 'Healthy' && promisesTolerance(poll) && poll.statuses.every(({ failureTolerance }) => failureTolerance === 1)

const askStatus = async ({ raft, replica, answers }: Shop, { scheduler }: Process): Promise<Status> => {
  const ending = await answers({
    raft,
    scheduler,
    readIndex: () => raft.readIndex(),
    health: () => replica.health(),
    metrics: () => replica.metrics(),
    backup: (options) => replica.backup(options),
    countBackup: () => undefined,
    isUnable: () => false,
    refusedCopies: () => [],
    options: { peers: founders, mayFound: true, mayVote: true, heals: true },
  }).Status!({ _tag: 'Status' }, {} as Caller)
  const status: unknown = ending._tag === 'Done' && JSON.parse(JSON.stringify(ending.result))
  if (!Status.is(status)) throw new Error(`${raft.id} gives no valid status: ${JSON.stringify(ending)}`)
  return status
}

const survey = async (host: Host): Promise<Surveyed> => {
  const { id } = host
  const member = { id, name: id, address: { host: id, port: defaultPort }, clusterName: null }
  const status = await host.use(askStatus)
  return status === null
    ? { ...member, status, samples: null, reason: 'Unreachable', message: 'It is down.' }
    : { ...member, status, samples: [] }
}

/** A dashboard that reaches every running replica. It gets their statuses, and empty metrics. */
export class Dashboard {
  private knowledge: Knowledge | null = null
  private lastText = ''

  constructor(private readonly cluster: Cluster) {}

  async poll(): Promise<Poll> {
    const { hosts, now: at } = this.cluster
    const members = await Promise.all(hosts.map(survey))
    this.knowledge = learn(this.knowledge, { at, members, cluster: {} as Survey['cluster'] })
    const poll = { ...overviewOf(this.knowledge, false).verdict, at, statuses: members.flatMap(({ status }) => status ?? []) }
    if (textOf(poll) !== this.lastText) this.cluster.tell(`reads: ${textOf(poll)}`)
    this.lastText = textOf(poll)
    return poll
  }
}
