import { type ChildProcess, execFileSync, fork, spawn } from 'node:child_process'
import { appendFileSync, chownSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import { end, until } from './children.js'
import { ask } from './front.js'

/** PostgreSQL does not run as root. This is the user of Linux that owns no files. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}

/**
 * Runs the service on a primary and two standbys, of which one must have synced each commit. `bin` is the folder of
 * PostgreSQL's programs, or empty if they are on the path.
 */
export const withPostgres = <A>(bin: string, rows: number, use: (port: number) => Promise<A>): Promise<A> =>
  inDirectory(async (cwd) => {
    if (user.uid !== undefined) chownSync(cwd, user.uid, user.gid)
    const [front, primary, ...standbys] = (await freePorts(4)) as [number, number, number, number]
    const to = ['-h', '127.0.0.1', '-p', String(primary), '-U', 'bench']
    const run = (program: string, ...args: string[]): unknown => execFileSync(join(bin, program), args, { ...user, cwd, stdio: 'pipe' })
    const servers: ChildProcess[] = []
    const start = (data: string, port: number): unknown =>
      servers.push(spawn(join(bin, 'postgres'), ['-D', data, '-p', String(port)], { ...user, cwd, stdio: 'ignore' }))
    const service = fork(new URL('postgresFront.js', import.meta.url), [String(primary), String(front)])
    try {
      run('initdb', '-D', 'primary', '-U', 'bench', '-A', 'trust', '--no-locale', '-E', 'UTF8', '--no-sync')
      const settings = "listen_addresses = '127.0.0.1'\nunix_socket_directories = ''\nsynchronous_standby_names = 'ANY 1 (s0, s1)'\n"
      appendFileSync(join(cwd, 'primary', 'postgresql.conf'), settings)
      start('primary', primary)
      await until('PostgreSQL starts', () => new Promise((resolve) => resolve(Boolean(run('pg_isready', ...to)))))
      standbys.forEach((port, i) => {
        run('pg_basebackup', ...to, '-d', `application_name=s${i}`, '-D', `s${i}`, '-R', '-c', 'fast', '-C', '-S', `s${i}`)
        start(`s${i}`, port)
      })
      await until('the standbys follow', async () => (await ask(front, 'standbys')) === 2)
      await ask(front, 'fill', rows)
      return await use(front)
    } finally {
      await end([service])
      await end(servers, 'SIGQUIT')
    }
  })
