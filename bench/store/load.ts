import { connect } from 'node:net'
import type { Request } from './workloads.js'

export interface Load {
  readonly answered: number
  readonly failed: number
  readonly perSecond: number
  readonly medianMs: number
  readonly p99Ms: number
}

export interface LoadOptions {
  readonly ports: ReadonlyArray<number>
  readonly request: Request
  readonly clients: number
  readonly seconds: number
}

/** Each client sends a request as soon as its last one is answered. Those in flight at the end count too. */
export const load = async ({ ports, request, clients, seconds }: LoadOptions): Promise<Load> => {
  // Only one replica leads. So a client that is alone asks each in turn.
  const portsOf = (client: number): ReadonlyArray<number> => (clients === 1 ? ports : [ports[client % ports.length]!])
  const all = Array.from({ length: clients }, (_, client) => portsOf(client).map(connection))
  // A busy Node accepts connections slowly. So the clock starts when each has had an answer.
  await Promise.all(all.flat().map(({ post }) => post('/ping')))
  const begunAt = performance.now()
  const times: number[] = []
  let failed = 0
  const client = async (own: ReadonlyArray<Connection>): Promise<void> => {
    for (let turn = 0, sentAt = performance.now(); sentAt - begunAt < 1_000 * seconds; turn++) {
      if (!(await own[turn % own.length]!.post(request()))) failed++
      const answeredAt = performance.now()
      times.push(answeredAt - sentAt)
      sentAt = answeredAt
    }
  }
  await Promise.all(all.map(client))
  const answered = times.length - failed
  const perSecond = Math.round((1_000 * answered) / (performance.now() - begunAt))
  for (const { end } of all.flat()) end()
  const sorted = Float64Array.from(times).sort()
  const quantile = (share: number, digits: number): number => Number((sorted[Math.floor(share * sorted.length)] ?? 0).toFixed(digits))
  return { answered, failed, perSecond, medianMs: quantile(0.5, 2), p99Ms: quantile(0.99, 1) }
}

interface Connection {
  /** Resolves with true if the status of the answer is 200. */
  readonly post: (path: string) => Promise<boolean>
  readonly end: () => void
}

/** It speaks HTTP by hand, because `fetch` would take more processor time than the servers. */
const connection = (port: number): Connection => {
  let received = ''
  let waiting: { readonly resolve: (isOk: boolean) => void; readonly reject: (error: Error) => void }
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    .setEncoding('latin1')
    .on('error', (error) => waiting.reject(error))
    .on('end', () => waiting.reject(new Error(`the service at port ${port} has ended`)))
    .on('data', (text: string) => {
      received += text
      const body = received.indexOf('\r\n\r\n') + 4
      if (body < 4 || received.length - body < Number(/content-length: (\d+)/i.exec(received)![1])) return
      waiting.resolve(received.startsWith('HTTP/1.1 200'))
      received = ''
    })
  return {
    post: (path) =>
      new Promise((resolve, reject) => {
        waiting = { resolve, reject }
        socket.write(`POST ${path} HTTP/1.1\r\nHost: a\r\n\r\n`)
      }),
    end: () => void socket.destroy(),
  }
}
