import { tell } from '../../../bench/report.js'
import { amount, count, tool } from '../../../bench/tool.js'
import { killAll } from '../../e2e/processes.js'
import { soak } from './run.js'

/* `npm run harness -- soak`: see run.ts. Progress goes to stderr, and the report to stdout. */

interface Asked {
  readonly minutes: number
  readonly clients: number
  readonly seed: number
}
const asked = tool('soak', 'Three real servers under a steady load. Exits with 1 if their memory or their disks do not settle.')
  .option('--minutes <N>', 'time from a full history on', amount, 10)
  .option('--clients <N>', 'clients, each with one operation in flight', count, 16)
  .option('--seed <N>', 'decides what is asked', count, 1)
  .parse()
  .opts<Asked>()

process.once('SIGINT', () => void killAll().then(() => process.exit(130)))

const report = await soak({ ...asked, tell })
console.log(JSON.stringify(report, null, 2))
process.exit(report.violations.length === 0 ? 0 : 1)
