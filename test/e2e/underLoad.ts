import { runCluster } from '../harnesses/cluster/run.js'

/** The short variant of `npm run harness -- cluster`. It says what a good run must have, beside no violation. */
export const runUnderLoad = async (protocol: 'http' | 'etcd', replaced: number) => {
  const { violations, operations, throughFollowers, kills } = await runCluster({
    seed: 1,
    operations: 100,
    clients: 32,
    replaced,
    killEveryMs: 3_000,
    electionTimeoutMs: '2000-4000',
    protocol,
    tell: () => undefined,
  })
  return { violations, hasOperations: operations >= 100, usesFollowers: throughFollowers > operations / 5, hasKills: kills > 0 }
}

export const linearizable = { violations: [], hasOperations: true, usesFollowers: true, hasKills: true }
