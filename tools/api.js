/**
 * Writes the API reference into docs/api, and prints what the doc comments lack. It fails if they lack anything.
 * `--check` writes nothing, and fails also if the files are stale.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { gapsIn } from './api/gaps.js'
import { filesOf } from './api/pages.js'
import { readApi } from './api/read.js'
import { root } from './site/folders.js'

const { values } = parseArgs({ options: { check: { type: 'boolean' } } })
const folder = join(root, 'docs/api')

const api = readApi(root)
const files = filesOf(api)
// test/products/kv/rest/metrics.test.ts writes and checks metrics.md, because only a running server has all metrics.
const names = (existsSync(folder) ? readdirSync(folder) : []).filter((name) => name !== 'metrics.md')
const present = new Map(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]))
const stale = [...new Set([...files.keys(), ...present.keys()])].filter((name) => files.get(name) !== present.get(name))

if (!values.check) {
  mkdirSync(folder, { recursive: true })
  for (const name of stale)
    if (files.has(name)) writeFileSync(join(folder, name), files.get(name))
    else rmSync(join(folder, name))
} else if (stale.length > 0) {
  console.error(`docs/api differs from the doc comments in ${stale.join(', ')}. Run \`npm run api\`, and commit docs/api.`)
  process.exitCode = 1
}

const gaps = gapsIn(root, api.items)
for (const gap of gaps) console.log(gap)
if (gaps.length > 0) {
  console.error(`The doc comments have ${gaps.length} gaps. Write what each line above names, and run \`npm run api\`.`)
  process.exitCode = 1
}
