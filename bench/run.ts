import { Argument, Option } from 'commander'
import { lastRelease } from '../test/releases/commits.js'
import { type PartOptions, parts } from './parts.js'
import { systemNames } from './store/store.js'
import { workloadNames } from './store/workloads.js'
import { storeNames } from './stores.js'
import { amount, count, counts, tool } from './tool.js'

/*
 * `npm run bench`. Each part prints its figures beside another measurement from the same run, because a figure by
 * itself says more about the machine.
 */

const names = Object.keys(parts) as ReadonlyArray<keyof typeof parts>
const unasked: ReadonlyArray<string> = [
  'immer',
  'etcd',
  'distance',
  'peers',
  'failover',
  'silence',
  'steady',
  'kills',
  'jobs',
  'size',
  'store',
  'large',
  'cost',
  'archive',
  'due',
  'queries',
  'messages',
  'release',
  'restarts',
  'shards',
  'machines',
]

const program = tool('bench', 'Benchmarks.')
  .addArgument(new Argument('[part...]', `default: all but ${unasked.join(', ')}`).choices(names))
  .option('--kills <N>', 'how often failover, silence, kills and jobs kill a leader', count, 100)
  .option('--minutes <N>', 'how long the steady load of the parts steady, large and release lasts', amount, 10)
  .option('--etcd <PATH>', 'the program etcd, for the parts that compare with it; etcd, steady and peers also need Go', 'etcd')
  .option('--postgres <FOLDER>', 'the folder of the programs of PostgreSQL, for the part store; default: the path', '')
  .option('--valkey <PATH>', 'the program valkey-server, for the part store', 'valkey-server')
  .option('--seconds <N>', 'how long each measurement of the parts etcd, distance, messages, store, archive and release lasts', amount, 3)
  .option('--rounds <N>', 'how often the parts shards, store, archive, queries and release repeat each measurement', count, 5)
  .option('--keys <N>', 'the largest store of the part size: 100000, 1000000 or 10000000', count, 1_000_000)
  .option('--rows <N>', 'the rows of the parts store, large, archive, due, queries and release', count, 1_000_000)
  .addOption(new Option('--systems <NAME...>', 'what the part store compares').choices(systemNames).default(systemNames))
  .addOption(
    new Option('--workloads <NAME...>', 'of the parts store and release; default: all, and for release row, skewed and reads').choices(
      workloadNames,
    ),
  )
  .option('--clients <N...>', 'of the parts etcd, store and release; default: 1 to 256, or 64 for workloads other than row', counts)
  .option('--warm-up <N>', 'the seconds for which each system of the parts store and release warms up', amount, 15)
  .option('--large', 'the part release also compares a steady load, the peak memory and a restart')
  .addOption(new Option('--scan', 'the part release compares a scanMachine in place of a store').conflicts(['large', 'workloads']))
  .option('--against <COMMIT>', 'the former release or commit of the parts release and restarts', lastRelease)
  .option('--largest-only', 'the part size leaves the smaller stores out')
  .addOption(
    new Option('--stores <NAME...>', 'what failover, silence, steady, kills and size measure').choices(storeNames).default(storeNames),
  )
  .option('--json', 'all figures as one line of JSON, last, on stdout')
  .parse()
const { json, ...options } = program.opts<PartOptions & { json?: true }>()

const result: Record<string, unknown> = {}
for (const name of names) {
  const isWanted = program.args.length === 0 ? !unasked.includes(name) : program.args.includes(name)
  if (isWanted) result[name] = await parts[name](options)
}
if (json === true) console.log(JSON.stringify(result))
process.exit(0)
