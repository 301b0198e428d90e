import { mkdtemp, rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { formatOf, newestLogFormat } from '../../src/store/format/formats.js'
import type * as Pages from '../../streams/store.js'
import { seeded } from '../../streams/testing.js'
import { oneOf } from '../../streams/testing/simulate/random.js'
import { backMs, ids, Replicas, rootOf } from '../cluster/replicas.js'
import { freePortBase, killAll } from '../e2e/processes.js'
import type { UpgradeOptions } from './run.js'

export interface StoreUpgradeReport {
  operations: number
  /** The commands of pages. */
  atPages: number
  /** Commands without an answer, because their replica was being replaced. */
  unknown: number
  /** A sentence for each thing that is wrong. */
  readonly violations: string[]
}

/**
 * Replaces real replicas of a store by another build, while clients write and read, and so do pages of the old build.
 * In between, each build leads, and sends its snapshot to a wiped replica of the other. The leader is killed as the
 * format of the log changes. A second round migrates a record to a table.
 */
export const runStoreUpgrade = async (options: UpgradeOptions): Promise<StoreUpgradeReport> => {
  const { from, to, betweenMs, tell } = options
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-stores-'))
  const report: StoreUpgradeReport = { operations: 0, atPages: 0, unknown: 0, violations: [] }
  const replicas = new Replicas(directory, options.portBase ?? (await freePortBase()), options.electionTimeoutMs, report.violations)
  const over = new AbortController()
  const step = async (what: string, work: Promise<unknown>): Promise<void> => {
    await work
    const before = report.operations
    await pause(betweenMs)
    if (report.operations === before) report.violations.push(`no request was answered after this step: ${what}`)
    tell(`${report.operations} operations: ${what}.`)
  }
  try {
    await Promise.all(ids.map((id) => replicas.replace(id, from)))
    const formatNow = async (): Promise<number> => Math.max(...(await replicas.until()).map(({ logFormat }) => logFormat))
    const oldFormat = await formatNow()
    const random = seeded(options.seed)
    const clients = Array.from({ length: options.clients }, (_, i) => count(`key${i}`, replicas, random, report, over.signal))
    clients.push(...['page1', 'page2'].map((key) => countAtPage(key, rootOf(from), replicas.urls, report, over.signal)))
    await step('n3 leads with the old build', replicas.lead('n3'))
    await step('n1 runs the new build', replicas.replace('n1', to))
    await step('n1 was wiped', replicas.replace('n1', to, { isWiped: true }))
    await step('n1 leads with the new build', replicas.lead('n1'))
    await step('n2 was wiped, and runs the old build', replicas.replace('n2', from, { isWiped: true }))
    await step('n2 runs the new build', replicas.replace('n2', to))
    await step('n2 is back at the old build', replicas.replace('n2', from))
    await step('n2 runs the new build again', replicas.replace('n2', to))
    if ((await formatNow()) > oldFormat) report.violations.push('the format rose before the last old replica was replaced')
    if (oldFormat < formatOf('changes') && (await replicas.until())[0]!.formerCode?.members.length !== ids.length)
      report.violations.push('n1 does not say that all members still need their reducers')
    await replicas.lead('n1')
    // Within these milliseconds, the entry is stored, sent and committed.
    const revived = oldFormat < newestLogFormat && replicas.killAtFormat('n1', to, Math.floor(20 * random() ** 2))
    await step('n3 runs the new build', Promise.all([replicas.replace('n3', to), revived]))
    await replicas.until(({ logFormat, formerCode }) => logFormat === newestLogFormat && (formerCode?.members.length ?? 0) === 0)
    for (const id of ids) await step(`${id} knows version 2`, replicas.replace(id, to, { version: 2 }))
    await step(
      'the record is a table',
      replicas.until(({ hasTable }) => hasTable),
    )
    over.abort()
    await Promise.all(clients)
    return report
  } finally {
    over.abort()
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** A client with a count of its own. Each answer has all its acknowledged commands, and none twice. */
const count = async (
  key: string,
  replicas: Replicas,
  random: () => number,
  report: StoreUpgradeReport,
  signal: AbortSignal,
): Promise<void> => {
  let [least, most] = [0, 0]
  while (!signal.aborted && report.violations.length === 0) {
    const [id, route] = [oneOf(random, [...replicas.serving]), oneOf(random, ['raise', 'read'])]
    const added = route === 'raise' ? 1 : 0
    most += added
    const answer = await replicas.ask<number>(id, `${route}/${key}`)
    if (answer === null && replicas.serving.has(id) && !replicas.doomed.has(id)) report.violations.push(`${id} did not answer a ${route}`)
    if (answer === null) report.unknown += added
    else {
      if (!(answer >= least + added && answer <= most))
        report.violations.push(`${id} has ${answer} for ${key}, not ${least + added} to ${most}`)
      least = answer
      report.operations++
    }
    await pause(20)
  }
}

/** The same at a page of a build. It outlives its servers, so each command has an answer, and counts exactly once. */
const countAtPage = async (key: string, root: string, url: string[], report: StoreUpgradeReport, signal: AbortSignal): Promise<void> => {
  const { answer, connectStore, slice } = createRequire(join(root, 'package.json'))('rxraft/store') as typeof Pages
  const counts = slice({
    name: 'counts',
    initial: {} as Record<string, { count: number }>,
    reducers: (reducer) => ({ raised: reducer(z.string(), (draft, id) => answer(++(draft[id] ??= { count: 0 }).count)) }),
  })
  const page = connectStore({ url, slices: { counts }, webSocket: WebSocket, reconnectMs: { min: 50, max: 500 } })
  for (let expected = 1; !signal.aborted && report.violations.length === 0; expected++) {
    const outcome = await page
      .dispatch(counts.raised(key), { signal: AbortSignal.timeout(backMs) })
      .outcome()
      .catch(String)
    const seen = [typeof outcome === 'string' ? outcome : 'answer' in outcome && outcome.answer, page.getState().counts[key]?.count]
    if (seen.some((count) => count !== expected))
      report.violations.push(`${key} has the answer and the count ${seen.join(', ')}, not ${expected}`)
    report.atPages++
    await pause(20)
  }
  page.close()
}
