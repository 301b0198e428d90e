import { afterAll, describe, expect, it } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { adviceOn } from '../../../cli/replicas/advice.js'
import { nodeId } from '../../../src/raft/ids.js'
import { freePorts } from '../../e2e/processes.js'
import { peersAt, Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())
const ports = await freePorts(6)
const statusOf = (peers: string) => start({ RXRAFT_REPLICAS: peers }, 'status').ended

describe('rxraft status', () => {
  it('names a service without a vote that delays a version', async () => {
    const peers = `app=127.0.0.1:${ports[4]}`
    const { data } = site.optionsOf('app')
    const first = await site.open('app', { peers, data })
    const billing = await site.open('billing', { peers, address: `127.0.0.1:${ports[5]}`, mayVote: false })
    await until(() => billing.health().isReady)
    await lastValueFrom(first.close())
    const next = { peers, data, mayFound: false, version: 2 }
    await site.open('app', next)
    await until(() => billing.activation()?._tag === 'Waiting')
    const advice = [expect.stringMatching(/without a vote delays .* at billing too/)]
    expect(await statusOf(peers)).toMatchObject({ out: expect.stringMatching(/billing +non-voter/), advice })
  }, 30_000)

  it('blames no network if all founders are empty, and may not bootstrap', async () => {
    const peers = peersAt(ports.slice(1, 4))
    for (const id of ['n1', 'n2']) await site.open(id, { peers, mayFound: false })
    expect(await statusOf(peers)).toMatchObject({ reason: 'NoLeader', message: expect.stringContaining('a majority') })
    await site.open('n3', { peers })
    const message = expect.stringMatching(/are empty.*`rxraft found`.*restore a backup/)
    expect(await statusOf(peers)).toMatchObject({ reason: 'NoLeader', message, advice: [] })
  }, 30_000)
})

it('the advice names two leaders, as there are after a restore beside a running cluster', () => {
  const answers = (...leaders: string[]) =>
    leaders.map((leader, i) => ({ id: nodeId(`n${i + 1}`), term: 2, leader, voters: [], conditions: [], options: null }))
  expect(adviceOn(answers('n1', 'n1', 'n3'))).toEqual([expect.stringContaining('n1 and n3 each lead')])
  expect(adviceOn(answers('n1', 'n1', 'n2'))).toEqual([])
})

describe('the advice for a cluster that shrinks', () => {
  const peers = ['n8', 'n9', 'n10', 'n11', 'n12'].map(nodeId)
  const adviceWith = (running: string, leader: string | null, { voters = peers, heals = true } = {}) =>
    adviceOn(
      running.split(' ').map((id) => ({
        id: nodeId(id),
        term: 2,
        leader,
        voters,
        conditions: [],
        options: { peers, mayFound: false, mayVote: true, heals },
      })),
    )

  it('names the silent ones of the three that always vote, also without a leader', () => {
    expect(adviceWith('n8 n9 n10', 'n8')).toEqual([expect.stringMatching(/from n11 and n12\..*\(n10, n11 and n12\)/)])
    expect(adviceWith('n8 n9', null)).toEqual([expect.stringContaining('from n10, n11 and n12.')])
  })

  it('is empty if others are silent, if three vote, or if the cluster does not heal', () => {
    expect(adviceWith('n10 n11 n12', 'n10')).toEqual([])
    expect(adviceWith('n10 n11', 'n10', { voters: peers.slice(2) })).toEqual([])
    expect(adviceWith('n8 n9 n10', 'n8', { heals: false })).toEqual([])
  })
})
