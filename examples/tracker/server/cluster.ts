import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'

/* Three replicas on this machine. As a platform does, it starts one again that has ended. */

const port = Number(process.env['PORT'] ?? 8081)
const metricsPort = Number(process.env['METRICS_PORT'] ?? port + 200)
const ids = ['n1', 'n2', 'n3']
const PEERS = ids.map((id, i) => `${id}=127.0.0.1:${port + 100 + i}`).join()
const ORIGINS = ids.map((_, i) => `http://127.0.0.1:${port + i}`).join()
const maxFailures = 5

const stopping = new AbortController()
const stop = (): void => stopping.abort()
process.on('SIGTERM', stop).on('SIGINT', stop).on('exit', stop)

const supervise = async (ID: string, i: number): Promise<void> => {
  const env = { ...process.env, ID, PEERS, ORIGINS, PORT: String(port + i), METRICS_PORT: String(metricsPort + i), DATA: `data/${ID}` }
  for (let failures = 0; failures < maxFailures;) {
    if (stopping.signal.aborted) return
    const child = fork(new URL('replica.ts', import.meta.url), { env })
    const end = (): void => void child.kill()
    stopping.signal.addEventListener('abort', end)
    await once(child, 'exit')
    stopping.signal.removeEventListener('abort', end)
    console.log(`${ID} has ended with ${String(child.signalCode ?? child.exitCode)}`)
    failures = child.exitCode ? failures + 1 : 0
    await pause(1_000)
  }
  console.log(`${ID} has failed ${maxFailures} times in a row, and stays down. Its log above says why.`)
  process.exitCode = 1
}

await Promise.all(ids.map(supervise))
