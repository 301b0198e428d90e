import { expect, it } from '@jest/globals'
import { noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { watch } from '../../../src/raft/autopilot/contacts.js'
import { initialState } from '../../../src/raft/autopilot/start.js'
import type { AutopilotState } from '../../../src/raft/autopilot/state.js'
import { followerConditions } from '../../../src/raft/autopilot/tolerance.js'
import { step } from '../../../src/raft/step.js'
import { appendEntriesReply, leader, n1, n2, n3, received } from '../servers.js'
import { addressOf, founding, servers, settings, statusWithData } from './samples.js'

const hearingBoth = (now: number) => {
  const replies = [n2, n3].map((from, i) => received(appendEntriesReply({ from, term: 1, re: 3 + i, success: true })))
  const { role } = replies.reduce((server, reply) => step(server, reply, now).server, leader())
  return { ...servers.leading(now), role }
}

it.each([
  [100, []],
  [7_000, ['LinkCut']],
])('a last report of an unreached voter from %d ms after that voter’s start gives the conditions %j', (at, expected) => {
  const sample = { now: 9_000, server: hearingBoth(9_000), address: addressOf(n1), run: undefined }
  const state: AutopilotState = {
    ...initialState({ settings, record: { ...noCluster, founding }, startedWithMembers: true }, sample),
    phase: { _tag: 'Leading', since: 0, watched: watch([], hearingBoth(0), 0), repair: { _tag: 'Idle', until: 0 } },
    heard: [{ status: statusWithData(n2, { unreached: [n3] }), at }],
  }
  expect(followerConditions(state).map(({ _tag }) => _tag)).toEqual(expected)
})
