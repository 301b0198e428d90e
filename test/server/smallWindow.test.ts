import { expect, it } from '@jest/globals'
import { cluster, leading, seen, story } from './cluster.js'

const windows = [1, 2, 5].flatMap((size) => [20, 120, 400, 1_010].map((roundTripMs) => [size, roundTripMs] as const))

it.each(windows)('a window of %i messages commits and reads with a round trip of %i ms', (maxInflightMessages, roundTripMs) => {
  const { servers, run } = cluster({
    server: { maxInflightMessages, electionTimeoutMs: { min: 300 + 2 * roundTripMs, max: 600 + 6 * roundTripMs } },
    network: { delayMs: { min: roundTripMs / 2, max: roundTripMs / 2 } },
  })
  for (const server of servers) server.start()
  run(2_000 + 30 * roundTripMs)
  const leader = leading(servers)
  const command = story(leader.propose('a'))
  const read = seen(leader.readIndex(), ({ _tag }) => _tag)
  run(100 + 4 * roundTripMs)
  expect([command.at(-2), read[0]]).toEqual(['Applied 2 A', 'Read'])
})
