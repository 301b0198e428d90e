import { Option } from 'commander'
import { tell } from '../../../bench/report.js'
import { count, tool } from '../../../bench/tool.js'
import { killAll } from '../../e2e/processes.js'
import { runDividing, runGrowing } from './dividing.js'
import { runCluster } from './run.js'
import { runSharded } from './sharded.js'
import { runStores } from './stores.js'

/*
 * `npm run harness -- cluster`: see run.ts, stores.ts for `--store`, sharded.ts for `--shards`, and dividing.ts for
 * `--grow` and `--divide`. Progress goes to stderr, and the report to stdout.
 */

interface Asked {
  readonly operations: number
  readonly clients: number
  readonly seed: number
  readonly killEveryMs: number
  readonly electionTimeoutMs: string
  readonly state: 'memory' | 'disk'
  readonly protocol: 'http' | 'etcd'
  readonly store?: true
  readonly shards: number
  readonly minutes: number
  readonly rate?: number
  readonly snapshotEntries: number
  readonly keep?: true
  readonly grow?: true
  readonly divide?: true
  readonly keys: number
}
const asked = tool('cluster', 'Real processes under load, which are killed and replaced. Exits with 1 if something is wrong.')
  .option('--operations <N>', 'end after so many operations', count, 100_000)
  .option('--clients <N>', 'clients, each with one operation in flight', count, 32)
  .option('--seed <N>', 'decides what is killed and asked', count, 1)
  .option('--kill-every-ms <MS>', 'time between kills', count, 5_000)
  .option('--election-timeout-ms <MIN-MAX>', 'as of `rxraft serve`', '300-600')
  .addOption(new Option('--state <PLACE>', 'where the servers keep their keys').choices(['memory', 'disk']).default('memory'))
  .addOption(new Option('--protocol <NAME>', 'what the clients speak').choices(['http', 'etcd']).default('http'))
  .addOption(new Option('--store', 'three replicas of `openStore`').conflicts(['state', 'protocol', 'shards', 'grow', 'divide']))
  .option('--shards <N>', 'so many shards on five machines, which are drained and replaced', count, 1)
  .option('--minutes <N>', 'with --shards: end after so long', count, 10)
  .option(
    '--rate <N>',
    'with --store or shards: at most so many operations a second; with --shards no pause may be longer than an election',
    count,
  )
  .option('--snapshot-entries <N>', 'with --shards: as of `rxraft serve`', count, 1_000)
  .option('--keep', 'with --shards: keep the data directories, for `rxraft incident`')
  .addOption(new Option('--grow', 'one group on three machines grows to three shards on five, under kills').conflicts(['shards', 'divide']))
  .addOption(new Option('--divide', 'a prefix becomes a shard, without kills: reports the longest pauses of writes').conflicts('shards'))
  .option('--keys <N>', 'with --grow and --divide: the keys of each prefix', count, 100_000)
  .parse()
  .opts<Asked>()

process.once('SIGINT', () => void killAll().then(() => process.exit(130)))

const run = asked.store ? runStores : asked.grow ? runGrowing : asked.divide ? runDividing : asked.shards > 1 ? runSharded : runCluster
const report = await run({ ...asked, replaced: 5, tell })
console.log(JSON.stringify(report, null, 2))
process.exit(report.violations.length === 0 ? 0 : 1)
