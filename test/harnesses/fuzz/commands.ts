import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { inspect } from 'node:util'
import { map, NEVER, timer } from 'rxjs'
import type { CommandSpec } from '../../../cli/command.js'
import { type Described, described, flagOf } from '../../../cli/config/names.js'
import type { Io } from '../../../cli/io.js'
import { run } from '../../../cli/program.js'
import { specs } from '../../../cli/specs/all.js'
import { seeded } from '../../../streams/testing/random.js'
import { httpMachines } from '../../products/kv/shards/httpMachines.js'
import { bodies } from './samples.js'
import { mangledJson, oneOf, type Random, texts } from './values.js'

/** A process cannot be given these. */
const typeable = texts.filter((text) => !/[\0\ud800]/u.test(text))

/** They start workers from the build, and no server is involved. */
const leftOut = /^(sim|lab)\b/
/** A wrong address would reach another program. */
const addresses = /^--(endpoints|replicas|peers|listen|port-base|servers|etcd-port|etcd-shards|timeout-ms)\b/

const actions: Readonly<Record<string, ReadonlyArray<string>>> = {
  shards: ['divide', 'join', 'drain', 'leave', 'move'],
  member: ['list', 'add', 'remove', 'promote', 'demote', 'move', 'readmit'],
  lease: ['grant', 'revoke', 'renew', 'show'],
  user: ['add', 'delete', 'list', 'get', 'passwd', 'grant-role', 'revoke-role'],
  role: ['add', 'delete', 'list', 'get', 'grant-permission', 'revoke-permission'],
  auth: ['status', 'enable', 'disable'],
  archive: ['list', 'log', 'backup', 'verify', 'forget'],
}

/** A command line for `spec`. All its paths are in `folder`. */
const commandLine = ({ usage, options, settings }: CommandSpec, folder: string, random: Random): ReadonlyArray<string> => {
  const [name, ...places] = usage.split(' ')
  const valueOf = (place: string): string => {
    if (/file|dir|path|place|trace/i.test(place))
      return join(folder, oneOf(['', 'text', 'text/below', 'new', 'n1', 'büro', 'x'.repeat(300)], random))
    if (place === '<json>') return mangledJson(oneOf(bodies['/v1/txn']!, random), random)
    if (place.includes('action') && random() < 0.9) return oneOf(actions[name!]!, random)
    // No name becomes an address of another host.
    return random() < 0.4 ? oneOf(['1', '2', '1000'], random) : oneOf(typeable, random).replace('host:7501', '127.0.0.1:1')
  }
  const ofSettings = settings.map((setting): string => {
    const { value }: Described = described[setting]
    return value === null ? flagOf(setting) : `${flagOf(setting)} <${value}>`
  })
  const known = [...options.map(([flag]) => flag), ...ofSettings, '--json'].filter((flag) => !addresses.test(flag))
  const flags = Array.from({ length: Math.floor(random() * 3) }, () => oneOf(known, random).split(' '))
  const given = places.filter((place) => !place.includes('command') && (place.startsWith('<') || random() < 0.8))
  return [name!, ...flags.map(([flag, place]) => (place === undefined ? flag! : `${flag!}=${valueOf(place)}`)), '--', ...given.map(valueOf)]
}

/** A command that goes on is interrupted after this time. */
const timeoutMs = 300

/**
 * Runs each command `rounds` times with wrong arguments, at a server that serves and then stops. Gives the command
 * lines that ended with a stack and not with a sentence, and the reason of the server if it stopped by itself.
 */
export const fuzzCommands = async (seed: number, rounds: number): Promise<ReadonlyArray<string>> => {
  const random = seeded(seed)
  const folder = mkdtempSync(join(tmpdir(), 'rxraft-fuzz-'))
  writeFileSync(join(folder, 'text'), 'one\n{"two":1e999}\n')
  const findings: string[] = []
  const { urls, servers, close } = await httpMachines(['n1'])
  servers[0]!.raft.stopped$.subscribe((why) => 'message' in why && findings.push(why.message))
  const port = Number(new URL(urls['n1']!).port)
  // `serve` and `start` read all their settings, and then find their port taken.
  const env = {
    RXRAFT_ENDPOINTS: `127.0.0.1:${port}`,
    RXRAFT_PEERS: `n1=127.0.0.1:1/${port}`,
    RXRAFT_PORT_BASE: `${port - 1}`,
    RXRAFT_SERVERS: '1',
    RXRAFT_ID: 'n1',
    RXRAFT_DATA: join(folder, 'n1'),
    RXRAFT_TIMEOUT_MS: `${timeoutMs}`,
  }
  const begun: Promise<unknown>[] = []
  const once = async (spec: CommandSpec): Promise<void> => {
    const argv = commandLine(spec, folder, random)
    const streams = { stdin: new PassThrough().end('one\n'), stdout: new PassThrough().resume(), stderr: new PassThrough().resume() }
    // These two end by themselves, and a signal may make them end the process.
    const interrupt$ = /^(load|import)/.test(spec.usage) ? NEVER : timer(timeoutMs).pipe(map(() => 'SIGINT'))
    const io = { ...streams, env, interrupt$ } as unknown as Io
    const ran = run(argv, '0.0.0', () => undefined, io).catch((error: unknown) =>
      findings.push(`${argv.join(' ')}: ${inspect(error).split('\n', 4).join()}`),
    )
    begun.push(ran)
    await Promise.race([ran, pause(2 * timeoutMs, null, { ref: false })])
  }
  const round = () => Promise.all(specs.filter(({ usage }) => !leftOut.test(usage)).map(once))
  for (let i = 1; i < rounds; i++) await round()
  await Promise.all([round(), close()])
  // A slow command may still fail with a stack.
  await Promise.all(begun)
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  return findings
}
