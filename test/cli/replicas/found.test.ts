import { afterAll, expect, it } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { utf8 } from '../../../streams/index.js'
import { openRaft } from '../../../streams/node.js'
import { resolvedReplica } from '../../../streams/replica/options.js'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())
const ports = await freePorts(4)
const secret = 's'.repeat(32)

/** The command line that a replica's reason names, without the name of the program. */
const commandIn = (reason: string | null): string => /`rxraft (found [^`]+)`/.exec(reason ?? '')![1]!

it.each([
  ['local', true],
  ['n1=127.0.0.1:1,n2=localhost:2,n3=[::1]:3', true],
  ['n1=127.0.0.1:1,n2=127.0.0.1:2,n3=192.0.2.3:3', false],
  ['n1,n2,n3', false],
  ['n1=192.0.2.1', false],
])('the founders %s found by themselves: %s, unless `mayFound` is given', (peers, byDefault) => {
  const mayFoundWith = (mayFound?: boolean) => resolvedReplica({ id: 'n1', data: 'data', secret, peers, mayFound }).mayFound
  expect([mayFoundWith(), mayFoundWith(true), mayFoundWith(false)]).toEqual([byDefault, true, false])
})

it('the command that a replica names founds its cluster, only with the secret, and only once', async () => {
  const options = { peers: peersAt(ports.slice(0, 3)), secret, mayFound: false }
  const n1 = await site.open('n1', options)
  const command = commandIn(n1.health().reason)
  expect(command).toBe(`found --replicas ${options.peers}`)
  for (const env of [{}, { RXRAFT_SECRET: 'x'.repeat(32) }])
    expect(await start(env, command).ended).toMatchObject({ code: 1, reason: 'Denied' })
  const early = await start({ RXRAFT_SECRET: secret }, `${command} --timeout-ms 2000`).ended
  expect(early).toMatchObject({ code: 1, reason: 'NotFounded', message: expect.stringContaining('none of n2 and n3') })

  for (const id of ['n2', 'n3']) await site.open(id, options)
  const founded = await start({ RXRAFT_SECRET: secret }, command).ended
  expect(founded).toMatchObject({ code: 0, isNew: true, out: expect.stringContaining('is founded') })
  await n1.dispatch(box.noted('kept')).result()
  const again = await start({ RXRAFT_SECRET: secret }, command).ended
  expect(again).toMatchObject({ code: 0, isNew: false, out: expect.stringContaining('Nothing was changed') })
  expect(await n1.read((state) => state.box.note)).toBe('kept')
}, 60_000)

it.each(['local', peersAt(ports.slice(3))])(
  'a single founder of `openRaft` with the peers %s waits for the command, and restarts without it',
  async (peers) => {
    const options = { ...site.optionsOf('n1'), peers, mayFound: false, codec: utf8 }
    const first = await openRaft(options)
    site.opened.push(first)
    expect(await start({}, commandIn(first.health().reason)).ended).toMatchObject({ code: 0, isNew: true })
    await first.propose('kept').result()
    await lastValueFrom(first.close())
    const second = await openRaft(options)
    site.opened.push(second)
    await until(() => second.health().isReady)
  },
  60_000,
)
