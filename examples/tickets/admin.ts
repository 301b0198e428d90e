import { spawn } from 'node:child_process'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import type { Settings } from './settings.ts'

const rxraft = fileURLToPath(new URL('bin/rxraft.js', import.meta.resolve('rxraft/package.json')))
const maxTries = 20
const passing = ['Unavailable', 'NoLeader', 'Timeout', 'Disconnected', 'Indeterminate']
const report = z.object({ reason: z.string().default('Done'), message: z.string().default(''), line: z.number().default(1) })

/**
 * Adds shows with `rxraft dispatch --lines`, as an operator would. A show that is there already is declined. So a
 * repeat is safe, and after an outage it goes on at the line that has failed.
 */
export const addShows = async (
  { PEERS, SECRET }: Settings,
  type: 'box/opened' | 'box/imported',
  shows: ReadonlyArray<object>,
): Promise<void> => {
  const env = { RXRAFT_REPLICAS: PEERS, RXRAFT_SECRET: SECRET }
  let lines = shows.map((show) => `${JSON.stringify(show)}\n`)
  for (let tries = 1; ; tries++) {
    const child = spawn(process.execPath, [rxraft, 'dispatch', type, '--lines', '--json'], { env })
    // A command that fails reads no further, and its report says why.
    const [printed, errors] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      pipeline(lines, child.stdin).catch(() => undefined),
    ])
    if (printed === '') throw new Error(`rxraft dispatch has ended early. ${errors}`)
    const { reason, message, line } = report.parse(JSON.parse(printed))
    if (reason === 'Done' || reason === 'Declined') return
    if (!passing.includes(reason) || tries === maxTries) throw new Error(`${type}, ${message}`)
    if (tries % 5 === 0) console.error(`${type}, ${message} Trying again.`)
    lines = lines.slice(line - 1)
    await setTimeout(2_000)
  }
}
