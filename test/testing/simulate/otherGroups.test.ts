import { describe, expect, it } from '@jest/globals'
import { memoryDisk } from '../../../streams/testing/simulate/faultyDisk.js'
import { overRaft } from '../../../streams/testing/simulate/overRaft.js'
import { registers } from '../../../streams/testing/simulate/registers.js'
import { SimulatedCluster } from '../../../streams/testing/simulate/simulatedCluster.js'
import type { Workload } from '../../../streams/testing/simulate/workload.js'
import { simulate } from '../../../streams/testing/simulate.js'

const clusterOf = (groups: number): SimulatedCluster =>
  new SimulatedCluster({
    seed: 1,
    servers: 3,
    groups,
    clients: 0,
    operationsPerSecond: 0,
    checks: true,
    makeDisk: memoryDisk,
    tuning: {},
    software: overRaft(registers() as Workload<unknown, unknown>),
    keepsHistory: false,
    tell: null,
    inspect: null,
  })

describe('machines that run several groups', () => {
  it('break no property under faults, and repeat themselves', () => {
    const runs = [1, 2, 3, 4].map((seed) =>
      simulate(seed, { forMs: 6_000, groups: 3, faults: { crash: 3, powerLoss: 2, drop: 1, pause: 1, slowDisk: 1 } }),
    )
    expect(runs.map(({ violation }) => violation)).toEqual(runs.map(() => null))
    const [first] = runs
    expect(simulate(1, { forMs: 6_000, groups: 3, plan: first!.plan }).violation).toBeNull()
    expect(simulate(2, { forMs: 2_000, groups: 2 }).hash).toBe(simulate(2, { forMs: 2_000, groups: 2 }).hash)
  })

  it('lose their disks, and each group admits the new ones by itself', () => {
    const runs = [1, 2, 3, 4, 5, 6].map((seed) =>
      simulate(seed, {
        forMs: 8_000,
        servers: 5,
        groups: 3,
        faults: { emptyDisk: 2, replaceDisk: 2, crash: 1, drop: 1, promoteOrDemote: 1 },
      }),
    )
    expect(runs.map(({ violation }) => violation)).toEqual(runs.map(() => null))
    const lost = runs.flatMap(({ faults: { emptyDisk, replaceDisk } }) => [emptyDisk?.effective ?? 0, replaceDisk?.effective ?? 0])
    expect(lost.reduce((a, b) => a + b)).toBeGreaterThan(5)
  })

  it('lose all their servers in one crash, and get all of them back', () => {
    const cluster = clusterOf(3)
    for (const server of cluster.servers) server.start()
    cluster.runUntil(5_000)
    const recovered = () => cluster.otherGroups.map(({ hasRecovered }) => hasRecovered)
    expect(recovered()).toEqual([true, true])
    for (const server of cluster.servers) server.crash('kept', 500)
    cluster.runUntil(cluster.now + 100)
    expect(recovered()).toEqual([false, false])
    cluster.runUntil(cluster.now + 5_000)
    expect([recovered(), cluster.observer.violation]).toEqual([[true, true], null])
  })

  it('are judged group by group: a disk that comes back without its last writes is noticed', () => {
    const cluster = clusterOf(2)
    for (const server of cluster.servers) server.start()
    cluster.runUntil(5_000)
    const { otherDisks } = cluster.servers[0] as unknown as { readonly otherDisks: ReadonlyArray<{ replace(owner: object): void }> }
    for (const server of cluster.servers) server.crash('kept', 500)
    const [{ id, incarnation }] = cluster.servers as never as readonly [{ readonly id: string; readonly incarnation: string }]
    otherDisks[0]!.replace({ id, incarnation, members: cluster.servers.map((server) => server.id) })
    cluster.runUntil(cluster.now + 5_000)
    expect(cluster.observer.violation).toMatchObject({ message: expect.stringContaining('group 1: ') })
  })
})
