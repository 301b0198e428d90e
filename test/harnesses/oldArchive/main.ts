import { Option } from 'commander'
import { count, tool } from '../../../bench/tool.js'
import { dayMs } from '../../../src/products/store/archive/writerState.js'
import { runOldArchive } from './run.js'

const sinks = ['bucket', 'directory'] as const

const { objects, sink: only } = tool(
  'old-archive',
  'Three replicas expire a day of a large archive, with each sink. Exits with 1 after an election or a wrong deletion.',
)
  .option('--objects <N>', 'the size of the archive, from 13,000 on. Thirty days leave 345,600', count, 1_000_000)
  .addOption(new Option('--sink <KIND>', 'tries only this sink').choices(sinks))
  .parse()
  .opts<{ objects: number; sink?: (typeof sinks)[number] }>()

for (const sink of only === undefined ? sinks : [only]) {
  const figures = await runOldArchive({
    sink,
    objects: Math.max(objects, 13_000),
    expiredSegments: 12_000,
    writeEveryMs: 20,
    // Each listing of a directory makes a million names, so that sink needs the least advised heap. A bucket gets half.
    stateMiB: sink === 'directory' ? 16 : 8,
    everyMs: 10_000,
    keepMs: 30 * dayMs,
    onPhase: (phase) => console.error(`${Math.round(process.uptime())} s, ${sink}: ${phase}`),
  })
  console.log(sink, figures)
  if (figures.elections + figures.wronglyKeptOrDeleted > 0) process.exitCode = 1
}
