/**
 * Installs the packed package as the README says, with npm, pnpm and yarn, each in an empty project. No install may
 * need a script or a compiler, and a store on disk must work. It needs a build.
 */
import { execFile } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const root = fileURLToPath(new URL('..', import.meta.url))
const scratch = mkdtempSync(join(tmpdir(), 'rxraft-installs-'))

const run = async (cwd, command, ...args) => (await promisify(execFile)(command, args, { cwd, timeout: 180_000 })).stdout

// yarn has a registry of its own, and would not use the one that npm is set to.
const registry = (await run(scratch, 'npm', 'config', 'get', 'registry')).trim()
const managers = {
  npm: ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund'],
  pnpm: ['npx', '--yes', 'pnpm@12.30.1', 'add'],
  yarn: ['npx', '--yes', 'yarn@1.22.22', 'add', '--registry', registry, '--cache-folder', join(scratch, 'cache')],
}

/** The files that make a package manager run something. */
const scriptsIn = (modules) =>
  readdirSync(modules, { recursive: true, withFileTypes: true })
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => {
      if (basename(path) !== 'package.json') return basename(path) === 'binding.gyp'
      const { scripts = {} } = JSON.parse(readFileSync(path, 'utf8'))
      return ['preinstall', 'install', 'postinstall'].some((name) => name in scripts)
    })

const check = async (manager, tarball) => {
  const project = join(scratch, manager)
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n')
  await run(project, ...managers[manager], tarball, 'rxjs', 'io-ts')
  const scripts = scriptsIn(join(project, 'node_modules'))
  if (scripts.length > 0) throw new Error(`${manager} has installed packages with install scripts:\n${scripts.join('\n')}`)
  copyFileSync(join(root, 'test/harnesses/package/disk.mjs'), join(project, 'disk.mjs'))
  const printed = await run(project, process.execPath, 'disk.mjs')
  if (printed !== 'on disk\n') throw new Error(`After ${manager}, a store on disk has: ${printed}`)
  console.log(`✓ ${manager} installs it without scripts, and a store on disk works`)
}

const fail = (error) => {
  console.error(`${error.stdout ?? ''}${error.message}`)
  process.exitCode = 1
}

try {
  const [{ filename }] = JSON.parse(await run(scratch, 'npm', 'pack', root, '--ignore-scripts', '--json'))
  await Promise.all(Object.keys(managers).map((manager) => check(manager, join(scratch, filename)).catch(fail)))
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
