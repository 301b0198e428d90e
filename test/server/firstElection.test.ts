import { describe, expect, it } from '@jest/globals'
import { cluster, now } from './cluster.js'

describe.each([true, false])('a new cluster with preVote %s', (preVote) => {
  /** n1 has the priority 0, and starts so long before the others. */
  const firstLeader = (headStartMs: number, priorities: ReadonlyArray<number>): string | undefined => {
    const { create, run } = cluster({ seed: headStartMs, server: { preVote } })
    const [early, ...late] = [0, ...priorities].map((electionPriority, i) => create(`n${i + 1}`, { electionPriority }))
    early!.start()
    run(headStartMs)
    for (const server of late) server.start()
    const leader = () => [early!, ...late].find(({ role$ }) => now(role$) === 'Leader')
    for (let ms = 0; ms < 20_000 && leader() === undefined; ms += 20) run(20)
    return leader()?.id
  }
  const headStartsMs = Array.from({ length: 20 }, (_, i) => 1 + 150 * i)

  it.each([100, 50])('elects a server with the priority %i, however early one with the priority 0 has started', (priority) => {
    expect(new Set(headStartsMs.map((ms) => firstLeader(ms, [priority])))).toEqual(new Set(['n2']))
  })

  it('elects a server with the priority 0 if no other one runs', () => {
    expect(headStartsMs.map((ms) => firstLeader(ms, [0]))).not.toContain(undefined)
  })
})
