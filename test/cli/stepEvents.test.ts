import { describe, expect, it } from '@jest/globals'
import { from, lastValueFrom, toArray } from 'rxjs'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { commandEntry } from '../../src/raft/state/entry.js'
import { type Incarnation, logIndex, messageSeq, nodeId, snapshotRef, term } from '../../src/raft/ids.js'
import { logFrom } from '../../src/raft/state/chunkedLog.js'
import { Progress } from '../../src/raft/state/progress.js'
import { Candidate, Follower, Leader, PreCandidate, type Role } from '../../src/raft/state/role.js'
import { fresh, restart, type Server } from '../../src/raft/state/server.js'
import { Snapshots, Sending } from '../../src/raft/state/snapshots.js'
import { defaultSettings } from '../../src/raft/settings.js'
import { writeSeq } from '../../src/raft/ids.js'
import { lines } from '../../cli/view/lines.js'
import type { ViewEvent } from '../../cli/view/reduce.js'
import { emptyEventLog, afterStep } from '../../streams/products/kv/monitor/stepEvents.js'

const cluster = votersOnly(['n1', 'n2', 'n3'].map(nodeId))
const base = { index: logIndex(0), term: term(0), configuration: cluster }
const empty = restart(nodeId('n1'), defaultSettings, fresh(logFrom(base)))

const entry = commandEntry(term(1), new Uint8Array(1))
const at = (currentTerm: number, role: Role, entries = 0): Server => ({
  ...empty,
  currentTerm: term(currentTerm),
  role,
  log: logFrom(
    base,
    Array.from({ length: entries }, () => entry),
  ),
})
const candidate = new Candidate(writeSeq(1))
const n3 = (matchIndex: number, silentHeartbeats = 0, flow: 'Probe' | 'Replicate' = 'Replicate'): Role =>
  new Leader([
    Progress.of({ id: nodeId('n3'), incarnation: null }, logIndex(matchIndex + 1), 0).with({
      matchIndex: logIndex(matchIndex),
      flow,
      silentHeartbeats,
    }),
  ])

/** The lines of the event log after each of these states. */
const linesAfter = (...states: ReadonlyArray<Server>) => {
  let eventLog = emptyEventLog
  return states.map((state) => {
    eventLog = afterStep(eventLog, state)
    return eventLog.events.map(({ text }) => text)
  })
}

describe('the event log of a server', () => {
  it('begins with the contents of its disk', () => {
    expect(linesAfter(empty)).toEqual([['starts with an empty log']])
    expect(linesAfter(at(3, new Follower(null), 1))).toEqual([['starts in term 3 with 1 entry in its log']])
  })

  it('names candidates, winners, deposed leaders and followers', () => {
    const states = [
      at(0, new Follower(null)),
      at(1, candidate),
      at(2, candidate),
      at(2, n3(0), 1),
      at(3, new Follower(null), 1),
      at(3, new Follower(nodeId('n2')), 1),
      at(4, candidate, 1),
      at(4, new Follower(nodeId('n3')), 1),
    ]
    expect(linesAfter(...states).slice(1)).toEqual([
      ['stands for election in term 1'],
      ['stands for election in term 2'],
      ['won term 2, and leads with 1 entry in its log'],
      ['leads no more: it saw term 3'],
      ['follows n2 in term 3'],
      ['stands for election in term 4'],
      ['follows n3 in term 4'],
    ])
  })

  it('says whose votes the first leader of a cluster needs', () => {
    const founding = { ...at(0, new Follower(null)), incarnation: 'f'.repeat(32) as Incarnation }
    expect(linesAfter(founding, { ...founding, role: new PreCandidate() }).slice(1)).toEqual([
      ['hears no leader, and asks for the votes of all members: the first leader needs n1, n2, n3'],
    ])
  })

  it('says once that it asks for votes, and why a leader leads no more', () => {
    const states = [at(2, new Follower(null)), at(2, new PreCandidate()), at(2, new PreCandidate([])), at(3, candidate)]
    const voted = new Candidate(writeSeq(1), [{ id: nodeId('n2'), incarnation: null }])
    expect(linesAfter(...states, at(3, voted), at(3, n3(0)), at(3, new Follower(null))).slice(1)).toEqual([
      ['hears no leader, and asks who would vote for it'],
      [],
      ['stands for election in term 3'],
      [],
      ['won term 3, and leads with 0 entries in its log'],
      ['leads no more: no majority answers'],
    ])
  })

  it('does not blame the others if a leader has removed itself', () => {
    const log = logFrom({ ...base, configuration: votersOnly(['n2', 'n3'].map(nodeId)) })
    const [leading, removed] = [n3(0), new Follower(null)].map((role) => ({ ...at(3, role), log }))
    expect(linesAfter(leading!, removed!).at(-1)).toEqual(['leads no more: it is not a voter now'])
  })

  it('names a leader once in its term, whatever its follower asks it', () => {
    const n2 = nodeId('n2')
    const states = [new Follower(null), new Follower(n2), new Follower(n2).withVotes([]), new Follower(n2)].map((role) => at(3, role))
    expect(linesAfter(...states, at(4, new Follower(n2))).slice(1)).toEqual([['follows n2 in term 3'], [], [], ['follows n2 in term 4']])
  })

  it('names followers that are silent, answer again or have caught up', () => {
    const states = [n3(5), n3(5, 2), n3(5, 3), n3(5, 9), n3(5, 0, 'Probe'), n3(5), n3(11), n3(12), n3(12)].map((role) => at(1, role, 12))
    expect(linesAfter(...states).slice(1)).toEqual([
      [],
      ['n3 does not answer'],
      [],
      [],
      ['n3 answers again, 7 entries to go'],
      [],
      ['n3 has caught up'],
      [],
    ])
    expect(linesAfter(at(1, n3(12), 12), at(1, n3(12, 3), 12), at(1, n3(12), 12)).at(-1)).toEqual(['n3 answers again and has all entries'])
  })

  it('names followers that fell behind, but not one whose log is not known yet', () => {
    const far = 20_000
    expect(
      linesAfter(
        at(1, n3(0, 0, 'Probe'), 1),
        at(1, n3(0, 0, 'Probe'), far),
        at(1, n3(1), far),
        at(1, n3(9_000), far),
        at(1, n3(far), far),
      ).slice(1),
    ).toEqual([[], ['n3 fell behind: 19,999 entries to go'], [], ['n3 has caught up']])
  })
})

describe('of snapshots', () => {
  const held = { ref: snapshotRef(1), base: { ...base, index: logIndex(12), term: term(1) } }
  const current = { ref: snapshotRef(1), size: 9 }
  const compacted = (server: Server): Server => ({
    ...server,
    log: server.log.compactTo(held.base.index),
    snapshots: new Snapshots(current),
  })
  const follower = new Follower(nodeId('n2'))

  it('says who took one, and who got one', () => {
    const before = at(1, follower, 20)
    const taking = { ...before, snapshots: new Snapshots(null, held) }
    expect(linesAfter(taking, compacted(taking)).at(-1)).toEqual(['took a snapshot up to 12'])
    expect(linesAfter(before, compacted(before)).at(-1)).toEqual(['was sent a snapshot up to 12'])
    expect(linesAfter(before, { ...compacted(before), role: candidate, currentTerm: term(2) }).at(-1)).toEqual([
      'was sent a snapshot up to 12',
      'stands for election in term 2',
    ])
  })

  it('says once to whom one is sent', () => {
    const followers = [
      Progress.of({ id: nodeId('n3'), incarnation: null }, logIndex(13), 0).with({ matchIndex: logIndex(2), flow: 'Snapshot' }),
    ]
    const sending = (offset: number) =>
      at(
        1,
        new Leader(followers, [new Sending(nodeId('n3'), current, held.base, offset, { seq: messageSeq(7), sentAt: 0, otherAnswers: 0 })]),
        20,
      )
    expect(linesAfter(at(1, new Leader(followers), 20), sending(0), sending(5)).slice(1)).toEqual([['sends n3 a snapshot up to 12'], []])
  })

  it('says that a log begins after one', () => {
    const server = compacted(at(1, follower, 20))
    expect(linesAfter(server, { ...server, role: n3(20) })).toEqual([
      ['starts in term 1 with a snapshot up to 12 and 8 entries in its log'],
      ['won term 1, and leads with a snapshot up to 12 and 8 entries in its log'],
    ])
  })
})

describe('lines, without a terminal', () => {
  const happened = (at: number, text: string): ViewEvent => ({ _tag: 'Happened', at, server: 'n1', severity: 'Plain', text })

  it('repeat an event only once a minute, unless something else has happened between', async () => {
    const linesAfter = [
      happened(0, 'a'),
      happened(1, 'a'),
      happened(2, 'b'),
      happened(3, 'a'),
      happened(59_999, 'a'),
      happened(60_000, 'a'),
      { _tag: 'Second', at: 1 } as const,
    ]
    const printed = await lastValueFrom(lines(from(linesAfter)).pipe(toArray()))
    expect(printed).toEqual([
      '1970-01-01T00:00:00.000Z  info  n1  a\n',
      '1970-01-01T00:00:00.002Z  info  n1  b\n',
      '1970-01-01T00:00:00.003Z  info  n1  a\n',
      '1970-01-01T00:01:00.000Z  info  n1  a\n',
    ])
  })

  it('stay few while a server comes and goes', async () => {
    const linesAfter = Array.from({ length: 1_000 }, (_, i) => happened(i, i % 2 === 0 ? 'goes' : 'comes'))
    expect(await lastValueFrom(lines(from(linesAfter)).pipe(toArray()))).toHaveLength(20)
  })

  it('are objects with --log json, and have a level', async () => {
    const bad = { ...happened(0, 'a "word"\n'), severity: 'Bad' } as ViewEvent
    const printed = await lastValueFrom(lines(from([bad]), 'json'))
    expect(printed).toBe('{"time":"1970-01-01T00:00:00.000Z","level":"warn","server":"n1","message":"a \\"word\\"\\n"}\n')
  })
})
