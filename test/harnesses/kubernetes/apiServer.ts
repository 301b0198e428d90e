import { execFileSync, spawn } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { inDirectory } from '../../../bench/processes.js'
import { pause, type Served, served } from '../../../bench/served.js'
import { freePorts, killAll, Running } from '../../e2e/processes.js'

/** A kube-apiserver on the loopback address. */
export interface ApiServer {
  readonly url: string
  /** The file of its certificate. */
  readonly certificate: string
  /** The token of an administrator. */
  readonly token: string
}

const readyWithinMs = 180_000
const replyWithinMs = 30_000

export const apiServerVersion = (): string => execFileSync('kube-apiserver', ['--version'], { encoding: 'utf8' }).trim()

/** Runs `use` with three processes of `rxraft serve`, and the value of `--etcd-servers` that names them. */
export const withStore = async <A>(state: string, use: (cluster: Served, etcdServers: string) => Promise<A>): Promise<A> => {
  process.once('exit', () => void killAll())
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130))
  const ports = await freePorts(3)
  return served(
    (n) => ['--etcd-port', `${ports[n]!}`, '--etcd-progress-ms', '5000', '--state', state],
    async (cluster) => {
      await cluster.whole()
      return use(cluster, ports.map((port) => `http://127.0.0.1:${port}`).join())
    },
  )
}

/** Runs `use` with a new kube-apiserver, as soon as that is ready. */
export const withApiServer = <A>(etcdServers: string, use: (api: ApiServer) => Promise<A>): Promise<A> =>
  inDirectory(async (cwd) => {
    const port = (await freePorts(1))[0]!
    const token = randomBytes(16).toString('hex')
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(join(cwd, 'tokens.csv'), `${token},admin,admin,system:masters\n`)
    writeFileSync(join(cwd, 'accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
    const flags = [
      `--etcd-servers=${etcdServers}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      '--cert-dir=certs',
      '--token-auth-file=tokens.csv',
      '--service-cluster-ip-range=10.0.0.0/24',
      '--service-account-issuer=https://127.0.0.1',
      '--service-account-key-file=accounts.key',
      '--service-account-signing-key-file=accounts.key',
    ]
    const running = new Running(spawn('kube-apiserver', flags, { cwd, env: { PATH: process.env['PATH'] } }))
    const api = { url: `https://127.0.0.1:${port}`, certificate: join(cwd, 'certs', 'apiserver.crt'), token }
    try {
      await ready(api, running)
      return await use(api)
    } finally {
      await running.kill('SIGKILL')
    }
  })

const ready = async (api: ApiServer, running: Running): Promise<void> => {
  const untilMs = performance.now() + readyWithinMs
  while (running.child.exitCode === null && performance.now() < untilMs) {
    if ((await call(api, 'GET', '/readyz').catch(() => null)) !== null) return
    await pause(500)
  }
  const { stderr } = await running.kill('SIGKILL')
  throw new Error(`kube-apiserver is not ready:\n${stderr.slice(-4_000)}`)
}

/** Gives the response as a stream. It fails unless the status is a success. */
export const open = async ({ url, certificate, token }: ApiServer, options: RequestOptions, body?: object): Promise<IncomingMessage> => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { ...options, headers, ca: readFileSync(certificate) }, resolve)
      .on('error', reject)
      .end(JSON.stringify(body))
  })
  if (response.statusCode! >= 300) throw new Error(`${response.statusCode!} ${await text(response)}`)
  return response
}

/** Gives the whole response, within a time limit. */
export const call = async (api: ApiServer, method: string, path: string, body?: object): Promise<string> =>
  text(await open(api, { method, path, signal: AbortSignal.timeout(replyWithinMs) }, body))
