import { execFileSync, fork, spawn } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './children.js'
import { ask } from './front.js'
import type { Start } from './service.js'

const settings = ['--bind', '127.0.0.1', '--save', '', '--appendonly', 'yes', '--appendfsync', 'always', '--repl-diskless-sync-delay', '0']

/** The service on a primary and two replicas. The primary and one replica must have synced each write. */
export const startValkey =
  (program: string): Start =>
  async ({ folder, ports, own }) => {
    execFileSync(program, ['--version']) // It throws if there is no such program.
    const front = ports[3]!
    for (const n of [0, 1, 2]) {
      const cwd = join(folder, `n${n}`)
      mkdirSync(cwd)
      const role = n === 0 ? [] : ['--replicaof', '127.0.0.1', String(ports[0])]
      own(spawn(program, [...settings, '--port', String(ports[n]), ...role], { cwd, stdio: 'ignore' }))
    }
    own(fork(new URL('valkeyFront.js', import.meta.url), [String(ports[0]), String(front)]))
    await until('the replicas of Valkey follow', async () => (await ask(front, 'replicas')) === 2)
    return { ports: [front] }
  }
