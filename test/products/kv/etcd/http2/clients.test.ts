import { afterAll, beforeAll, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { once } from 'node:events'
import { type ClientHttp2Session, connect } from 'node:http2'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { Headers } from '../../../../../streams/products/kv/etcd/http2/request.js'
import { echo, echoing } from './dialogue.js'

/* Node's own client of HTTP/2 beside this server. */

let server: Server
let client: ClientHttp2Session
let seen: Headers
beforeAll(async () => {
  const onStream: Parameters<typeof echoing>[1] = {
    onStream: (stream) => {
      seen = stream.headers
      echo(stream)
    },
  }
  server = createServer((socket) => void echoing(socket, onStream)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  client = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
})
afterAll(() => {
  client.destroy()
  server.close()
})

const asked = async (body: Uint8Array, headers: Readonly<Record<string, string>> = {}): Promise<Buffer> => {
  const request = client.request({ ':method': 'POST', ':path': '/echo', ...headers })
  request.end(body)
  return buffer(request)
}

it('gets back what it sends, many at once and of any length', async () => {
  const bodies = [1, 16_384, 65_535, 65_536, 3_000_000, 7].map((length, i) => Buffer.alloc(length, i + 1))
  const answers = await Promise.all(bodies.map((body) => asked(body)))
  expect(answers.map((answer, i) => answer.equals(bodies[i]!))).toEqual(bodies.map(() => true))
})

it('may want no table for headers', async () => {
  const { port } = server.address() as AddressInfo
  const other = connect(`http://127.0.0.1:${port}`, { settings: { headerTableSize: 0 } })
  const answers = [1, 2].map((byte) => buffer(other.request({ ':method': 'POST', ':path': '/echo' }).end(Buffer.of(byte))))
  expect(await Promise.all(answers)).toEqual([Buffer.of(1), Buffer.of(2)])
  other.destroy()
})

it('is understood, whatever it says', async () => {
  const name = fc.stringMatching(/^x-[a-z0-9]{1,20}$/u)
  const value = fc.stringMatching(/^[!-~]([ -~]{0,60}[!-~])?$/u)
  await fc.assert(
    fc.property(fc.dictionary(name, value, { maxKeys: 8 }), async (headers) => {
      await asked(Buffer.of(1), headers)
      expect(seen).toMatchObject(headers)
    }),
    { numRuns: 300 },
  )
})
