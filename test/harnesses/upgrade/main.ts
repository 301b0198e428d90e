import { Option } from 'commander'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tell } from '../../../bench/report.js'
import { count, tool } from '../../../bench/tool.js'
import { bin, killAll } from '../../e2e/processes.js'
import { buildOf } from './builds.js'
import { type FeedingOptions, runFeeding } from './feeding.js'
import { hasOpenStore, stopFirstStores } from './firstStores.js'
import { runUpgrade } from './run.js'
import { runScanUpgrade } from './scans.js'
import { stopScans, stopServers, stopStores } from './stopAll.js'
import { runStoreUpgrade } from './stores.js'

/* `npm run harness -- upgrade`: see the other files of this folder. Only the report goes to stdout. */

interface Asked {
  readonly from: string
  readonly clients: number
  readonly seed: number
  readonly betweenMs: number
  readonly electionTimeoutMs: string
  readonly shards?: true
  readonly store?: true
  readonly scan?: true
  readonly stopAll?: true
  readonly paused?: true
  readonly feed?: FeedingOptions['state']
  readonly portBase?: number
}
const { from, store, scan, feed, stopAll, ...asked } = tool(
  'upgrade',
  'Replaces real servers of the last release by this build, under load. Exits with 1 if something is wrong.',
)
  .requiredOption('--from <RELEASE>', 'the number of a release, a commit or tag, or a folder in which one is built')
  .option('--stop-all', 'kills all servers, which may be of any release, and starts a majority')
  .addOption(new Option('--paused', 'kills the replicas of a store in the pause of a migration').implies({ stopAll: true, store: true }))
  .option('--clients <N>', 'clients, each with one operation in flight', count, 16)
  .option('--seed <N>', 'decides what is asked', count, 1)
  .option('--between-ms <MS>', 'time from one replacement to the next', count, 10_000)
  .option('--election-timeout-ms <MIN-MAX>', 'as of `rxraft serve`', '1000-2000')
  .option('--shards', 'four machines with shards, whose replicas move between the replacements')
  .addOption(new Option('--store', 'replicas of `openStore`, and not of the key/value service').conflicts('shards'))
  .addOption(new Option('--scan', 'replicas of `openRaft` with a `scanMachine`').conflicts(['shards', 'store']))
  .addOption(
    new Option('--feed <STATE>', 'three servers with this `--state`: each misses megabytes, and needs a snapshot')
      .choices(['memory', 'disk'])
      .conflicts(['store', 'scan', 'stopAll', 'clients', 'seed', 'betweenMs']),
  )
  .option('--port-base <PORT>', 'the servers take ports among the next 300. Default: free ones', count)
  .parse()
  .opts<Asked>()

const directory = await mkdtemp(join(tmpdir(), 'rxraft-upgrade-'))
process.once('SIGINT', () => void killAll().then(() => process.exit(130)))

try {
  tell(`Prepares ${from}.`)
  const options = { ...asked, from: buildOf(from, directory), to: bin, tell }
  const roll = store ? runStoreUpgrade : scan ? runScanUpgrade : runUpgrade
  const stop = store ? (hasOpenStore(options.from) ? stopStores : stopFirstStores) : scan ? stopScans : stopServers
  const run = stopAll ? stop : roll
  const report = await (feed ? runFeeding({ ...options, state: feed }) : run(options))
  console.log(JSON.stringify({ from, ...report }, null, 2))
  process.exitCode = report.violations.length === 0 ? 0 : 1
} finally {
  await rm(directory, { recursive: true, force: true })
}
process.exit()
