import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tool } from '../bench/tool.js'
import { playFiles } from './files.js'
import { documents } from './page.js'

/* `npm run harness -- marbles` plays the scenarios. marbles/vocabulary.md says how to read and write one. */

const program = tool('marbles', 'Plays the scenarios in marbles/ and compares their rows. Exits with 1 if a row differs.')
  .argument('[part...]', 'only files whose names have one of these parts; `draw` alone: all, and draws docs/raft-in-marbles.md')
  .option('--to <FOLDER>', 'where `draw` puts them', 'docs')
  .option('--json', 'the result as one line of JSON, last, on stdout')
  .addHelpText('after', '\nGOLDEN=write writes the rows that happened into the files, for review.')
  .parse()
const { json, to } = program.opts<{ json?: true; to: string }>()
const draws = program.args.join() === 'draw'
const parts = draws ? [] : program.args

const isChosen = (name: string): boolean => parts.length === 0 || parts.some((part) => name.includes(part))
const files = playFiles(join(process.cwd(), 'marbles'), isChosen)
if (draws) {
  mkdirSync(join(to, 'marbles'), { recursive: true })
  for (const [path, text] of documents(files)) writeFileSync(join(to, path), text)
}
const differences = files.flatMap(({ name, played }) =>
  played.flatMap(({ difference }) => (difference === null ? [] : [`marbles/${name}.marbles: ${difference}\n`])),
)
const scenarios = files.reduce((sum, { played }) => sum + played.length, 0)
for (const difference of differences) console.error(difference)
console.error(`${scenarios} scenarios, ${differences.length} failed`)
if (json === true) console.log(JSON.stringify({ scenarios, failed: differences.length }))
process.exitCode = differences.length === 0 ? 0 : 1
