import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'

/* Three replicas on this machine. As a platform does, it starts one again that has failed or was killed. */

const port = Number(process.env['PORT'] ?? 8081)
const metricsPort = Number(process.env['METRICS_PORT'] ?? port + 200)
const ids = ['n1', 'n2', 'n3']
const PEERS = ids.map((id, i) => `${id}=127.0.0.1:${port + 100 + i}`).join()
const ORIGINS = ids.map((_, i) => `http://127.0.0.1:${port + i}`).join()
const maxStarts = 5

const stopping = new AbortController()
const stop = (): void => stopping.abort()
process.on('SIGTERM', stop).on('SIGINT', stop).on('exit', stop)

const supervise = async (ID: string, i: number): Promise<void> => {
  const env = { ...process.env, ID, PEERS, ORIGINS, PORT: String(port + i), METRICS_PORT: String(metricsPort + i), DATA: `data/${ID}` }
  for (let starts = 1; !stopping.signal.aborted; starts++) {
    if (starts > maxStarts) throw new Error(`${ID} has ended ${maxStarts} times. Its log above says why.`)
    const child = fork(new URL('replica.ts', import.meta.url), { env })
    stopping.signal.addEventListener('abort', () => child.kill())
    await once(child, 'exit')
    console.log(`${ID} has ended with ${String(child.signalCode ?? child.exitCode)}`)
    await pause(1_000)
  }
}

await Promise.all(ids.map(supervise))
