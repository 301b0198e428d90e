/** Runs Node for Windows under Wine. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'

/** This limit only ends a hang. */
const limitMs = 120_000

/** Resolves with the first truthy result of `look`. A rejection counts as no result. */
export const until = async (goal, look) => {
  for (const deadline = Date.now() + limitMs; Date.now() < deadline; await pause(200)) {
    const [{ value }] = await Promise.allSettled([look()])
    if (value) return value
  }
  throw new Error(`This has not happened within ${limitMs} ms: ${goal}.`)
}

/** Makes a new Windows in `scratch`, whose programs run in `cwd`. */
export const createWine = (nodeExe, scratch, cwd) => {
  const env = {
    PATH: process.env.PATH,
    HOME: scratch,
    LANG: 'C.UTF-8',
    WINEPREFIX: join(scratch, 'wine'),
    WINEDEBUG: '-all',
    // Wine would offer to download .NET and a browser.
    WINEDLLOVERRIDES: 'mscoree,mshtml=',
  }
  mkdirSync(env.WINEPREFIX)
  // Without these seconds of patience, Wine would shut down and boot again between two programs.
  execFileSync('wineserver', ['--persistent=10'], { env, stdio: 'ignore' })
  execFileSync('wine', ['winecfg', '-v', 'win10'], { env, stdio: 'ignore', timeout: 3 * limitMs })
  const started = []

  /** Node cannot write into a pipe of Linux, so its output goes into files. */
  const start = (args, variables = {}) => {
    const paths = ['out', 'err'].map((name) => join(scratch, `${started.length}.${name}`))
    const files = paths.map((path) => openSync(path, 'w'))
    const child = spawn('wine', [nodeExe, ...args], { cwd, env: { ...env, ...variables }, stdio: ['ignore', ...files] })
    for (const file of files) closeSync(file)
    const exited = once(child, 'exit')
    const program = {
      child,
      output: () => readFileSync(paths[0], 'utf8'),
      report: () => [`> node ${args.join(' ')}\n`, ...paths.map((path) => readFileSync(path, 'utf8'))].join(''),
      kill: () => {
        child.kill('SIGKILL')
        return exited
      },
    }
    started.push(program)
    return program
  }

  /** Resolves with the output of a program that succeeds. */
  const run = async (args, variables) => {
    const { child, output, report } = start(args, variables)
    await until(`${args.join(' ')} ends`, () => (child.exitCode ?? child.signalCode) !== null)
    assert.equal(child.exitCode, 0, report())
    return output()
  }

  const killAll = () => Promise.all(started.map(({ kill }) => kill()))
  const close = async () => {
    await killAll()
    execFileSync('wineserver', ['--wait'], { env, timeout: limitMs })
  }
  return { start, run, killAll, close, report: () => started.map(({ report }) => report()).join('') }
}
