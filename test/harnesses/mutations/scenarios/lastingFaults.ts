import { quickScenes } from '../../lasting/quick.js'
import { rules } from '../../lasting/rules.js'
import { runScene } from '../../lasting/runScene.js'
import type { Scenario } from './scenario.js'

const findingsOf = async (name: string, seed: number) =>
  (await runScene(name, { seed })).map(({ rule, why }) => ({ check: rule, why: `${name}: ${why}` }))

/** Three replicas whose disks need three seconds for a sync. */
export const slowSyncs: Scenario = { name: 'slow syncs', checks: rules, run: (seed) => findingsOf('scan syncsOf3s', seed) }

const busyScenes = ['scan singlePause', 'scan lostFollowers']

/** Three replicas whose application blocks their event loops. */
export const busyLoops: Scenario = {
  name: 'busy loops',
  checks: rules,
  run: (seed) => findingsOf(busyScenes[seed % busyScenes.length]!, seed),
}

/** Three replicas with faults that never end. */
export const lastingFaults: Scenario = {
  name: 'lasting faults',
  checks: rules,
  run: (seed) => findingsOf(quickScenes[seed % quickScenes.length]!.name, seed),
}
