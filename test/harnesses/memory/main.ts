import { count, tool } from '../../../bench/tool.js'
import { killAll } from '../../e2e/processes.js'
import { runWorkload, workloads } from './run.js'

/* `npm run harness -- memory`: see run.ts. */

const { limit, only, build } = tool('memory', 'A replica with the advised heap under heavy commands. Exits with 1 if it dies.')
  .option('--limit <MiB>', 'maxStateBytes, which the heap and the workloads follow', count, 64)
  .option('--only <NAME...>', 'the workloads', workloads)
  .option('--build <FOLDER>', 'a built checkout of rxraft', '.')
  .parse()
  .opts<{ limit: number; only: string[]; build: string }>()

process.once('SIGINT', () => void killAll().then(() => process.exit(130)))

for (const workload of only) {
  const summary = await runWorkload(workload, limit, build).catch((error: unknown) => {
    process.exitCode = 1
    return String(error)
  })
  console.log(`${workload.padEnd(16)}${summary}`)
}
