import { createServer } from 'node:http'
import { callCounter } from './calls.js'
import { countTraffic, type Traffic } from './traffic.js'

/** The operations of a service. Each gets the numbers at the end of its path. */
export type Operations = Readonly<Record<string, (first: number, second: number) => Promise<unknown>>>

/** The same HTTP server in front of each system: `POST /add/7` runs `add(7)`, and answers with its JSON. */
export const serve = (port: number, operations: Operations): void => {
  // Counting takes time, so only the first question starts it.
  let traffic: Traffic | undefined
  const all: Operations = {
    ping: () => Promise.resolve(),
    traffic: () => Promise.resolve((traffic ??= countTraffic(port))),
    ...callCounter(),
    ...operations,
  }
  const server = createServer(({ url = '' }, response) => {
    const [, name = '', first, second] = url.split('/')
    all[name]!(Number(first), Number(second)).then(
      (result) => response.end(JSON.stringify(result ?? null)),
      (error: unknown) => {
        console.error(String(error))
        response.writeHead(500, { 'content-length': 0 }).end()
      },
    )
  })
  server.keepAliveTimeout = 0
  server.listen({ port, host: '127.0.0.1', backlog: 4_096 })
  process.on('disconnect', () => process.exit())
}

/** Runs an operation of the service at a port. Rejects if it fails, or if the service does not listen yet. */
export const ask = async <T>(port: number, name: string, argument = 0): Promise<T> => {
  const response = await fetch(`http://127.0.0.1:${port}/${name}/${argument}`, { method: 'POST', signal: AbortSignal.timeout(300_000) })
  if (!response.ok) throw new Error(`${name} has failed at port ${port}`)
  return (await response.json()) as T
}
