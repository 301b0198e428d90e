import { join } from 'node:path'
import Sequencer from '@jest/test-sequencer'

/** Files that take long for their size, with the longest first. The gate prints the time of each file. */
const slow = [
  'harnesses/mutations/mutations',
  'testing/app/simulateStore',
  'harnesses/lasting/lasting',
  'raft/storage/recoverCluster',
  'raft/autopilot/autopilot',
  'examples/ticketsSimulated',
  'harnesses/mutations/patches',
  'project/tidy',
  'testing/search/search',
  'lab/kv',
  'e2e/leaks',
  'e2e/ledger',
  'e2e/divide',
].map((name) => join('test', `${name}.test.ts`))

/** In a fresh clone, Jest starts the smallest files last. A slow one would then run alone, and leave the other cores idle. */
export default class extends Sequencer {
  sort(tests) {
    const first = slow.flatMap((file) => tests.filter(({ path }) => path.endsWith(file)))
    return [...first, ...super.sort(tests.filter((test) => !first.includes(test)))]
  }
}
