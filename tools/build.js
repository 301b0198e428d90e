/**
 * Bundles the library, the command, the pages and lmdb, and writes the declarations, side by side, in a new directory
 * that then replaces dist. So a failed build leaves the old one complete, and a running server or test never reads a
 * half-written one.
 */
import { renameSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { bundle } from './bundle.js'
import { writeDeclarations } from './declarations.js'
import { bundleLibrary } from './library.js'
import { bundleLmdb } from './lmdb.js'
import { bundlePages } from './web.js'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))

// The new directory is beside dist, so that the relative paths in source maps stay right after the move.
const next = `dist-${process.pid}`

const parts = [writeDeclarations(next), bundleLibrary(next), bundle(`${next}/cli`), bundlePages(`${next}/web`), bundleLmdb(`${next}/lmdb`)]
const failures = (await Promise.allSettled(parts)).filter(({ status }) => status === 'rejected')
if (failures.length === 0) {
  rmSync('dist', { recursive: true, force: true })
  renameSync(next, 'dist')
} else {
  for (const { reason } of failures) console.error(reason.message)
  rmSync(next, { recursive: true, force: true })
  process.exitCode = 1
}
