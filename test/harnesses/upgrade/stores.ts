import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { z } from 'zod'
import type * as Pages from '../../../streams/store.js'
import { backMs, ids, rootOf } from '../cluster/replicas.js'
import { type LoadReport, mixBuilds, underLoad } from './rolling.js'
import type { UpgradeOptions } from './run.js'

export interface StoreUpgradeReport extends LoadReport {
  /** The commands of pages. */
  atPages: number
}

/**
 * Replaces real replicas of a store by another build, while clients write and read, and so do pages of the old build.
 * A second round migrates a record to a table.
 */
export const runStoreUpgrade = (options: UpgradeOptions): Promise<StoreUpgradeReport> =>
  underLoad('test/harnesses/cluster/replica.mjs', options, async (load) => {
    const { replicas, step, signal } = load
    const { from, to } = options
    const report = Object.assign(load.report, { atPages: 0 })
    const pages = ['page1', 'page2'].map((key) => countAtPage(key, rootOf(from), replicas.urls, report, signal))
    await mixBuilds(load, options)
    await step('n3 runs the new build', replicas.replace('n3', to))
    for (const id of ids) await step(`${id} knows version 2`, replicas.replace(id, to, { version: 2 }))
    await step(
      'the record is a table',
      replicas.until(({ hasTable }) => hasTable),
    )
    await Promise.all([load.end(), ...pages])
    await load.checkCounts()
    return report
  })

/**
 * A page with a count of its own. It outlives its servers, so each command has an answer, and counts exactly once. It
 * names no version, so its commands are refused from the activation on, and it ends.
 */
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
      .catch((error: unknown) => ('isOutdated' in (error as Pages.DispatchError).reason && page.getVersion() === 2 ? null : String(error)))
    if (outcome === null) break
    const seen = [typeof outcome === 'string' ? outcome : 'answer' in outcome && outcome.answer, page.getState().counts[key]?.count]
    if (seen.some((count) => count !== expected))
      report.violations.push(`${key} has the answer and the count ${seen.join(', ')}, not ${expected}`)
    report.atPages++
    await pause(20)
  }
  page.close()
}
