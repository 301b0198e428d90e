import { afterEach, expect, it } from '@jest/globals'
import { runWorkload } from '../harnesses/memory/run.js'
import { killAll } from './processes.js'

afterEach(killAll)

it.each(['refills', 'long-text', 'import'])(
  'a replica with the advised heap outlives the workload %s, and starts again',
  async (workload) => {
    await expect(runWorkload(workload, 16)).resolves.toContain('Reduced')
  },
  120_000,
)
