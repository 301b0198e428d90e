import { expect, it } from '@jest/globals'
import type { Simple } from '../../../../src/raft/state/configuration.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { appliedConfiguration } from '../../../../streams/products/kv/shards/leading.js'

it('a new leader changes no members before it has applied what led to the present ones', () => {
  const configuration: Pick<Simple, '_tag'> = { _tag: 'Simple' }
  const at = (commitIndex: number, lastApplied: number) =>
    appliedConfiguration({ log: { configuration, configurationIndex: 7 }, commitIndex, lastApplied } as unknown as Server)
  expect([at(6, 6), at(9, 6), at(9, 7)]).toEqual([null, null, configuration])
})
