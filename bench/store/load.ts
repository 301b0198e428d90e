import { connect } from 'node:net'

export interface Load {
  readonly answered: number
  readonly failed: number
  readonly perSecond: number
  readonly p99Ms: number
}

export interface LoadOptions {
  readonly ports: ReadonlyArray<number>
  readonly rows: number
  readonly clients: number
  readonly seconds: number
}

/**
 * Each client has one connection, and adds 1 to a random account as soon as its last request is answered. It speaks
 * HTTP by hand, because `fetch` would take more of the two cores than the servers.
 */
export const load = async ({ ports, rows, clients, seconds }: LoadOptions): Promise<Load> => {
  const begunAt = performance.now()
  /** The answers, by their milliseconds. */
  const counts = new Uint32Array(60_000)
  let [answered, failed] = [0, 0]
  const client = (port: number): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1').on('error', reject)
      let [received, sentAt] = ['', 0]
      const send = (): void => {
        sentAt = performance.now()
        if (sentAt - begunAt < 1_000 * seconds) socket.write(`POST /add/${Math.floor(Math.random() * rows)} HTTP/1.1\r\nHost: a\r\n\r\n`)
        else socket.end(resolve)
      }
      socket.on('connect', send).on('data', (text: string) => {
        received += text
        const body = received.indexOf('\r\n\r\n') + 4
        if (body < 4 || received.length - body < Number(/content-length: (\d+)/i.exec(received)![1])) return
        if (received.startsWith('HTTP/1.1 200')) answered++
        else failed++
        counts[Math.min(counts.length - 1, Math.ceil(performance.now() - sentAt))]!++
        received = ''
        send()
      })
    })
  await Promise.all(Array.from({ length: clients }, (_, i) => client(ports[i % ports.length]!)))
  let below = 0
  const p99Ms = counts.findIndex((count) => (below += count) >= 0.99 * (answered + failed))
  return { answered, failed, perSecond: Math.round((1_000 * answered) / (performance.now() - begunAt)), p99Ms }
}
