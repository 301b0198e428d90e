import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase } from '../processes.js'

/** What the machines of the runbook share. */
export interface Site {
  /** A temporary directory, with the package and a folder for each machine. */
  readonly prefix: string
  readonly serviceUid: number
  readonly portBase: number
}

/** A process changes its user after the start of Node, which may be installed where only root can read it. */
const user = `const uid = Number(process.env.RUN_AS ?? process.getuid())
if (uid !== process.getuid()) {
  process.setgroups([])
  process.setgid(uid)
  process.setuid(uid)
}
`

const command = `#!/usr/bin/env node
await import('./node_modules/rxraft/bin/rxraft.js')
`

/** Copies the build and its dependencies to where every user can read them. */
const install = (prefix: string): void => {
  const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly dependencies: object }
  const options = { recursive: true, dereference: true, filter: (path: string) => !/\.(map|ts)$/.test(path) }
  for (const path of ['package.json', 'bin', 'dist', 'examples/service']) cpSync(path, join(prefix, 'node_modules/rxraft', path), options)
  for (const name of [...Object.keys(dependencies), 'rxjs', 'tslib'])
    cpSync(join('node_modules', name), join(prefix, 'node_modules', name), options)
  writeFileSync(join(prefix, 'user.cjs'), user)
  writeFileSync(join(prefix, 'rxraft.mjs'), command)
  chmodSync(join(prefix, 'rxraft.mjs'), 0o755)
  execFileSync('chmod', ['-R', 'a+rX', prefix])
}

/** Only root can become another user. Any other user plays the service too, and so cannot notice a wrong owner. */
const serviceUidIn = (prefix: string): number => {
  const uid = 65_534
  return spawnSync('/bin/ls', [prefix], { uid, gid: uid }).status === 0 ? uid : process.getuid!()
}

export const createSite = async (): Promise<Site> => {
  const prefix = mkdtempSync(join(tmpdir(), 'rxraft-runbook-'))
  const portBase = await freePortBase(4)
  writeFileSync(join(prefix, 'ports.json'), JSON.stringify({ portBase }))
  install(prefix)
  return { prefix, serviceUid: serviceUidIn(prefix), portBase }
}
