/**
 * `npm run harness -- copies [--from 1] [--seeds 200] [--kind disks|memory|nothing] [--verbose]` puts back copies of
 * disks and of whole machines, in virtual time. `--verbose` prints the story of each run.
 */
import { parseArgs } from 'node:util'
import { kinds, searchCopies } from './search.js'

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '200' },
    kind: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
})

const [from, seeds] = [Number(values.from), Number(values.seeds)]
const chosen = kinds.filter((kind) => kind === (values.kind ?? kind))
if (!Number.isInteger(from) || !Number.isInteger(seeds)) throw new Error('--from and --seeds need whole numbers.')
if (chosen.length === 0) throw new Error(`--kind is one of ${kinds.join(', ')}.`)

for (const kind of chosen) {
  let [failed, forked, limited] = [0, 0, 0]
  for (let seed = from; seed < from + seeds; seed++) {
    const { violations, hasForked, hasMetLimit, story } = searchCopies(seed, kind)
    if (values.verbose) console.log(story.join('\n'))
    for (const { rule, why } of violations) console.log(`--kind ${kind} --from ${seed} --seeds 1 [${rule}] ${why}`)
    failed += Number(violations.length > 0)
    forked += Number(hasForked)
    limited += Number(hasMetLimit)
  }
  console.log(`${kind}: ${failed} of ${seeds} runs have failed. ${forked} end with two histories, ${limited} of them unnoticed.`)
  if (failed > 0) process.exitCode = 1
}
