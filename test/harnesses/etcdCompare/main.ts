import { say, table, tell } from '../../../bench/report.js'
import { count, tool } from '../../../bench/tool.js'
import { compareOutputs } from './ctl.js'
import { keyCommands } from './keyCommands.js'
import { compareAnswers } from './run.js'
import { isOldAt, startEtcd, startOurs } from './servers.js'
import { userCommands } from './userCommands.js'

/* `npm run harness -- etcd-compare`: see run.ts. */

interface Asked {
  readonly etcd?: string
  readonly etcdctl?: string
  readonly seed: number
  readonly operations: number
}
const { etcd, etcdctl, seed, operations } = tool(
  'etcd-compare',
  'Gives the same operations to a real etcd and to this store. Exits with 1 if one answer differs.',
)
  .option('--etcd <PATH>', 'the program etcd')
  .option('--etcdctl <PATH>', 'the program etcdctl: also compares what it prints')
  .option('--seed <N>', 'decides what is asked', count, 1)
  .option('--operations <N>', 'how many operations', count, 10_000)
  .parse()
  .opts<Asked>()

if (etcd === undefined) {
  say(`Name the program with --etcd PATH. To get it, install the package etcd-server of Debian, or build it with Go:
  go mod init etcd && go get go.etcd.io/etcd/server/v3@v3.7.3 && go build -o etcd go.etcd.io/etcd/server/v3`)
  process.exit(2)
}

const started = await Promise.all([startEtcd(etcd), startOurs()])
try {
  const ports = { etcd: started[0].port, ours: started[1].port }
  const isOld = await isOldAt(ports.etcd)
  const { difference, counts, ...result } = await compareAnswers({ ports, seed, operations, isOld, tell })
  if (difference === null) {
    table('Operations, and errors that both gave', counts, 'times')
    tell(`${result.operations} operations, and no difference.`)
  } else {
    say(`After ${difference.after} operations one answer differs:
  request ${difference.operation}
  etcd    ${difference.etcd}
  here    ${difference.ours}
It comes again with: npm run harness -- etcd-compare --etcd ${etcd} --seed ${seed} --operations ${difference.after + 1}`)
    process.exitCode = 1
  }
  if (etcdctl !== undefined) {
    // An old etcd prints users and roles in another way.
    const commands = isOld ? keyCommands : [...keyCommands, ...userCommands]
    const differences = await compareOutputs(etcdctl, ports.etcd, ports.ours, commands)
    if (differences.length > 0) process.exitCode = 1
    for (const one of differences) say(one)
    tell(`${differences.length} of ${commands.length} outputs of etcdctl differ.`)
  }
} finally {
  await Promise.all(started.map(({ stop }) => stop()))
}
process.exit()
