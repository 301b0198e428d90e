import { afterAll, expect, it, jest } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { openStore } from '../../../streams/node.js'
import { type Migration, slice } from '../../../streams/store.js'
import { failureText } from '../../../streams/products/store/jobs/runs.js'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from './site.js'

const site = new Site()
afterAll(() => site.close())

const bell = slice({ name: 'bell', initial: 0, reducers: (reducer) => ({ rung: reducer((count) => count + 1) }) })

/** A replica with one booking and the default log, whose migration has failed. */
const failedAt = async (migrate: Migration) => {
  const { id, data } = site.optionsOf('n1')
  const options = { id, data, peers: 'local', recorderBytes: 0, slices: { box } }
  const former = await site.open(id, options)
  await former.dispatch(box.booked([{ id: 'b1', owner: 'ann', seat: 1 }])).result()
  await lastValueFrom(former.close())
  const logged: string[] = []
  const warn = jest.spyOn(console, 'warn').mockImplementation((line: string) => void logged.push(line))
  const store = await openStore({ ...options, version: 2, migrations: { 2: migrate } })
  site.opened.push(store)
  await until(() => logged.some((line) => line.includes('failed')))
  warn.mockRestore()
  return { store, log: logged.join('\n') }
}

it('a migration that forgets a slice with a table fails, and the metrics show that', async () => {
  const { store, log } = await failedAt(() => ({}))
  expect(log).toContain('It leaves out the slice box')
  expect(store.getState().box.bookings.size).toBe(1)
  expect(await store.metrics()).toMatch(/rxraft_state_version 1\n.*rxraft_state_next_version\{stage="Failed"\} 2\n/s)
}, 60_000)

it('the text of an error forges no line of a log, and steers no terminal', async () => {
  const error = new Error('Zoë\n\x1b[2J')
  const { log } = await failedAt(() => {
    throw error
  })
  for (const text of [log, failureText(error)]) expect(text).toContain('Zoë\\n\\x1b[2J')
}, 60_000)

it('the command line says what is wrong with a mistyped command', async () => {
  const peers = peersAt(await freePorts(1))
  site.opened.push(await openStore({ ...site.optionsOf('n1'), peers, slices: { bell } }))
  const rxraft = (line: string) => start({ RXRAFT_REPLICAS: peers }, line).ended
  for (const line of ['follow rung', 'dispatch bell/run'])
    expect(await rxraft(line)).toMatchObject({ code: 1, message: expect.stringContaining('It has bell/rung.') })
  expect(await rxraft('dispatch bell/rung 1')).toMatchObject({ code: 1, message: 'bell/rung: it takes no payload' })
  expect(await rxraft('dispatch bell/rung')).toMatchObject({ code: 0 })
}, 60_000)

it('the command line passes over a replica whose code lacks the slice of a command', async () => {
  const ports = await freePorts(3)
  const peers = peersAt(ports)
  const withBell = (id: string) => openStore({ ...site.optionsOf(id), peers, slices: { box, bell } })
  const withoutBell = openStore({ ...site.optionsOf('n1'), peers, slices: { box }, electionPriority: 0 })
  const [n1, n2, n3] = await Promise.all([withoutBell, withBell('n2'), withBell('n3')])
  site.opened.push(n1, n2, n3)
  // The election timers run while the replicas bootstrap, so the priority does not decide the first election.
  await until(() => n1.health().isReady)
  if (n1.health().leader === 'n1') n1.raft.transferLeadership('n2')
  await until(() => /n2|n3/.test(n2.health().leader ?? ''))
  await n2.dispatch(bell.rung()).result()
  await until(() => Object.hasOwn(n1.getState(), 'bell'))

  expect(await start({ RXRAFT_REPLICAS: peers }, 'dispatch bell/rung').ended).toMatchObject({ code: 0 })
  expect(await start({ RXRAFT_REPLICAS: peers }, 'dispatch bel/rung').ended).toMatchObject({
    message: expect.stringContaining('bell/rung'),
  })
  for (const line of ['follow bel', 'dispatch bell/rung'])
    expect(await start({ RXRAFT_REPLICAS: peersAt(ports.slice(0, 1)) }, line).ended).toMatchObject({
      code: 1,
      reason: 'InvalidCommand',
      message: expect.stringContaining('lacks slices of the state (bell)'),
    })
}, 60_000)
