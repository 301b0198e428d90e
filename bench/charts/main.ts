import { readFileSync, writeFileSync } from 'node:fs'
import { z } from 'zod'
import { say } from '../report.js'
import { tool } from '../tool.js'
import { chartsOf, Results, resultsFile } from './charts.js'

/* `npm run harness -- charts` */

const program = tool('charts', `Draws the charts in docs/ from ${resultsFile}.`)
  .argument('[output...]', 'files with the output of `npm run bench -- PART --json`, whose parts replace those of the results')
  .parse()

/** The line of JSON in the output of a benchmark. */
const partsIn = (file: string): object => {
  try {
    return JSON.parse(/^\{".*/m.exec(readFileSync(file, 'utf8'))?.[0] ?? '') as object
  } catch {
    return program.error(`Cannot read results from ${file}. Write them with: npm run bench -- store --json > FILE`)
  }
}

const parts: unknown = Object.assign(JSON.parse(readFileSync(resultsFile, 'utf8')) as object, ...program.args.map(partsIn))
const { data, error } = Results.safeParse(parts)
const results =
  data ??
  program.error(`A chart lacks figures. Measure with the defaults of --systems, --workloads and --clients.\n${z.prettifyError(error)}`)

for (const [file, text] of Object.entries({ [resultsFile]: `${JSON.stringify(parts, null, 2)}\n`, ...chartsOf(results) })) {
  writeFileSync(file, text)
  say(`wrote ${file}`)
}
