import { describe, expect, it } from '@jest/globals'
import { simulate } from 'rxraft/testing'
import { cluster, leading, now, type Options, seen, type Server } from './cluster.js'

const distant = (roundTripMs: number, options: Partial<Options>, size = 3) => {
  const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`)
  const { servers, run, scheduler } = cluster({
    ids,
    server: options,
    network: { delayMs: { min: roundTripMs / 2, max: roundTripMs / 2 } },
  })
  for (const server of servers) server.start()
  run(50 * roundTripMs)
  const leader = leading(servers)
  /** Reads every 5 ms of virtual time, and gives the median in round trips. */
  const roundTripsAt = (server: Server): number => {
    const times: number[] = []
    for (let n = 0; n < 200; n++) {
      const beganAt = scheduler.now()
      server.readIndex().subscribe(({ _tag }) => _tag === 'Read' && times.push(scheduler.now() - beganAt))
      run(5)
    }
    run(6 * roundTripMs)
    expect(times).toHaveLength(200)
    return times.sort((a, b) => a - b)[100]! / roundTripMs
  }
  return { leader, follower: servers.find((server) => server !== leader)!, run, roundTripsAt }
}

describe('fastReads', () => {
  it.each([
    { fastReads: true, size: 3, expected: [1, 1] },
    { fastReads: true, size: 5, expected: [1, 2] },
    { fastReads: false, size: 3, expected: [1.5, 3] },
  ])('$fastReads: among $size voters, the leader and a follower need $expected round trips', ({ fastReads, size, expected }) => {
    const { leader, follower, roundTripsAt } = distant(40, { fastReads }, size)
    for (const [n, server] of [leader, follower].entries()) expect(Math.abs(roundTripsAt(server) - expected[n]!)).toBeLessThan(0.21)
  })

  it('shows each read the commands that were committed before it', () => {
    const { leader, follower, run } = distant(40, { fastReads: true })
    const missed = Array.from({ length: 100 }, () => {
      leader.propose('x')
      run(3)
      const { commitIndex } = now(leader.state$)!
      return seen(follower.readIndex(), (event) => event._tag !== 'Read' || event.index < commitIndex)
    })
    run(200)
    expect(missed).toEqual(missed.map(() => [false, '|']))
  })

  it('ends the reads of all rounds when the server stops', () => {
    const { follower, run, roundTripsAt } = distant(40, { fastReads: true })
    roundTripsAt(follower)
    const reads = [10, 10, 10, 1].map((ms) => (run(ms), follower.readIndex()))
    follower.kill()
    expect(reads.map((read) => now(read)?._tag)).toEqual(['Stopped', 'Stopped', 'Stopped', 'Stopped'])
  })

  it.each([1, 2, 3, 4])('is safe under random faults, seed %d', (seed) => {
    const tuning = { fastReads: true, tolerateSlowness: true }
    expect(simulate(seed, { servers: seed === 4 ? 5 : 3, forMs: 8_000, operationsPerSecond: 100, tuning }).violation).toBeNull()
  })
})

describe('tolerateSlowness', () => {
  it.each([true, false])('lets a follower read over a round trip of 400 ms, with fastReads: %s', (fastReads) => {
    const { follower, roundTripsAt } = distant(400, { fastReads, tolerateSlowness: true })
    expect(roundTripsAt(follower)).toBeLessThan(fastReads ? 1.5 : 5)
  })
})
