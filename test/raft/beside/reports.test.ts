import { describe, expect, it } from '@jest/globals'
import { produce } from 'immer'
import { tell } from '../../../src/raft/beside/protocol.js'
import { type ReportEvent, reportedFitness, reportProtocol } from '../../../src/raft/beside/reports.js'
import { ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { fit, type Fitness } from '../../../src/raft/successors.js'
import { appendEntries, follower, leader, n2, n3, progress } from '../servers.js'
import { from, type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<ReportEvent>>
type Own = Partial<Extract<ReportEvent, { readonly _tag: 'LeaderHeard' }>>

const tuning = { heartbeatMs: 100, electionPriority: 100 }
const protocol = reportProtocol(tuning)

describe('a follower', () => {
  const following = follower({ log: [1] })
  const heard = (now: number, own: Own = {}, server = following): Happening<ReportEvent> => [
    { _tag: 'LeaderHeard', message: appendEntries({ term: 1 }), conditions: [], isRestoring: false, missingSlices: 0, ...own },
    server,
    now,
  ]
  const fitness = (fields: object) => tell(n2, { _tag: 'Fitness', missingSlices: 0, unapplied: 0, electionPriority: 100, ...fields })
  const lacksSlice: Own = { missingSlices: 1 }
  const unwell: Own = { conditions: [{ _tag: 'WrongClock', message: '' }] }
  const committed: Own = { message: appendEntries({ term: 1, leaderCommit: 9 }) }
  const unable = tell(n2, { _tag: 'Conditions', rank: ranks.unable, stores: true })

  it.each<[string, Happenings, ReadonlyArray<object>]>([
    ['that is fit says nothing', [heard(0)], []],
    ['reports a missing slice', [heard(0, lacksSlice)], [fitness(lacksSlice)]],
    ['at most once a heartbeat', [heard(0, lacksSlice), heard(99, lacksSlice)], []],
    ['and with each heartbeat', [heard(0, lacksSlice), heard(100, lacksSlice)], [fitness(lacksSlice)]],
    ['and at once to a new leader', [heard(0), heard(1, { ...lacksSlice, message: appendEntries({ term: 2 }) })], [fitness(lacksSlice)]],
    ['but not to a former leader', [heard(0, lacksSlice, follower({ log: [1], T: 2 }))], []],
    ['has a heartbeat to apply a commit', [heard(0), heard(100, committed)], []],
    ['and then reports what it has not applied', [heard(0), heard(100, committed), heard(200, committed)], [fitness({ unapplied: 9 })]],
    ['reports a condition, with the lowest priority', [heard(0, unwell)], [fitness({ electionPriority: 0 }), unable]],
    ['keeps that priority after the condition', [heard(0, unwell), heard(9_999)], [fitness({ electionPriority: 0 })]],
    ['for ten seconds', [heard(0, unwell), heard(10_000)], []],
    ['without entries says nothing', [heard(0, unwell, follower({ T: 1 }))], []],
  ])('%s', (_, happenings, effects) => {
    expect(play(protocol, happenings)[1]).toEqual(effects)
  })
})

describe('a leader', () => {
  const answeredAt = (heardAt: number): Server => produce(leader(), (draft) => void Object.assign(progress(draft, n2), { heardAt }))
  const behind = (unapplied: number, id: NodeId = n2): Happening<ReportEvent> => [
    from(id, { _tag: 'Fitness', missingSlices: 0, unapplied, electionPriority: 100 }),
    leader(),
  ]
  const unwell: Happening<ReportEvent> = [from(n2, { _tag: 'Conditions', rank: 2, stores: false }), leader()]

  it.each<[string, Happenings, Server, Partial<Fitness>]>([
    ['joins both kinds of reports', [behind(3), unwell], leader(), { unapplied: 3, rank: 2, stores: false }],
    ['goes by the last report of a kind', [behind(3), behind(1)], leader(), { unapplied: 1 }],
    ['keeps the followers apart', [behind(3, n3)], leader(), {}],
    ['keeps a report for five heartbeats of answers', [behind(3)], answeredAt(499), { unapplied: 3 }],
    ['and then takes the follower for fit', [behind(3)], answeredAt(500), {}],
    ['forgets the reports of a former term', [behind(3)], leader({ T: 2 }), {}],
  ])('%s', (_, happenings, server, fitness) => {
    expect(reportedFitness(play(protocol, happenings)[0], n2, server, tuning)).toMatchObject({ ...fit, ...fitness })
  })
})
