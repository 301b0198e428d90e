import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { filter, firstValueFrom } from 'rxjs'
import { ids } from '../server/cluster.js'
import { type Answer, errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

let cluster: HttpCluster
beforeAll(async () => {
  cluster = await httpCluster()
})
afterAll(() => cluster.close())

const post = (id: string, query = '', headers = {}): Promise<Answer> =>
  cluster.ask(id, { method: 'POST', path: `/v1/transfer${query}`, headers })
const otherThan = (...some: ReadonlyArray<string>): string => ids.find((id) => !some.includes(id))!

describe('POST /v1/transfer', () => {
  it('makes the leader hand over to the named server, whichever server gets the request', async () => {
    const leader = await cluster.leader()
    const to = otherThan(leader)
    const answer = await post(otherThan(leader, to), `?to=${to}`)
    expect(answer.status).toBe(200)
    expect(JSON.parse(answer.text)).toEqual({ leader: to, term: expect.any(Number) })
    await firstValueFrom(cluster.servers.get(to)!.raft.role$.pipe(filter((role) => role === 'Leader')))
  })

  it('without a name, chooses the voter that has most of the log', async () => {
    const leader = await cluster.leader()
    const answer = await post(leader)
    const { leader: next } = JSON.parse(answer.text) as { readonly leader: string }
    expect([answer.status, (ids as ReadonlyArray<string>).includes(next), next === leader]).toEqual([200, true, false])
  })

  it('is refused with a reason', async () => {
    const leader = await cluster.leader()
    const already = await post(leader, `?to=${leader}`)
    expect([already.status, errorOf(already).tag]).toEqual([409, 'LeadsAlready'])
    const voter = await post(leader, '?to=n9')
    expect([voter.status, errorOf(voter).tag, errorOf(voter).message]).toEqual([
      400,
      'NotVoter',
      'n9 is not a voter, so it cannot lead: name a voter.',
    ])
    const name = await post(leader, '?to=N%209')
    expect([name.status, errorOf(name).tag]).toEqual([400, 'BadRequest'])
    const query = await post(leader, '?from=n1')
    expect([query.status, errorOf(query).tag]).toEqual([400, 'BadRequest'])
    const read = await cluster.ask(leader, { path: '/v1/transfer' })
    expect([read.status, read.headers['allow']]).toEqual([405, 'POST'])
  })
})
