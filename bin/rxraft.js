#!/usr/bin/env node
import { existsSync } from 'node:fs'

const main = new URL('../dist/cli/main.js', import.meta.url)
const { node, bun, deno } = process.versions

// npm only warns about `engines`. Bun and Deno have what rxraft needs, and name an older Node all the same.
if (Number.parseInt(node) < 26 && (bun ?? deno) === undefined) {
  console.error(`rxraft needs Node 26 or later, and this is Node ${node}: install a newer Node.`)
  process.exitCode = 1
} else if (existsSync(main)) {
  await import(main.href)
} else {
  console.error('rxraft is not built: run `npm run build` in its directory, then try again.')
  process.exitCode = 1
}
