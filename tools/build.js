/**
 * Bundles the library, the command, the pages and lmdb, and writes the declarations, side by side, in a new directory
 * that then replaces dist. So a failed build leaves the old one complete, and a running server or test never reads a
 * half-written one.
 *
 * package.json builds in `postprepare`, which npm runs in a clone, also in its own clone for a git URL, and in `prepack`.
 * It has no `prepare`, because npm warns about that script to everyone who installs the packed file.
 */
import { cpSync, renameSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { bundle } from './bundle.js'
import { writeDeclarations } from './declarations.js'
import { bundleLibrary } from './library.js'
import { bundleLmdb } from './lmdb.js'
import { bundlePages } from './web.js'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))

const next = `dist-${process.pid}`

const remove = (directory) => rmSync(directory, { recursive: true, force: true, maxRetries: 10 })

const parts = [writeDeclarations(next), bundleLibrary(next), bundle(`${next}/cli`), bundlePages(`${next}/web`), bundleLmdb(`${next}/lmdb`)]
const failures = (await Promise.allSettled(parts)).filter(({ status }) => status === 'rejected')
if (failures.length === 0) {
  remove('dist')
  // Windows refuses to rename a directory while a virus scanner reads its new files.
  if (process.platform === 'win32') cpSync(next, 'dist', { recursive: true })
  else renameSync(next, 'dist')
} else {
  for (const { reason } of failures) console.error(reason.message)
  process.exitCode = 1
}
remove(next)
