import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { inDirectory } from '../../../bench/processes.js'
import { tool } from '../../../bench/tool.js'
import { type ApiServer, apiServerVersion, withApiServer, withStore } from './apiServer.js'
import { requirePrograms } from './programs.js'

/* `npm run harness -- manifests` */

tool('manifests', 'Checks the manifests of examples/ with a real kube-apiserver and docker-compose. Nothing runs a container.').parse()
requirePrograms('docker-compose', 'kube-apiserver', 'kubectl')

const examples = ['examples/app', 'examples/service']

/** Runs a program with an empty home directory, so that it reads none of the user's configuration. */
const run = (program: string, args: ReadonlyArray<string>, env: NodeJS.ProcessEnv = {}): Promise<string> =>
  inDirectory((HOME) =>
    Promise.resolve(execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe', env: { PATH: process.env['PATH'], HOME, ...env } })),
  )

const applyManifests = async ({ url, certificate, token }: ApiServer): Promise<void> => {
  const kubectl = (...args: ReadonlyArray<string>): Promise<string> =>
    run('kubectl', [`--server=${url}`, `--certificate-authority=${certificate}`, `--token=${token}`, ...args])
  // The server warns of a pod that breaks the strictest standard of security, and a warning is an error.
  await kubectl('create', 'namespace', 'examples')
  await kubectl('label', 'namespace', 'examples', 'pod-security.kubernetes.io/warn=restricted')
  for (const file of [...examples.map((example) => `${example}/kubernetes.yaml`), 'examples/app/backup.yaml']) {
    const made = await kubectl('apply', '--namespace=examples', '--validate=strict', '--warnings-as-errors', `--filename=${file}`)
    console.log(`${file}: ${made.trim().split('\n').join(', ')}`)
  }
}

for (const example of examples) {
  const file = `${example}/compose.yaml`
  await run('docker-compose', ['--file', file, 'config', '--quiet'], { SECRET: randomBytes(32).toString('hex') })
  console.log(`${file}: accepted`)
}
await withStore('memory', (_, etcdServers) => withApiServer(etcdServers, applyManifests))
console.log(apiServerVersion())
