import { execFileSync, fork, spawn } from 'node:child_process'
import { appendFileSync, chownSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './children.js'
import { ask } from './front.js'
import type { Start } from './service.js'

/** PostgreSQL does not run as root. This is the user of Linux that owns no files. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}

const settings = `
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
synchronous_standby_names = 'ANY 1 (s0, s1)'
# All rows fit into its memory, as they do in the other systems.
shared_buffers = 512MB
`

/**
 * The service on a primary and two standbys, of which one must have synced each commit. `bin` is the folder of
 * PostgreSQL's programs, or empty if they are on the path. `transfers` says where the rule of a transfer runs.
 */
export const startPostgres =
  (bin: string, transfers: 'procedure' | 'transaction'): Start =>
  async ({ folder: cwd, ports, own }) => {
    if (user.uid !== undefined) chownSync(cwd, user.uid, user.gid)
    const [front, primary, ...standbys] = ports.slice(0, 4) as [number, number, number, number]
    const to = ['-h', '127.0.0.1', '-p', String(primary), '-U', 'bench']
    const run = (program: string, ...args: string[]): unknown => execFileSync(join(bin, program), args, { ...user, cwd, stdio: 'pipe' })
    const start = (data: string, port: number): unknown =>
      own(spawn(join(bin, 'postgres'), ['-D', data, '-p', String(port)], { ...user, cwd, stdio: 'ignore' }), 'SIGQUIT')
    own(fork(new URL('postgresFront.js', import.meta.url), [String(primary), String(front), transfers]))
    run('initdb', '-D', 'primary', '-U', 'bench', '-A', 'trust', '--no-locale', '-E', 'UTF8', '--no-sync')
    appendFileSync(join(cwd, 'primary', 'postgresql.conf'), settings)
    start('primary', primary)
    await until('PostgreSQL starts', () => new Promise((resolve) => resolve(Boolean(run('pg_isready', ...to)))))
    standbys.forEach((port, i) => {
      run('pg_basebackup', ...to, '-d', `application_name=s${i}`, '-D', `s${i}`, '-R', '-c', 'fast', '-C', '-S', `s${i}`, '--no-sync')
      start(`s${i}`, port)
    })
    await until('the standbys follow', async () => (await ask(front, 'standbys')) === 2)
    return { ports: [front] }
  }
