import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clearTimeout, setTimeout } from 'node:timers'

const candidates = ['chromium', 'chromium-browser', 'google-chrome']
const isThere = (name) => {
  try {
    execFileSync(name, ['--version'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

/** The browser of this machine, or undefined. */
export const chromium = () => candidates.find(isThere)

const quiet = [
  '--headless',
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

/** Firefox has no flag that stops its own requests. So they go to the page's server as a proxy, which forwards none. */
const preferencesFor = (port) => ({
  'network.proxy.type': 1,
  'network.proxy.http': '127.0.0.1',
  'network.proxy.http_port': port,
  'network.proxy.ssl': '127.0.0.1',
  'network.proxy.ssl_port': port,
  'network.proxy.failover_direct': false,
  'network.proxy.allow_bypass': false,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
})

/** Prepares the profile, and returns the flags that use it. */
const prepare = (browser, profile, port) => {
  if (!browser.includes('firefox')) return [...quiet, `--user-data-dir=${profile}`]
  const lines = Object.entries(preferencesFor(port)).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`)
  writeFileSync(join(profile, 'user.js'), lines.join(''))
  return ['--headless', '--no-remote', '--profile', profile]
}

const limitMs = 180_000

/**
 * Shows a page with `script` in headless Chromium or Firefox. Resolves with the text that the page posts to `/told`, or
 * rejects with the text that it posts to `/failed`. `answer` returns true for a request that it answers itself.
 */
export const inBrowser = async (browser, script, { port = 0, answer = () => false } = {}) => {
  const profile = mkdtempSync(join(tmpdir(), 'rxraft-browser-'))
  const page = '<!doctype html><meta charset="utf-8"><title>rxraft</title><script src="/script.js"></script>'
  let server
  let child
  let timer
  try {
    return await new Promise((resolve, reject) => {
      server = createServer((request, response) => {
        if (answer(request, response)) return
        let body = ''
        request.on('data', (chunk) => (body += chunk))
        request.on('end', () => {
          if (request.url === '/told') resolve(body)
          if (request.url === '/failed') reject(new Error(`in the browser: ${body}`))
          const isScript = request.url === '/script.js'
          response.setHeader('content-type', isScript ? 'text/javascript; charset=utf-8' : 'text/html; charset=utf-8')
          response.end(isScript ? readFileSync(script) : page)
        })
      })
      server.listen(port, '127.0.0.1', () => {
        child = spawn(browser, [...prepare(browser, profile, server.address().port), `http://127.0.0.1:${server.address().port}/`], {
          stdio: 'ignore',
          detached: true,
        })
        child.on('error', reject)
        child.on('exit', (code) => reject(new Error(`${browser} ended with code ${code} and told nothing`)))
        timer = setTimeout(() => reject(new Error(`${browser} told nothing within ${limitMs} ms`)), limitMs)
      })
    })
  } finally {
    clearTimeout(timer)
    server.closeAllConnections()
    server.close()
    if (child?.pid !== undefined && child.exitCode === null) {
      child.removeAllListeners('exit')
      const ended = once(child, 'exit')
      process.kill(-child.pid, 'SIGKILL') // End it with all its child processes.
      await ended
    }
    rmSync(profile, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 })
  }
}
