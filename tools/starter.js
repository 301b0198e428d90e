/** Starts projects from copies of examples/tracker and examples/tickets, as their READMEs say. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { chromium } from './browsers.js'
import { checkTrackerPages, checkTrackerScreen, screens } from './trackerPages.js'

/** A limit that only ends a hang. */
const timeout = 300_000

/** Writes the new files of the README, and applies its diff. */
const addFeature = (project) => {
  const read = (file) => readFileSync(join(project, file), 'utf8')
  const readme = read('README.md')
  for (const [, file, text] of readme.matchAll(/```ts\n\/\/ (\S+)\n(.*?)```/gs)) writeFileSync(join(project, file), text)
  for (const [, file, diff] of readme.matchAll(/^@@ (\S+) @@\n((?:[-+ ].*\n)+)/gm)) {
    const without = (lines) => diff.replace(lines, '').replace(/^./gm, '')
    const [before, after] = [without(/^\+.*\n/gm), without(/^-.*\n/gm)]
    assert.ok(read(file).includes(before), `${file} lacks these lines of the README:\n${before}`)
    writeFileSync(join(project, file), read(file).split(before).join(after))
  }
}

/** Repeats a request after 503, as the README says. */
const textAt = async (port, path, body) => {
  const request = { headers: { authorization: 'Bearer ann' }, signal: AbortSignal.timeout(timeout), ...(body && { method: 'POST', body }) }
  for (; ; await pause(200)) {
    const response = await globalThis.fetch(`http://127.0.0.1:${port}${path}`, request)
    const text = await response.text()
    if (response.status !== 503) return text
  }
}

const run = (project, env, command, ...args) =>
  promisify(execFile)(command, args, { cwd: project, env: { ...process.env, ...env }, timeout })

/** Runs `npm start` during a visit, which gets the running process. */
const whileStarted = async (project, port, Running, visit) => {
  // The example reads variables with common names, which a shell or a build may have set for itself.
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(DATA|PAGE|HOST|SECRET|MAIL_URL|VERSION|METRICS_HOST|METRICS_PORT)$/.test(name),
  )
  const child = spawn('npm', ['start'], { cwd: project, env: { ...Object.fromEntries(inherited), PORT: String(port) }, detached: true })
  const cluster = new Running(child)
  // As Ctrl-C does, it signals the whole group of processes.
  const signal = (name) => child.stdout.readable && process.kill(-child.pid, name)
  const deadline = globalThis.setTimeout(() => signal('SIGKILL'), timeout)
  try {
    await Promise.all([/^n1 listens/, /^n2 listens/, /^n3 listens/].map((line) => cluster.says(line)))
    await visit(cluster)
  } finally {
    signal('SIGINT')
    await cluster.exited
    globalThis.clearTimeout(deadline)
  }
  const { stdout, stderr } = await cluster.exited
  assert.equal(stdout.match(/has ended with 0/g)?.length, stdout.match(/^n\d listens/gm).length, stdout + stderr)
}

/** As a deployment does. The other replicas must live through it. */
const restartCleanly = async (cluster, id, times) => {
  const pids = []
  for (;;) {
    const line = await cluster.says(new RegExp(`^${id} listens .* process (?!(${pids.join('|')})$)\\d+$`))
    pids.push(/\d+$/.exec(line)[0])
    if (pids.length > times) return
    process.kill(Number(pids.at(-1)))
  }
}

/** Stops the process of n1 during a visit. Its port still takes connections, and answers none. */
const whileHung = async (cluster, visit) => {
  const pid = Number(/\d+$/.exec(await cluster.says(/^n1 listens .* process \d+$/))[0])
  process.kill(pid, 'SIGSTOP')
  try {
    await visit()
  } finally {
    process.kill(pid, 'SIGCONT')
  }
}

/** Serves the page with Vite during a visit, in front of the replica at `port`. */
const withVite = async (project, port, visit) => {
  const program = `
    const server = await (await import('vite')).createServer({ server: { host: '127.0.0.1', port: 0 } })
    process.send((await server.listen()).resolvedUrls.local[0])`
  const options = { cwd: project, env: { ...process.env, PORT: String(port) }, stdio: ['pipe', 'ignore', 'ignore', 'ipc'] }
  const child = spawn('node', ['--input-type=module', '--eval', program], options)
  try {
    const [url] = await once(child, 'message', { signal: AbortSignal.timeout(timeout) })
    await visit(url)
  } finally {
    child.kill('SIGKILL')
  }
}

const inChromium = async (check) => {
  const browser = chromium()
  if (browser === undefined && process.env.CI === undefined) console.log('The pages of the tracker are left out: install Chromium.')
  else await check(browser ?? 'chromium')
}

/** `tests` is the number that pass, with one seed and the feature of the README. Each visit has its own `npm start`. */
const starters = {
  tracker: {
    copy: async (project, tarball) => {
      await run(project, {}, 'tar', '-xzf', tarball, '--strip-components=3', 'package/examples/tracker')
      writeFileSync(join(project, 'public/our logo.svg'), '<svg/>')
    },
    tests: 1,
    visit: async (project, port, cluster) => {
      await cluster.says(/npx rxraft dashboard --replicas/)
      assert.match(await textAt(port, '/metrics'), /no such file/)
      assert.match(await textAt(port + 200, '/metrics'), /rxraft_store_commands_total/)
      const html = await textAt(port, '/')
      assert.ok(html.includes(`http://127.0.0.1:${port + 2}`), html)
      const script = await textAt(port + 1, /\/assets\/[^"]+\.js/.exec(html)[0])
      for (const feature of ['Leave the team', 'You last filed']) assert.ok(script.includes(feature), `The page lacks "${feature}".`)
      assert.equal(await textAt(port, '/our%20logo.svg'), '<svg/>')
      const fill = (count) => run(project, { PORT: String(port + 2) }, 'npm', 'run', 'fill', String(count))
      assert.match((await fill(30)).stdout, /30 more issues/)
      await restartCleanly(cluster, 'n2', 5)
      await inChromium((browser) =>
        checkTrackerPages(browser, { project, port, fill, withVite: (visit) => withVite(project, port, visit) }),
      )
    },
    laterVisits: screens.map(
      (screen) => (_, port, cluster) =>
        inChromium((browser) => checkTrackerScreen(browser, { port, whileHung: (visit) => whileHung(cluster, visit) }, screen)),
    ),
  },
  tickets: {
    copy: (project) => cpSync(new URL('../examples/tickets', import.meta.url), project, { recursive: true }),
    tests: 2,
    visit: async (_, port, cluster) => {
      await cluster.says(/^Open /)
      assert.match(await textAt(port, '/'), /main\.js/)
      assert.match(await textAt(port, '/main.js'), /Your bookings/)
      assert.match(await textAt(port + 1, '/shows'), /Hamlet/)
      assert.match(await textAt(port + 2, '/reminders', '{ "text": "Book Hamlet", "inSeconds": 0 }'), /"at"/)
      await cluster.says(/^Mail .*Book Hamlet/)
    },
  },
}

/** No folder above the copy has packages, so it finds only those that it names. `Running` watches a process. */
export const checkStarter = async (name, tarball, freeBase, Running) => {
  const { copy, tests, visit, laterVisits = [] } = starters[name]
  const project = mkdtempSync(join(tmpdir(), `rxraft-${name}-`))
  const npm = (...args) => run(project, { SEEDS: '1' }, 'npm', ...args)
  try {
    await copy(project, tarball)
    const { stderr } = await npm('install', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=warn', tarball)
    assert.doesNotMatch(stderr, /warn/i)
    addFeature(project)
    assert.match((await npm('test')).stdout, new RegExp(` pass ${tests}\\b`))
    const port = (await freeBase()) + 1
    for (const one of [visit, ...laterVisits]) await whileStarted(project, port, Running, (cluster) => one(project, port, cluster))
  } finally {
    rmSync(project, { recursive: true, force: true })
  }
}
