import { execFile, fork } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import { table } from '../report.js'
import { end, until } from '../store/children.js'
import { ask } from '../store/front.js'
import { type Parts, usualParts } from './app.js'
import type { Cost } from './meter.js'

/* What a command costs: by the role of a replica, and by the parts of its application that it does not touch. */

/** The rows, the commands that warm up, and those that are counted. */
const size = 20_000

export const commandCost = async (): Promise<Record<string, Cost>> => {
  const all: Record<string, Cost> = {}
  const report = (title: string, cost: Cost): void => table(`a command: ${title}`, (all[title] = cost), '')
  for (const [role, cost] of Object.entries(await inDirectory(measureRoles))) report(role, cost)
  report('1 table', await measureSingle({ tables: 1 }))
  report('10 tables', await measureSingle({}))
  for (const part of Object.keys(usualParts)) report(`30 ${part}`, await measureSingle({ [part]: 30 }))
  return all
}

const measureSingle = async (parts: Partial<Parts>): Promise<Cost> => {
  const program = fileURLToPath(new URL('single.js', import.meta.url))
  const { stdout } = await promisify(execFile)(process.execPath, [program, JSON.stringify({ ...parts, size })])
  return JSON.parse(stdout) as Cost
}

const measureRoles = async (folder: string): Promise<Record<string, Cost>> => {
  const free = await freePorts(6)
  const ports = free.slice(3)
  const peers = free.slice(0, 3).map((port, n) => `n${n}=127.0.0.1:${port}`)
  const children = ports.map((port, n) =>
    fork(new URL('costReplica.js', import.meta.url), [`n${n}`, peers.join(), join(folder, `n${n}`), String(port), String(size)]),
  )
  const askAll = <T>(name: string): Promise<T[]> => Promise.all(ports.map((port) => ask<T>(port, name, size)))
  const findLeader = async (): Promise<number> => (await askAll('role')).indexOf('Leader')
  try {
    await until('all replicas are ready', async () => (await askAll('isReady')).every(Boolean))
    await ask(ports[0]!, 'fill')
    const leader = await findLeader()
    const dispatcher = (leader + 1) % 3
    await ask(ports[dispatcher]!, 'run', size)
    await askAll('start')
    await ask(ports[dispatcher]!, 'run', size)
    const costs = await askAll<Cost>('stop')
    if ((await findLeader()) !== leader) throw new Error('The leader has changed: measure again on a quieter machine.')
    return { leader: costs[leader]!, 'follower that dispatches': costs[dispatcher]!, 'other follower': costs[(leader + 2) % 3]! }
  } finally {
    await end(children)
  }
}
