import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, EMPTY, from, NEVER } from 'rxjs'
import { sessionId } from '../../src/kv/ids.js'
import { logIndex } from '../../src/raft/ids.js'
import type { Role } from '../../src/raft/state/role.js'
import type { Proposal, ProposalEvent } from '../../streams/raft/sinks/proposal.js'
import { executor } from '../../streams/store/executor.js'
import { Reducing } from '../../streams/store/reducing.js'
import { emptyReplica, type Replica, type StoreResult } from '../../streams/store/replica.js'
import { valueOf } from '../../streams/store/text.js'
import { upkeep } from '../../streams/store/upkeep.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../streams/raft/wire/codec.js'
import { record } from '../kvService/cluster.js'
import { counter } from './cluster.js'

const reducing = new Reducing({ counter })
const { initial } = reducing

/** The upkeep of a server whose code has version 3, and whose log takes nothing. `proposed` has what it was offered. */
const raftWith = (version: number, members: number) => {
  const scheduler = new VirtualScheduler()
  const role$ = new BehaviorSubject<Role['_tag']>('Follower')
  const known$ = new BehaviorSubject(members)
  const proposed: unknown[] = []
  const propose = (bytes: Uint8Array): Proposal<StoreResult> => {
    proposed.push({ at: scheduler.now(), entry: valueOf(utf8.decode(bytes)) })
    return EMPTY as never
  }
  let replica: Replica = { ...emptyReplica(reducing), version }
  const raft = { role$, propose, stateMachineVersion$: known$ } as never
  upkeep({ raft, replica: () => replica, reducing, version: 3, scheduler, sessionTtlMs: 1_000_000 }).subscribe()
  return {
    role$,
    known$,
    proposed,
    runUntil: (ms: number): void => scheduler.runUntil(ms),
    reach: (next: number): void => void (replica = { ...replica, version: next }),
  }
}

describe('a leader', () => {
  it('begins the state, and tries again until it has begun', () => {
    const { role$, proposed, runUntil, reach } = raftWith(0, 1)
    runUntil(50)
    expect(proposed).toEqual([])
    role$.next('Leader')
    runUntil(200)
    const entry = { _tag: 'Begin', version: 3, initial, logFormat: 2 }
    expect(proposed).toEqual([
      { at: 50, entry },
      { at: 150, entry },
    ])
    reach(3)
    runUntil(2_000)
    expect(proposed).toHaveLength(2)
  })

  it('raises the version to the one that every member knows, and not above its own', () => {
    const { role$, known$, proposed, runUntil, reach } = raftWith(1, 1)
    role$.next('Leader')
    runUntil(500)
    expect(proposed).toEqual([])
    known$.next(2)
    reach(2)
    runUntil(1_000)
    known$.next(4)
    reach(3)
    runUntil(2_000)
    expect(proposed).toEqual([
      { at: 500, entry: { _tag: 'Raise', version: 2, initial, logFormat: 2 } },
      { at: 1_000, entry: { _tag: 'Raise', version: 3, initial, logFormat: 2 } },
    ])
  })
})

describe('an entry', () => {
  const registered: StoreResult = { _tag: 'Registered', session: sessionId(7) }
  const applied: ProposalEvent<StoreResult> = { _tag: 'Applied', index: logIndex(7), result: registered }
  const appended = { _tag: 'Appended', index: 7, term: 1 }
  const notLeader = { _tag: 'NotLeader', leader: null }
  const indeterminate = { _tag: 'Indeterminate', index: null }

  it.each([
    ['was refused before is sure: only this try counts', [[notLeader], [appended, applied]], false],
    ['may be in the log already is not sure', [[appended, indeterminate], [notLeader], [appended, applied]], true],
  ])('that %s', (_, tries, isUnsure) => {
    const scheduler = new VirtualScheduler()
    const left = [...tries]
    const execute = executor(() => (left.length > 0 ? from(left.shift()!) : NEVER) as never, scheduler)
    const { values } = record(execute('{}'))
    const answerAt = 50 * (tries.length - 1)
    scheduler.runUntil(answerAt - 1)
    expect(values).toEqual([])
    scheduler.runUntil(answerAt)
    expect(values).toEqual([{ result: registered, isUnsure }])
  })
})
