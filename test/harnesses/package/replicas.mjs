import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'

/* Processes of a program that calls `openStore`. The argument is the first of three free ports. */

const port = Number(process.argv[2])
export const ids = ['n1', 'n2', 'n3']
const PEERS = ids.map((id, i) => `${id}=127.0.0.1:${port + i}`).join()
const SECRET = 'a secret that has 32 characters.'
const running = new Map()
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')))

/** The lines of standard output of all processes. */
export const lines = []
let errors = ''

export const start = (file, ID, env = {}) => {
  const child = spawn(process.execPath, [file], { env: { ...process.env, ID, PEERS, SECRET, ...env } })
  let rest = ''
  child.stdout.on('data', (text) => {
    const all = (rest + text).split('\n')
    rest = all.pop()
    lines.push(...all)
  })
  child.stderr.on('data', (text) => (errors += text))
  running.set(ID, child)
}

export const stop = async (id, signal = 'SIGKILL') => {
  const child = running.get(id)
  if (child.kill(signal)) await once(child, 'exit')
  running.delete(id)
}

/** The first result of `look` that is true. A failure counts as none. */
export const until = async (what, look) => {
  for (const end = Date.now() + 60_000; Date.now() < end; await setTimeout(50)) {
    const found = await Promise.resolve()
      .then(look)
      .catch(() => null)
    if (found) return found
  }
  throw new Error(`Not within a minute: ${what}\n${lines.join('\n')}\n${errors}`)
}

/** What `rxraft status` says. */
export const status = async () => {
  const args = ['node_modules/rxraft/bin/rxraft.js', 'status', '--json', '--replicas', PEERS]
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...process.env, RXRAFT_SECRET: SECRET } })
  return JSON.parse(stdout)
}
