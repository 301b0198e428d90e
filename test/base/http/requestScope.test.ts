import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { asyncScheduler, of, throwError, timer } from 'rxjs'
import { readBody } from '../../../streams/base/http/body.js'
import { bugReporter } from '../../../streams/base/http/bugs.js'
import type { Handle } from '../../../streams/base/http/pipelining.js'
import { scoped, subscribeFor } from '../../../streams/base/http/requestScope.js'
import { writeChunks } from '../../../streams/base/http/writeChunks.js'
import { ask, errorOf } from '../../products/kv/rest/httpCluster.js'

const bug = (): never => {
  throw new Error('a bug')
}
const bounds = { maxBytes: 10, maxBufferedBytes: 10, buffered: { bytes: 0 } }

const handlers: Readonly<Record<string, Handle>> = {
  '/handler': bug,
  '/body': (req, res) => readBody(req, res, bounds, bug, bug),
  '/value': (_, res) => subscribeFor(res, timer(0), bug),
  '/stream': (_, res) => subscribeFor(res, throwError(bug), () => undefined),
  '/error': (_, res) =>
    subscribeFor(
      res,
      throwError(() => new Error('expected')),
      { error: bug },
    ),
  '/completion': (_, res) => subscribeFor(res, of(), { complete: bug }),
  '/slices': (_, res) => {
    const slices = (function* () {
      yield 'a'
      bug()
    })()
    writeChunks(asyncScheduler, res, slices, { begin: () => undefined, end: () => undefined }, () => res.end())
  },
}

const reported: unknown[] = []
const server = createServer(
  scoped(
    (error) => reported.push(error),
    (req, res) => handlers[req.url!]!(req, res),
  ),
)
const post = (path: string) => ask(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, { method: 'POST', path, body: 'a' })
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'))
afterAll(() => void server.close())

describe('a bug in a request', () => {
  it.each(['/handler', '/body', '/value', '/stream', '/error', '/completion'])('gives 500, and is reported: %s', async (path) => {
    const answer = await post(path)
    expect([answer.status, errorOf(answer).tag, reported.splice(0)]).toEqual([500, 'InternalError', [new Error('a bug')]])
  })

  it('breaks off an answer that has begun', async () => {
    await expect(post('/slices')).rejects.toMatchObject({ code: 'ECONNRESET' })
    expect(reported.splice(0)).toEqual([new Error('a bug')])
  })

  it('is one line without control characters, also if a client repeats it', () => {
    const lines: string[] = []
    const error = new Error('no key \u001b[2J\nhere')
    const report = bugReporter((line) => lines.push(line))
    report(error)
    report(error)
    expect(lines).toEqual([expect.stringMatching(/^[^\p{Cc}]*no key \[2J here[^\p{Cc}]*$/u)])
  })
})
