import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { addShows } from './admin.ts'
import type { Settings } from './settings.ts'

const ids = ['n1', 'n2', 'n3']
const maxStarts = 5
const shows = [
  { id: 'hamlet', title: 'Hamlet', seats: 60 },
  { id: 'magic-flute', title: 'Die Zauberflöte', seats: 48 },
  { id: 'peony-pavilion', title: '牡丹亭', seats: 36 },
]

export const localPeers = (port: number): string => ids.map((id, i) => `${id}=127.0.0.1:${port + 100 + i}`).join()

/** Does what a platform does: it starts a replica again when it ends, and sends it SIGTERM when `stop` aborts. */
const supervise = async (program: string, env: NodeJS.ProcessEnv & { ID: string }, stop: AbortSignal): Promise<void> => {
  for (let starts = 1; !stop.aborted; starts++) {
    if (starts > maxStarts) throw new Error(`${env.ID} has ended ${maxStarts} times. Its log above says why.`)
    const child = spawn(process.execPath, ['--max-old-space-size=3072', program, 'replica'], { env, stdio: 'inherit' })
    const end = (): void => void child.kill('SIGTERM')
    stop.addEventListener('abort', end)
    await once(child, 'exit')
    stop.removeEventListener('abort', end)
    console.log(`${env.ID} has ended with ${String(child.signalCode ?? child.exitCode)}`)
    if (!stop.aborted) await setTimeout(1_000)
  }
}

/** Three replicas on this machine, each in a process of its own, with some shows on sale. */
export const runCluster = async (program: string, settings: Settings): Promise<void> => {
  const { PORT, DATA } = settings
  const [PEERS, ORIGINS] = [localPeers(PORT), ids.map((_, i) => `http://127.0.0.1:${PORT + i}`)]
  const shared = { ...process.env, PEERS, ORIGINS: ORIGINS.join() }
  const stopping = new AbortController()
  const stop = (): void => stopping.abort()
  process.on('SIGTERM', stop).on('SIGINT', stop).on('exit', stop)

  const openShows = async (): Promise<void> => {
    await addShows({ ...settings, PEERS }, 'box/opened', shows)
    console.log(`Open ${ORIGINS.join(' or ')}`)
  }
  const ended = Promise.all(
    ids.map((ID, i) => supervise(program, { ...shared, ID, PORT: String(PORT + i), DATA: join(DATA, ID) }, stopping.signal)),
  )
  await Promise.race([ended, openShows()])
  await ended
  process.exit() // `openShows` may still wait.
}
