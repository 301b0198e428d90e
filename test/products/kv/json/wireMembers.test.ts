import { expect, it } from '@jest/globals'
import { logIndex, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { lineOfStage } from '../../../../streams/products/kv/json/members.js'
import { plainStage } from '../../../../streams/server/members/plainStage.js'

it('a stage of a change of members is a line, with the members in place of the configuration', () => {
  const n1 = nodeId('n1')
  const lines = [
    { _tag: 'CatchingUp', id: n1, matchIndex: logIndex(1), lastIndex: logIndex(2) } as const,
    { _tag: 'Committed', index: logIndex(7), configuration: votersOnly([n1]) } as const,
    { _tag: 'Stopped' } as const,
  ].map((stage) => JSON.parse(lineOfStage(plainStage(stage))) as unknown)
  expect(lines).toEqual([
    { stage: 'CatchingUp', id: 'n1', matchIndex: 1, lastIndex: 2 },
    { stage: 'Committed', index: 7, joint: false, members: [{ id: 'n1', incarnation: null, votes: true }] },
    { error: { tag: 'Stopped', message: expect.any(String) } },
  ])
})
