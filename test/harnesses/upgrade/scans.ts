import { isDeepStrictEqual } from 'node:util'
import { newestVersion } from '../../../src/raft/state/version.js'
import { ids } from '../cluster/replicas.js'
import { type LoadReport, mixBuilds, underLoad } from './rolling.js'
import type { UpgradeOptions } from './run.js'

/**
 * Replaces real replicas of a `scanMachine` by another build, while clients write and read. The leader is killed once
 * the cluster version has risen. A second round deploys a changed reducer with a new field. At the end all replicas
 * are killed, and each must come back with the same state.
 */
export const runScanUpgrade = (options: UpgradeOptions): Promise<LoadReport> =>
  underLoad('test/harnesses/upgrade/scanReplica.mjs', options, async (load) => {
    const { replicas, report, step } = load
    const { to } = options
    const upgradeLastAndKillLeader = async (): Promise<void> => {
      await replicas.replace('n3', to)
      await replicas.until(({ clusterVersion }) => clusterVersion === newestVersion)
      const leader = await replicas.leader()
      await replicas.stop(leader, 'SIGKILL', false)
      await replicas.replace(leader, to)
    }
    const readStates = () => Promise.all(ids.map((id) => replicas.ask<{ readonly total?: number }>(id, 'state')))

    await mixBuilds(load, options)
    await step('n3 runs the new build, and the leader was killed', upgradeLastAndKillLeader())
    await step('n2 was wiped', replicas.replace('n2', to, { isWiped: true }))
    for (const id of ids) await step(`${id} has the changed reducer`, replicas.replace(id, to, { version: 2 }))
    await load.end()

    const before = await readStates()
    for (const id of ids) await replicas.stop(id, 'SIGKILL', false)
    await Promise.all(ids.map((id) => replicas.replace(id, to, { version: 2 })))
    await load.checkCounts()
    const states = [...before, ...(await readStates())]
    if (!states[0]?.total) report.violations.push('the changed reducer has counted nothing')
    if (!states.every((state) => isDeepStrictEqual(state, states[0])))
      report.violations.push(`the states differ: ${JSON.stringify(states)}`)
    return report
  })
