import { execFileSync, fork, spawn } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import { end, until } from './children.js'
import { ask } from './front.js'

const settings = ['--bind', '127.0.0.1', '--save', '', '--appendonly', 'yes', '--appendfsync', 'always', '--repl-diskless-sync-delay', '0']

/** Runs the service on a primary and two replicas. The primary and one replica must have synced each write. */
export const withValkey = <A>(program: string, rows: number, use: (port: number) => Promise<A>): Promise<A> =>
  inDirectory(async (folder) => {
    execFileSync(program, ['--version']) // It throws if there is no such program.
    const [front, ...ports] = (await freePorts(4)) as [number, number, number, number]
    const servers = ports.map((port, n) => {
      const cwd = join(folder, `n${n}`)
      mkdirSync(cwd)
      const role = n === 0 ? [] : ['--replicaof', '127.0.0.1', String(ports[0])]
      return spawn(program, [...settings, '--port', String(port), ...role], { cwd, stdio: 'ignore' })
    })
    const service = fork(new URL('valkeyFront.js', import.meta.url), [String(ports[0]), String(front)])
    try {
      await until('the replicas of Valkey follow', async () => (await ask(front, 'replicas')) === 2)
      await ask(front, 'fill', rows)
      return await use(front)
    } finally {
      await end([service, ...servers])
    }
  })
