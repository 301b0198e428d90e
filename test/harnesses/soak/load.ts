import { Agent, request } from 'node:http'
import { WebSocket } from 'ws'
import * as library from '../../../streams/store.js'
import { appOf, keys } from './app.js'

const agent = new Agent({ keepAlive: true })

/** Gives the body, or null for a failure. A reader of a stream hangs up at the head of the answer. */
export const send = (port: number, method: string, path: string, body?: string): Promise<string | null> =>
  new Promise((resolve) => {
    const isStream = path.startsWith('/v1/watch')
    const asked = request({ host: '127.0.0.1', port, method, path, agent: !isStream && agent, timeout: 30_000 }, (response) => {
      let text = ''
      response.on('data', (piece: Buffer) => (text += piece.toString()))
      response.on('close', () => resolve([200, 404].includes(response.statusCode!) ? text : null))
      if (isStream) response.destroy()
    })
    asked.on('timeout', () => asked.destroy())
    asked.on('error', () => resolve(null)).end(body)
  })

const { notes, slices } = appOf(library)
type Queries = ReturnType<typeof appOf>['queries']

/** A page opens, asks, writes, and leaves. */
const visit = async (port: number, key: string): Promise<unknown> => {
  const url = `ws://127.0.0.1:${port}`
  const remote = library.remoteQueries<Queries>()
  const page = library.connectStore<typeof slices, Queries>({ url, slices, token: key, webSocket: WebSocket, queries: remote })
  const deadline = { signal: AbortSignal.timeout(30_000) }
  return page
    .query('note', key, deadline)
    .then(() => page.dispatch(notes.written([key, 'from a page']), deadline).result())
    .then(
      () => true,
      () => null,
    )
    .finally(() => page.close())
}

const keyBy = (random: () => number): string => `k${Math.floor(random() * keys)}`

const write = (port: number, random: () => number): Promise<unknown> =>
  send(port, 'PUT', `/v1/kv/${keyBy(random)}`, 'x'.repeat(1 + Math.floor(random() * 500)))

/** Gives false if it has failed. */
export const writeOnce = async (port: number, random: () => number): Promise<boolean> => (await write(port, random)) !== null

/** One request of the mix. Gives false if it has failed. */
export const askOnce = async (port: number, hasPages: boolean, random: () => number): Promise<boolean> => {
  const key = keyBy(random)
  const mix: ReadonlyArray<readonly [upTo: number, ask: () => Promise<unknown>]> = [
    [0.3, () => send(port, 'GET', '/readyz')],
    [0.6, () => send(port, 'GET', '/livez')],
    [0.62, () => send(port, 'GET', '/metrics')],
    [0.64, () => send(port, 'GET', '/v1/watch?prefix=k1')],
    [hasPages ? 0.645 : 0, () => visit(port, key)],
    [0.85, () => send(port, 'GET', `/v1/kv/${key}`)],
    [1, () => write(port, random)],
  ]
  const drawn = random()
  return (await mix.find(([upTo]) => drawn < upTo)![1]()) !== null
}
