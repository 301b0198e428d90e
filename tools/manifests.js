/*
 * `npm run harness -- manifests`: a real kube-apiserver checks the manifests of examples/, and `docker-compose config` the Compose
 * files. It needs etcd, kube-apiserver, kubectl and docker-compose on the PATH. Nothing runs a container.
 */
import { execFileSync, spawn } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

const examples = ['examples/app', 'examples/service']
const scratch = mkdtempSync(join(tmpdir(), 'rxraft-manifests-'))
const at = (name) => join(scratch, name)
const children = []
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL')
  rmSync(scratch, { recursive: true, force: true, maxRetries: 5 })
})
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130))

const run = (program, args, env = {}) =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe', env: { PATH: process.env.PATH, HOME: scratch, ...env } })

let log = ''
const start = (program, flags) => {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  child.stderr.on('data', (text) => (log = (log + text).slice(-4_000)))
  child.on('exit', () => {
    throw new Error(`${program} has ended:\n${log}`)
  })
  children.push(child)
}

const freePort = async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

for (const example of examples) {
  run('docker-compose', ['--file', join(example, 'compose.yaml'), 'config', '--quiet'], { SECRET: randomBytes(32).toString('hex') })
  console.log(`${example}/compose.yaml: accepted`)
}

const [etcd, peers, port] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`, await freePort()]
const token = randomBytes(16).toString('hex')
writeFileSync(at('tokens.csv'), `${token},admin,admin,system:masters\n`)
writeFileSync(at('accounts.key'), generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' }))
start('etcd', {
  'data-dir': at('etcd'),
  'listen-client-urls': etcd,
  'advertise-client-urls': etcd,
  'listen-peer-urls': peers,
  'initial-advertise-peer-urls': peers,
  'initial-cluster': `default=${peers}`,
})
start('kube-apiserver', {
  'etcd-servers': etcd,
  'bind-address': '127.0.0.1',
  'advertise-address': '127.0.0.1',
  'endpoint-reconciler-type': 'none',
  'secure-port': port,
  'cert-dir': at('certs'),
  'token-auth-file': at('tokens.csv'),
  'service-cluster-ip-range': '10.0.0.0/24',
  'service-account-issuer': 'https://127.0.0.1',
  'service-account-key-file': at('accounts.key'),
  'service-account-signing-key-file': at('accounts.key'),
})

const server = [`--server=https://127.0.0.1:${port}`, `--certificate-authority=${at('certs/apiserver.crt')}`, `--token=${token}`]
const kubectl = (...args) => run('kubectl', [...server, ...args])
for (let tries = 1; ; tries++) {
  try {
    kubectl('get', '--raw=/readyz')
    break
  } catch (error) {
    if (tries === 60 || error.code === 'ENOENT') throw new Error(`kube-apiserver is not ready:\n${log}`, { cause: error })
    await sleep(2_000)
  }
}

// The server warns of a pod that breaks the strictest standard of security, and a warning is an error.
kubectl('create', 'namespace', 'examples')
kubectl('label', 'namespace', 'examples', 'pod-security.kubernetes.io/warn=restricted')
for (const example of examples) {
  const file = join(example, 'kubernetes.yaml')
  const made = kubectl('apply', '--namespace=examples', '--validate=strict', '--warnings-as-errors', `--filename=${file}`)
  console.log(`${file}: ${made.trim().split('\n').join(', ')}`)
}
console.log(run('kube-apiserver', ['--version']).trim())
process.exit(0)
