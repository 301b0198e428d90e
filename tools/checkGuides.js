/**
 * Follows docs/nestjs.md and docs/angular.md as a reader does, in a folder that has only the packed package. It needs a
 * build, Chromium and Firefox ESR. Its arguments name the guides, by default both.
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { buildSync } from 'esbuild'
import { chromium, inBrowser } from './browsers.js'

const root = fileURLToPath(new URL('..', import.meta.url))
const scratch = mkdtempSync(join(tmpdir(), 'rxraft-guides-'))
buildSync({ entryPoints: [join(root, 'test/e2e/processes.ts')], bundle: true, platform: 'node', outfile: join(scratch, 'processes.cjs') })
const { freePortBase } = (await import(pathToFileURL(join(scratch, 'processes.cjs')).href)).default
const base = await freePortBase(3, 10)
/** Free ports stand in for the ports in the guide for Angular. */
const ports = { 4200: base + 201, 8081: base + 202 }

/** The guides read variables with common names, which a shell may have set for itself. */
const inherited = Object.entries(process.env).filter(([name]) => !/^(ID|PEERS|SECRET|DATA|HOST|PORT)$/.test(name))
const env = { ...Object.fromEntries(inherited), CI: 'true', NG_CLI_ANALYTICS: 'false', npm_config_loglevel: 'error' }

const run = async (cwd, command, ...args) => {
  const running = promisify(execFile)(command, args, { cwd, env, timeout: 600_000 })
  running.child.stdin.end()
  const { stdout, stderr } = await running
  return stdout + stderr
}

/** Runs the first commands of a guide, and writes its files. Returns the folder of the project. */
const createProject = async (page) => {
  const [, commands] = /```sh\n(.*?)```/s.exec(page)
  await run(scratch, 'bash', '-ec', commands)
  const project = join(scratch, /^cd (\S+)/m.exec(commands)[1])
  const withFreePorts = page.replace(/\b\d{4}\b/g, (number) => ports[number] ?? number)
  for (const [, file, text] of withFreePorts.matchAll(/```\w+\n\/\/ (\S+)\n(.*?)```/gs)) writeFileSync(join(project, file), text)
  return project
}

const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.ico': 'image/x-icon' }

/** The page begins without its server, which starts when the script asks for `/start`. */
const visitCafe = async (project, browser) => {
  const built = join(project, 'dist/cafe/browser')
  let server
  const answer = ({ url }, response) => {
    if (url === '/start') server ??= spawn(process.execPath, ['server.js'], { cwd: project, stdio: 'inherit' })
    if (!readdirSync(built).includes(url.slice(1))) return false
    response.setHeader('content-type', types[extname(url)]).end(readFileSync(join(built, url)))
    return true
  }
  try {
    await inBrowser(browser, join(root, 'test/harnesses/package/cafe.js'), { port: ports[4200], answer })
  } finally {
    if (server?.kill('SIGKILL')) await once(server, 'exit')
    rmSync(join(project, 'data'), { recursive: true, force: true })
  }
}

const guides = {
  nestjs: async (project) => {
    await run(project, 'npm', 'run', 'test:e2e')
    await run(project, process.execPath, join(root, 'test/harnesses/package/ledger.mjs'), String(base + 1))
  },
  angular: async (project) => {
    for (const browser of [chromium() ?? 'chromium', 'firefox-esr']) await visitCafe(project, browser)
  },
}

try {
  const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(guides)
  for (const name of names) assert.ok(Object.hasOwn(guides, name), `There is no guide ${name}: name nestjs or angular.`)
  await run(scratch, 'npm', 'pack', root, '--ignore-scripts')
  for (const name of names) {
    const project = await createProject(readFileSync(join(root, `docs/${name}.md`), 'utf8'))
    assert.doesNotMatch(await run(project, 'npm', 'run', 'build'), /warning/i)
    await run(project, 'npm', 'test')
    await guides[name](project)
    console.log(`✓ the project of docs/${name}.md builds without a warning, passes its tests, and works`)
  }
} catch (error) {
  console.error(`${error.stdout ?? ''}${error.message}`)
  process.exitCode = 1
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
