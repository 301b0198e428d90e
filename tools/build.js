/**
 * Compiles dist/esm and dist/cjs and bundles dist/cli, dist/web and dist/lmdb, side by side, in a new directory that
 * then replaces dist. So a failed build leaves the old one complete, and a running server or test never reads a
 * half-written one.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { bundle } from './bundle.js'
import { keepReachable } from './declarations.js'
import { bundleLmdb } from './lmdb.js'
import { markPure } from './pure.js'
import { bundlePages } from './web.js'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))

// The new directory is beside dist, so that the relative paths in source maps stay right after the move.
const next = `dist-${process.pid}`

const compile = async (format) => {
  const to = ['-p', `tsconfig.${format}.json`, '--outDir', `${next}/${format}`]
  const tsc = spawn(process.execPath, ['node_modules/@typescript/native/bin/tsc', ...to], { stdio: 'inherit' })
  const [code] = await once(tsc, 'exit')
  return code === 0
}

try {
  const bundled = Promise.all([bundle(`${next}/cli`), bundlePages(`${next}/web`), bundleLmdb(`${next}/lmdb`)])
  const compiled = await Promise.all([compile('esm'), compile('cjs'), bundled])
  if (compiled.every(Boolean)) {
    for (const format of ['esm', 'cjs']) keepReachable(`${next}/${format}`)
    for (const room of ['src', 'streams']) markPure(`${next}/esm/${room}`)
    // It looks for the dashboard beside itself. On the same line, because the source map counts lines.
    const pages = `${next}/esm/streams/api/rest/pages.js`
    writeFileSync(pages, `const __dirname = import.meta.dirname; ${readFileSync(pages, 'utf8')}`)
    writeFileSync(`${next}/cjs/package.json`, '{ "type": "commonjs" }\n')
    rmSync('dist', { recursive: true, force: true })
    renameSync(next, 'dist')
  } else {
    process.exitCode = 1
  }
} finally {
  rmSync(next, { recursive: true, force: true })
}
