import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { seeded } from '../../../streams/testing.js'
import { oneOf } from '../../../streams/testing/simulate/random.js'
import { ids, Replicas } from '../cluster/replicas.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import type { UpgradeOptions } from './run.js'

/* What the upgrades of a store and of a scan share. */

export interface LoadReport {
  operations: number
  /** Commands without an answer, because their replica was being replaced. */
  unknown: number
  /** A sentence for each thing that is wrong. */
  readonly violations: string[]
}

/** The range of a key's count: its acknowledged commands, and all that were sent. */
interface Expected {
  readonly key: string
  readonly least: number
  readonly most: number
}

export interface Load {
  readonly replicas: Replicas
  readonly report: LoadReport
  readonly random: () => number
  /** Aborts when the clients are to stop. */
  readonly signal: AbortSignal
  /** Waits for the work, and checks that requests are answered afterwards. */
  readonly step: (what: string, work: Promise<unknown>) => Promise<void>
  /** Stops the clients, and waits for their last answers. */
  readonly end: () => Promise<void>
  /** Checks, after `end`, that each replica has all acknowledged commands, and none twice. */
  readonly checkCounts: () => Promise<void>
}

/** Starts three replicas of a program with the old build, and lets clients write and read during the upgrade. */
export const underLoad = async <Report>(
  program: string,
  options: UpgradeOptions,
  upgrade: (load: Load) => Promise<Report>,
): Promise<Report> => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-replicas-'))
  const report: LoadReport = { operations: 0, unknown: 0, violations: [] }
  const replicas = new Replicas(
    directory,
    options.portBase ?? (await freePortBase()),
    options.electionTimeoutMs,
    report.violations,
    program,
  )
  const over = new AbortController()
  const expected: Expected[] = []
  const step = async (what: string, work: Promise<unknown>): Promise<void> => {
    await work
    // No later command touches this key, so none can make up for its loss.
    const key = `step${expected.length}`
    await replicas.ask('n1', `raise/${key}`)
    expected.push({ key, least: 1, most: 1 })
    const before = report.operations
    await pause(options.betweenMs)
    if (report.operations === before) report.violations.push(`no request was answered after this step: ${what}`)
    options.tell(`${report.operations} operations: ${what}.`)
  }
  const checkCounts = async (): Promise<void> => {
    for (const id of ids) for (const one of expected) checkCount(id, await replicas.ask<number>(id, `read/${one.key}`), one, report)
  }
  try {
    await Promise.all(ids.map((id) => replicas.replace(id, options.from)))
    const random = seeded(options.seed)
    const clients = Array.from({ length: options.clients }, (_, i) => count(`key${i}`, replicas, random, report, over.signal))
    const end = async (): Promise<void> => {
      over.abort()
      expected.push(...(await Promise.all(clients)))
    }
    return await upgrade({ replicas, report, random, signal: over.signal, step, end, checkCounts })
  } finally {
    over.abort()
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** Upgrades n1 and n2, with one rollback. Each build leads, and sends its snapshot to a wiped replica of the other. */
export const mixBuilds = async ({ replicas, step }: Load, { from, to }: UpgradeOptions): Promise<void> => {
  await step('n3 leads with the old build', replicas.lead('n3'))
  await step('n1 runs the new build', replicas.replace('n1', to))
  await step('n1 was wiped', replicas.replace('n1', to, { isWiped: true }))
  await step('n1 leads with the new build', replicas.lead('n1'))
  await step('n2 was wiped, and runs the old build', replicas.replace('n2', from, { isWiped: true }))
  await step('n2 runs the new build', replicas.replace('n2', to))
  await step('n2 is back at the old build', replicas.replace('n2', from))
  await step('n2 runs the new build again', replicas.replace('n2', to))
}

/** A client with a count of its own. Each answer has all its acknowledged commands, and none twice. */
const count = async (key: string, replicas: Replicas, random: () => number, report: LoadReport, signal: AbortSignal): Promise<Expected> => {
  let [least, most] = [0, 0]
  while (!signal.aborted && report.violations.length === 0) {
    while (replicas.serving.size === 0 && !signal.aborted) await pause(20)
    if (signal.aborted) break
    const [id, route] = [oneOf(random, [...replicas.serving]), oneOf(random, ['raise', 'read'])]
    const added = route === 'raise' ? 1 : 0
    most += added
    const answer = await replicas.ask<number>(id, `${route}/${key}`)
    if (answer === null && replicas.serving.has(id)) report.violations.push(`${id} did not answer a ${route}`)
    if (answer === null) report.unknown += added
    else {
      checkCount(id, answer, { key, least: least + added, most }, report)
      least = answer
      report.operations++
    }
    await pause(20)
  }
  return { key, least, most }
}

const checkCount = (id: string, found: number | null, { key, least, most }: Expected, { violations }: LoadReport): void => {
  if (!(found !== null && found >= least && found <= most)) violations.push(`${id} has ${found} for ${key}, not ${least} to ${most}`)
}
