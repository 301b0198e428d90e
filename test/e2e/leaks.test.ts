import { afterEach, expect, it } from '@jest/globals'
import { killAll, run } from './processes.js'

afterEach(killAll)

// The tables are in test/harnesses/leaks. Each subject has a process of its own, in which all objects are counted.
it.each(['scan', 'store', 'service', 'shards', 'openings'])(
  'nothing that a program can repeat keeps memory: %s',
  async (subject) => {
    const env = { JEST_WORKER_ID: process.env['JEST_WORKER_ID'] }
    const { stdout, stderr, code } = await run(['leaks', subject], { cwd: '.', env, program: 'tools/harness.js' })
    expect({ code, said: code === 0 ? stdout : stdout + stderr }).toEqual({ code: 0, said: 'Nothing is kept.\n' })
  },
  600_000,
)
