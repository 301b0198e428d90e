/**
 * Installs the packed package as the README says, with npm, pnpm and yarn, each in an empty project. No install may
 * need a script or a compiler, and a store on disk must work. It needs a build. Then it tries the last commit, with
 * `npm ci` in a clone, and with an install from a git URL. No install may print a warning.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { cluster, programs, seats } from './readmePrograms.js'

const root = fileURLToPath(new URL('..', import.meta.url))
const scratch = mkdtempSync(join(tmpdir(), 'rxraft-installs-'))

// `npm run --silent` passes its level on, which would hide the warnings.
const env = { ...process.env, npm_config_loglevel: 'warn' }
const execute = (cwd, command, ...args) => promisify(execFile)(command, args, { cwd, env, timeout: 900_000 })
const run = async (...call) => (await execute(...call)).stdout

const runWithoutWarning = async (cwd, ...command) => {
  const { stdout, stderr } = await execute(cwd, ...command)
  if (/warn|deprecat/i.test(stdout + stderr)) throw new Error(`${command.join(' ')} prints a warning:\n${stdout}${stderr}`)
}

// yarn has a registry of its own, and would not use the one that npm is set to.
const registry = (await run(scratch, 'npm', 'config', 'get', 'registry')).trim()
const ofNpm = ['--prefer-offline', '--no-audit', '--no-fund']
const managers = {
  npm: ['npm', 'install', ...ofNpm],
  pnpm: ['npx', '--yes', 'pnpm@12.32.0', 'add'],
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

const emptyProject = (name) => {
  const project = join(scratch, name)
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n')
  return project
}

const check = async (manager, tarball) => {
  const project = emptyProject(manager)
  await runWithoutWarning(project, ...managers[manager], tarball, 'rxjs', 'zod')
  const scripts = scriptsIn(join(project, 'node_modules'))
  if (scripts.length > 0) throw new Error(`${manager} has installed packages with install scripts:\n${scripts.join('\n')}`)
  copyFileSync(join(root, 'test/harnesses/package/disk.mjs'), join(project, 'disk.mjs'))
  const printed = await run(project, process.execPath, 'disk.mjs')
  if (printed !== 'on disk\n') throw new Error(`After ${manager}, a store on disk has: ${printed}`)
  console.log(`✓ ${manager} installs it without scripts or warnings, and a store on disk works`)
}

const checkClone = async () => {
  await run(scratch, 'git', 'clone', '--quiet', root, 'clone')
  await runWithoutWarning(join(scratch, 'clone'), 'npm', 'ci', ...ofNpm)
  await run(join(scratch, 'clone'), process.execPath, 'bin/rxraft.js', '--help')
  console.log('✓ `npm ci` builds a clone without a warning')
}

const checkGitUrl = async () => {
  const project = emptyProject('git')
  await runWithoutWarning(project, ...managers.npm, `git+${pathToFileURL(root).href}`, 'rxjs', 'zod')
  writeFileSync(join(project, 'cluster.mjs'), cluster)
  for (const { program, prints } of programs) {
    writeFileSync(join(project, 'readme.mjs'), program)
    assert.equal(await run(project, process.execPath, 'readme.mjs'), prints)
  }
  writeFileSync(join(project, 'seats.mts'), seats.program)
  assert.equal(await run(project, 'bash', '-ec', seats.script), seats.prints)
  console.log('✓ npm builds it from a git URL without a warning, and the programs of the README print what they say')
}

const fail = (error) => {
  console.error(`${error.stdout ?? ''}${error.message}`)
  process.exitCode = 1
}

try {
  const [{ filename }] = JSON.parse(await run(scratch, 'npm', 'pack', root, '--ignore-scripts', '--json'))
  await Promise.all(Object.keys(managers).map((manager) => check(manager, join(scratch, filename)).catch(fail)))
  await checkClone().catch(fail)
  await checkGitUrl().catch(fail)
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
