import { afterEach, expect, it, jest } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { EMPTY } from 'rxjs'
import type { ReplicaHealth } from '../../streams/replica/health.js'
import { type Probes, probesOf } from '../../streams/replica/probes.js'
import { serveStore } from '../../streams/ws.js'
import { counter, storeCluster } from '../products/store/cluster.js'

afterEach(() => void jest.restoreAllMocks())

const error = new Error('EMFILE: too many open files')
const fail = (): never => {
  throw error
}
const healthy = () =>
  ({ isLive: true, isReady: false, reason: 'n2 is silent.', conditions: [], voters: [], failureTolerance: 0 }) as unknown as ReplicaHealth

const probing = (health: () => ReplicaHealth) => {
  const reported: string[] = []
  const probes = probesOf(health, { metrics$: EMPTY as never }, () => [], reported.push.bind(reported))
  const ask = async (handler: Probes['handleOperators'], url: string, hasNext = false) => {
    const writeHead = jest.fn()
    const body = await new Promise((end) =>
      handler({ method: 'GET', url }, { headersSent: false, writeHead, end }, hasNext ? () => end('ours') : undefined),
    )
    return { status: writeHead.mock.calls[0]?.[0], body }
  }
  return { ...probes, ask, reported }
}

const get = async (url: string, health: () => ReplicaHealth) => {
  const { ask, handleOperators, reported } = probing(health)
  return { ...(await ask(handleOperators, url)), reported }
}

it('a visitor learns only whether the replica is live and ready', async () => {
  const { ask, handle } = probing(healthy)
  const body = '{"isLive":true,"isReady":false}\n'
  expect(await Promise.all(['/livez', '/readyz?verbose', '/metrics', '/'].map((url) => ask(handle, url, true)))).toEqual([
    { status: 200, body },
    { status: 503, body },
    { body: 'ours' },
    { body: 'ours' },
  ])
})

it('an operator learns why, and gets a 404 for another path', async () => {
  expect(await get('/readyz', healthy)).toMatchObject({ status: 503, body: expect.stringContaining('n2 is silent.') })
  expect(await get('/', healthy)).toMatchObject({ status: 404 })
})

it.each([false, true])('a scrape of `handle` logs the remedy once, unless the metrics are read elsewhere (%s)', async (areRead) => {
  const { ask, handle, handleOperators, reported } = probing(healthy)
  if (areRead) await ask(handleOperators, '/metrics')
  for (const _ of [1, 2]) await ask(handle, '/metrics', true)
  expect(reported).toEqual(areRead ? [] : [expect.stringContaining('createServer(replica.handleOperators)')])
})

it('a scrape without free descriptors gets the metrics that need none', async () => {
  jest.spyOn(process, 'memoryUsage').mockImplementation(fail)
  expect(await get('/metrics', healthy)).toEqual({ status: 200, body: expect.stringContaining('rxraft_ready 1'), reported: [] })
})

it.each(['/metrics', '/livez', '/readyz'])('%s answers 500 after a throw, and reports it', async (url) => {
  expect(await get(url, fail)).toMatchObject({ status: 500, reported: [expect.stringContaining('EMFILE')] })
})

it('serveStore goes on when its server cannot accept a connection', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const [onTrouble, onError] = [jest.fn(), jest.fn()]
  const serving = serveStore(storeCluster({ counter }).start('n1'), { server, onTrouble, authenticate: () => true }).subscribe({
    error: onError,
  })
  server.emit('error', error)
  serving.unsubscribe()
  server.close()
  expect([onTrouble.mock.calls, onError.mock.calls]).toEqual([[[expect.stringContaining('EMFILE')]], []])
})
