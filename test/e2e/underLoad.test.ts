import { expect, it } from '@jest/globals'
import { runCluster } from '../harnesses/cluster/run.js'

/* The short variants of `npm run harness -- cluster`. */

it.each([
  ['a cluster grows, gets a new disk and a new machine, and shrinks', 'http', 2],
  ['with clients of etcd, a cluster grows and shrinks', 'etcd', 0],
] as const)(
  '%s under load and kills, and every answer is linearizable',
  async (_, protocol, replaced) => {
    const report = await runCluster({
      seed: 1,
      operations: 100,
      clients: 32,
      replaced,
      killEveryMs: 3_000,
      electionTimeoutMs: '2000-4000',
      protocol,
      tell: () => undefined,
    })
    expect(report.violations).toEqual([])
    expect(report.operations).toBeGreaterThanOrEqual(100)
    expect(report.throughFollowers).toBeGreaterThan(report.operations / 5)
    expect(report.kills).toBeGreaterThan(0)
  },
  300_000,
)
