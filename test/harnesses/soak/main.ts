import { Option } from 'commander'
import { count, tool } from '../../../bench/tool.js'
import { killAll } from '../../e2e/processes.js'
import { type Kind, kinds, soak, type SoakOptions } from './run.js'

/* `npm run harness -- soak`: see run.ts. */

const { only, ...options } = tool('soak', 'Three real replicas of each kind under load. Exits with 1 if their memory or their disks grow.')
  .option('--requests <N>', 'for each kind', count, 40_000)
  .addOption(new Option('--only <KIND...>', 'the kinds of cluster').choices(kinds).default(kinds))
  .option('--seed <N>', 'decides what is asked', count, 1)
  .option('--build <FOLDER>', 'a built checkout of rxraft', '.')
  .parse()
  .opts<SoakOptions & { readonly only: ReadonlyArray<Kind> }>()

process.once('SIGINT', () => void killAll().then(() => process.exit(130)))

let isSound = true
for (const kind of only) {
  const violations = await soak(kind, options)
  console.log(`${kind}: ${violations.join('; ') || `nothing has grown in ${options.requests} requests, and all have closed`}`)
  isSound &&= violations.length === 0
}
process.exit(isSound ? 0 : 1)
