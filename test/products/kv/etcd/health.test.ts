import { expect, it } from '@jest/globals'
import { firstValueFrom, NEVER, of } from 'rxjs'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import type { EtcdContext } from '../../../../streams/products/kv/etcd/context.js'
import { healthAt } from '../../../../streams/products/kv/etcd/health.js'
import { serverHealth } from '../../../../streams/products/kv/monitor/health.js'

interface Asked {
  readonly reason?: string
  readonly leader?: string | null
  readonly alarms?: ReadonlyArray<string>
  /** False: no majority answers. */
  readonly isListed?: boolean
  readonly learner?: boolean
  readonly isOutvoted?: boolean
}

const askedAt = async (
  path: string,
  { leader = 'n1', alarms = [], isListed = true, learner = false, isOutvoted = false, reason }: Asked,
): Promise<string> => {
  const gateway = { leader: () => leader, members: () => of({ _tag: isListed ? 'Listed' : 'NoAnswer' }) }
  const voters = votersOnly(['n1', 'n2'] as never)
  const configuration = learner ? { ...voters, voters: voters.voters.slice(1), learners: voters.voters.slice(0, 1) } : voters
  const server = {
    id: 'n1',
    store: () => ({ alarms }),
    isOutvoted: () => isOutvoted,
    raft: { configuration$: of(configuration), stopped$: NEVER, state$: NEVER },
  }
  const health = () => serverHealth({ server: server as never, whyNotReady: () => reason ?? null }, gateway)
  const [root = '', query] = path.split('?')
  const health$ = healthAt({ health, gateway, timeoutMs: 1 } as unknown as EtcdContext, root, new URLSearchParams(query))
  if (health$ === null) return 'nothing'
  const { isWell, text } = await firstValueFrom(health$)
  return `${isWell ? 200 : 503} ${text}`
}

it.each<readonly [string, Asked, string]>([
  ['/health', {}, ''],
  ['/health', { leader: null }, 'RAFT NO LEADER'],
  ['/health', { isListed: false }, 'RANGE ERROR:etcdserver: request timed out'],
  ['/health?serializable=true', { leader: null }, ''],
  ['/health?serializable=false', { leader: null }, 'RAFT NO LEADER'],
  ['/health?serializable=true', { alarms: ['n2'] }, 'ALARM NOSPACE'],
  ['/health', { isOutvoted: true }, 'ALARM CORRUPT'],
  ['/health?exclude=NOSPACE', { alarms: ['n2'] }, ''],
])('%s with %j says "%s"', async (path, asked, reason) => {
  const isWell = reason === ''
  expect(await askedAt(path, asked)).toBe(`${isWell ? 200 : 503} ${JSON.stringify({ health: String(isWell), reason })}`)
})

const [damage, local, leader, votes] = ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'].map(
  (name) => `[+]${name} ok\n`,
)

it.each<readonly [string, Asked, string]>([
  ['/livez', { leader: null, isListed: false, learner: true }, '200 ok\n'],
  ['/livez?verbose', {}, `200 ${local}ok\n`],
  ['/readyz', {}, '200 ok\n'],
  ['/readyz?verbose', { alarms: ['n2'] }, `200 ${damage}${local}${leader}${votes}ok\n`],
  ['/readyz?verbose&exclude=non_learner', { learner: true }, `200 ${damage}${local}${leader}ok\n`],
  ['/readyz', { learner: true }, `503 ${damage}${local}${leader}[-]non_learner failed: not supported for learner\n\n`],
  ['/readyz/linearizable_read', { leader: null }, '503 [-]linearizable_read failed: etcdserver: no leader\n\n'],
  ['/readyz/linearizable_read', { leader: null, reason: 'Wait.' }, '503 [-]linearizable_read failed: etcdserver: no leader. Wait.\n\n'],
  ['/readyz/linearizable_read', { isListed: false }, '503 [-]linearizable_read failed: etcdserver: request timed out\n\n'],
  ['/readyz/linearizable_read', { reason: 'n1 is behind.' }, '503 [-]linearizable_read failed: n1 is behind.\n\n'],
  ['/readyz/nothing', {}, 'nothing'],
  ['/constructor', {}, 'nothing'],
])('%s with %j answers %j, as etcd', async (path, asked, answer) => {
  expect(await askedAt(path, asked)).toBe(answer)
})
