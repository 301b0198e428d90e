import { afterEach, expect, it, jest } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { EMPTY } from 'rxjs'
import type { ReplicaHealth } from '../../streams/open/health.js'
import { probesOf } from '../../streams/open/probes.js'
import { serveStore } from '../../streams/ws.js'
import { counter, storeCluster } from '../store/cluster.js'

afterEach(() => void jest.restoreAllMocks())

const error = new Error('EMFILE: too many open files')
const fail = (): never => {
  throw error
}
const healthy = () => ({ isReady: true, conditions: [], voters: [], failureTolerance: 0 }) as unknown as ReplicaHealth

const get = async (url: string, health: () => ReplicaHealth) => {
  const [writeHead, reportBug] = [jest.fn(), jest.fn()]
  const { handle } = probesOf(health, { metrics$: EMPTY as never }, () => [], reportBug)
  const body = await new Promise((end) => handle({ method: 'GET', url }, { headersSent: false, writeHead, end }))
  return { status: writeHead.mock.calls[0]![0], body, reported: reportBug.mock.calls.flat() }
}

it('a scrape without free descriptors gets the metrics that need none', async () => {
  jest.spyOn(process, 'memoryUsage').mockImplementation(fail)
  expect(await get('/metrics', healthy)).toEqual({ status: 200, body: expect.stringContaining('rxraft_ready 1'), reported: [] })
})

it.each(['/metrics', '/livez', '/readyz'])('%s answers 500 after a throw, and reports it', async (url) => {
  expect(await get(url, fail)).toMatchObject({ status: 500, reported: [error] })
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
