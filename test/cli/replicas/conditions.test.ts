import { afterAll, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { lastValueFrom } from 'rxjs'
import { json, scanMachine } from '../../../streams/index.js'
import { openRaft } from '../../../streams/node.js'
import { freePorts } from '../../e2e/processes.js'
import { peersAt, Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())

const notPositive = t.refinement(t.number, (n) => n <= 0)

it('followers that cannot decode the state show in the status, the metrics and the tolerance, and get no lead', async () => {
  const peers = peersAt(await freePorts(3))
  const open = async (id: string, codec: t.Type<number>) => {
    const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0, { codec: json(codec) })
    const server = await openRaft({ ...site.optionsOf(id), peers, stateMachine })
    site.opened.push(server)
    return server
  }
  const servers = await Promise.all([open('n1', t.number), open('n2', notPositive), open('n3', notPositive)])
  const [n1, n2] = servers
  const rxraft = (line: string) => start({ RXRAFT_REPLICAS: peers }, line).ended
  await until(() => servers.every((server) => server.health().isReady))
  await rxraft('transfer --to n1')
  await until(() => n1.health().failureTolerance === 1)
  await n1.propose(1).result()
  await until(() => n1.health().failureTolerance === 0)

  expect(n2.health().conditions).toEqual([{ _tag: 'Unreadable', message: expect.stringContaining('cannot decode') }])
  expect((await n2.metrics()).match(/^rxraft_condition.* 1$/gm)).toEqual(['rxraft_condition{condition="Unreadable"} 1'])
  expect((await rxraft('status')).out).toMatch(/^n2: The codec.* Meanwhile n2 is not ready\.$/m)
  expect(await rxraft('transfer --to n2')).toMatchObject({ reason: 'CannotLead' })

  const closed$ = n1.close()
  expect(n1.health()).toMatchObject({ isReady: false, reason: 'n1 is closing.' })
  await lastValueFrom(closed$)
}, 30_000)
