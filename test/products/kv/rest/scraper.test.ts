import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { httpCluster, type HttpCluster } from './httpCluster.js'

let cluster: HttpCluster
let leader: string
beforeAll(async () => {
  const users = [
    { name: 'operator', token: 'of-the-operator', may: ['operate'] },
    { name: 'reader', token: 'of-the-reader', may: ['read'] },
  ] as const
  cluster = await httpCluster({ users }, { keepsLeader: true })
  leader = await cluster.leader()
})
afterAll(() => cluster.close())

const statuses = async (logins: ReadonlyArray<string>, path = '/metrics'): Promise<ReadonlyArray<number>> => {
  const headersOf = (login: string) => ({ authorization: `Basic ${Buffer.from(login).toString('base64')}` })
  const answers = await Promise.all(logins.map((login) => cluster.ask(leader, { path, headers: headersOf(login) })))
  return answers.map(({ status }) => status)
}

it('the metrics take the name and the token of a user of the file', async () => {
  expect(await statuses(['reader:of-the-reader', 'operator:of-the-operator', 'other:of-the-reader', 'reader'])).toEqual([
    200, 403, 401, 401,
  ])
})

it('the metrics, and nothing else, take the name and the password of a user of the store', async () => {
  const headers = { authorization: 'Bearer of-the-operator' }
  for (const change of [
    { type: 'addUser', name: 'root' },
    { type: 'grantRole', user: 'root', role: 'root' },
    { type: 'addUser', name: 'prometheus', password: 'ä:b' },
    { type: 'enable' },
  ])
    expect(await cluster.ask(leader, { method: 'POST', path: '/v1/auth', body: JSON.stringify(change), headers })).toMatchObject({
      status: 200,
    })
  expect(await statuses(['prometheus:ä:b', 'prometheus:ä', 'root:', 'reader:of-the-reader'])).toEqual([200, 401, 401, 401])
  expect(await statuses(['prometheus:ä:b'], '/v1/status')).toEqual([401])
})
