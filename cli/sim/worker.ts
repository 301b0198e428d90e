import type { RunOptions } from './report.js'
import { runSeed } from './run.js'

/** A process for each core. It receives a seed, simulates, and sends the report. */
process.on('message', ({ seed, options }: { readonly seed: number; readonly options: RunOptions }) => {
  void runSeed(seed, options).then((report) => process.send!(report))
})

// The process that started this one has ended.
process.on('disconnect', () => process.exit())
// Ctrl-C reaches every process of the terminal. The process that started this one decides when to end.
process.on('SIGINT', () => undefined)
