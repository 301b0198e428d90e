/**
 * `npm run harness -- scan [--oracle NAME] [--minutes 1] [--first-seed N] [--from 0.5.0]`
 * runs an oracle with fresh seeds. With `--from`, the upgrades of the model begin on that build of 0.5.0. `--control`
 * runs the build of `--from` alone, which must fail.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { buildOf } from './upgrade/builds.js'
import type { Library } from '../scan/cluster.js'
import { runCodecOracle } from '../scan/codecOracle.js'
import { runPartialStateOracle } from '../scan/partialStateOracle.js'
import { runKeyOutage } from '../scan/keyOutage.js'
import { runModel } from '../scan/model.js'
import { runReducerOracle } from '../scan/reducerOracle.js'
import { runSchemaDeployments } from '../scan/schemaDeployments.js'

const { values } = parseArgs({
  options: {
    oracle: { type: 'string', default: 'model' },
    minutes: { type: 'string', default: '1' },
    'first-seed': { type: 'string', default: String(Math.floor(Math.random() * 1e9)) },
    from: { type: 'string' },
    control: { type: 'boolean', default: false },
  },
})
if (values.control && values.from === undefined) throw new Error('--control needs --from.')

const load = async (commit: string) => {
  const directory = mkdtempSync(join(tmpdir(), 'rxraft-scan-'))
  process.on('exit', () => rmSync(directory, { recursive: true }))
  return (await import(pathToFileURL(join(buildOf(commit, directory), '../../dist/esm/streams/index.js')).href)) as Library
}

const former = values.from === undefined ? undefined : await load(values.from)
const model = (seed: number, build?: Library) => runModel(seed, former, build)
const runOracle = {
  model,
  codecs: runCodecOracle,
  partial: runPartialStateOracle,
  keys: runKeyOutage,
  reducers: runReducerOracle,
  schemas: runSchemaDeployments,
}[values.oracle]
if (runOracle === undefined) throw new Error('--oracle must be model, codecs, partial, keys, reducers or schemas.')
const first = Number(values['first-seed'])
const until = Date.now() + Number(values.minutes) * 60_000
let seed = first
let failures = 0
do {
  const violations = runOracle(seed, values.control ? former : undefined)
  for (const { check, why } of violations) console.log(`seed ${seed}, ${check}: ${why}`)
  failures += Number(violations.length > 0)
  seed++
} while (Date.now() < until)
console.log(`${failures} of ${seed - first} seeds from ${first} have failed.`)
process.exitCode = Number(failures > 0)
