import { expect, it } from '@jest/globals'
import { missingSlicesAt } from '../../../src/raft/autopilot/secondService.js'
import { initialState } from '../../../src/raft/autopilot/start.js'
import { ranks } from '../../../src/raft/conditions.js'
import { n1, n2 } from '../servers.js'
import { addressOf, founding, servers, settings, statusWithData } from './samples.js'

it.each([
  ['a healthy founder that lacks it too', { missingSlices: 1 }, [n2]],
  ['no unwell founder that lacks it too', { missingSlices: 1, rank: ranks.avoided }, undefined],
  ['an unwell founder that has it', { missingSlices: 0, rank: ranks.avoided }, [n2]],
])('a leader outside `peers` that lacks a slice yields to %s', (_, ofFounder, successors) => {
  const start = { settings: { ...settings, peers: new Map() }, record: { founding, expelled: [] }, startedWithMembers: false }
  const state = initialState(start, { now: 0, server: servers.leading(0), address: addressOf(n1), run: undefined, missingSlices: ['old'] })
  const heard = [{ status: statusWithData(n2, { isPrompt: true, ...ofFounder }), at: 0 }]
  const phase = { _tag: 'Leading', since: 0, watched: [], repair: { _tag: 'Idle', until: 0 } } as const
  expect(missingSlicesAt({ ...state, phase, heard })?.successors).toEqual(successors)
})
