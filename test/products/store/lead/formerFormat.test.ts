import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, concatMap } from 'rxjs'
import { z } from 'zod'
import { type Incarnation, logIndex, nodeId, term } from '../../../../src/raft/ids.js'
import { beginCheck } from '../../../../src/products/service/hashCheck/hashCheck.js'
import { votersOnly, withIncarnations } from '../../../../src/raft/state/configuration.js'
import { commandEntry, configurationEntry, type Entry } from '../../../../src/raft/state/entry.js'
import { decodeEntry, encodeEntry, rolloutEntry, type StoreEntry } from '../../../../src/products/store/log/entry.js'
import { memoryStorage } from '../../../../streams/index.js'
import { Conditions } from '../../../../streams/server/life/conditions.js'
import { slice, type StoreOptions } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { formerFormatCondition } from '../../../../streams/products/store/log/formerFormat.js'
import { record } from '../../kv/server/cluster.js'
import { persist } from '../../../raft/servers.js'
import { ids, storeCluster } from '../cluster.js'
import { commandsFromNow } from '../../../given.js'

/* Three servers of an older release have stopped, and this release starts on their logs. */

interface Bank {
  total: number
  audit: { count: number }
}
const bankOf = (paid: (draft: Bank, cents: number) => unknown, initial: object = { total: 0 }) =>
  slice({
    name: 'bank',
    initial: initial as Bank,
    reducers: (reducer) => ({ paid: reducer(z.number(), (draft, cents) => void paid(draft, cents)) }),
  })
const bank = bankOf((draft, cents) => (draft.total += cents))
const differing = { slices: { bank: bankOf((draft, cents) => (draft.total += 2 * cents)) } }
const audited = bankOf((draft, cents) => (draft.audit.count++, (draft.total += cents)), { total: 0, audit: { count: 0 } })

/** In each format, the total is 5. */
const logOf = (logFormat: number): ReadonlyArray<StoreEntry> => [
  { _tag: 'Begin', version: 1, initial: { bank: { total: logFormat < 4 ? 0 : 5 } }, ...(logFormat > 1 && { logFormat }) },
  { _tag: 'Register' },
  ...(logFormat < 4 ? [{ _tag: 'Reduce', session: 3, serial: 0, commands: [{ type: 'bank/paid', payload: 5 }] } as const] : []),
]

type Options = Partial<StoreOptions<{ bank: typeof bank }>>

const stopped = (version: number, log: ReadonlyArray<StoreEntry>) => {
  const warnings: string[] = []
  const cluster = storeCluster({ bank }, { onTrouble: (warning) => void warnings.push(warning) })
  const named = ids.map((id, i) => ({ id: nodeId(id), incarnation: String(i).padStart(32, '0') as Incarnation }))
  const configuration = withIncarnations({ ...votersOnly(ids.map(nodeId)), version }, named)
  const written = [configurationEntry(term(1), configuration), ...log.map((entry) => commandEntry(term(1), encodeEntry(entry)))]
  const disks = new Map(named.map(({ id, incarnation }) => [id as string, memoryStorage(configuration, { incarnation })]))
  /** Appends those of the entries that the disk lacks. */
  const writeLog = (id: string, all: ReadonlyArray<Entry>, currentTerm = term(1)) => {
    const disk = disks.get(id)!
    const { lastIndex } = disk.stored().log
    const write = persist(1, { firstIndex: lastIndex + 1, entries: all.slice(lastIndex), hardState: { currentTerm, votedFor: null } })
    const writing = disk.open().pipe(concatMap((open) => open.write([write])))
    writing.subscribe().unsubscribe()
    expect(disk.stored().log.lastIndex).toBe(all.length)
  }
  for (const id of ids) writeLog(id, written)
  const conditions = new Map<string, Conditions>()
  return {
    ...cluster,
    warnings,
    conditions,
    writeLog,
    start: (names: ReadonlyArray<string>, options: Options = {}, ms = 8_000) => {
      for (const id of names) {
        conditions.set(id, new Conditions())
        cluster.make(id, { storage: disks.get(id)!, ...options }, { shared: { conditions: conditions.get(id)! } }).start()
      }
      cluster.run(ms)
    },
    pay: (id: string) => record(cluster.store(id).dispatch(bank.paid(1))).values,
    replicaOf: (id: string) => internalsOfStore(cluster.store(id)).replica$.value,
    messagesOf: (id: string) => conditions.get(id)!.all.map(({ _tag, message }) => `${_tag}: ${message}`),
  }
}

describe.each([
  [1, 1],
  [2, 2],
  [3, 3],
  [4, 4],
  [5, 5],
])('a log of cluster version %d and format %d', (version, logFormat) => {
  it.each([true, false])('is raised by a majority, whose commands wait for that (leaderNoop: %s)', (leaderNoop) => {
    const { start, pay, run, store, replicaOf, messagesOf } = stopped(version, logOf(logFormat))
    start(['n1', 'n2'], { leaderNoop }, 0)
    const applied = record(commandsFromNow(store('n1').raft))
    const endings = pay('n1')
    run(8_000)
    expect([endings, replicaOf('n2'), messagesOf('n2')]).toMatchObject([[{ _tag: 'Reduced' }], { logFormat: 6 }, []])
    const tags = applied.values.slice(logOf(logFormat).length).map(({ command }) => decodeEntry(command)!._tag)
    expect(tags.filter((tag) => tag === 'Reduce' || tag === 'Changes' || tag === 'Format').slice(-2)).toEqual(['Format', 'Changes'])
    start(['n3'])
    expect(ids.map((id) => store(id).getState().bank.total)).toEqual([6, 6, 6])
  })

  it('gets no format before the cluster version has risen, because the older release would misread it', () => {
    const { start, run, store } = stopped(version, logOf(logFormat))
    start(['n1', 'n2'], {}, 0)
    const versions = new Set<unknown>()
    store('n1').raft.state$.subscribe(({ log }) => {
      const isFormat = ({ kind, command }: Entry) => kind === 'command' && decodeEntry(command)!._tag === 'Format'
      const at = [...log].findIndex(isFormat)
      if (at >= 0) versions.add((log.configurationAt(logIndex(log.base.index + at + 1)) as { version: number }).version)
    })
    run(8_000)
    expect([...versions]).toEqual([9])
  })
})

it.each([4, 5])('a migration that was paused in format %d ends in the newest one, and needs no second activation', (logFormat) => {
  const paused = rolloutEntry({ _tag: 'Enter', since: 0, stage: { _tag: 'Migrating', version: 2, members: ids } })
  const { start, pay, run, replicaOf } = stopped(logFormat, [...logOf(logFormat), paused])
  const migrations = { 2: (state: Record<string, unknown>) => ({ bank: { total: 100 * (state['bank'] as Bank).total } }) }
  start(ids, { version: 2, migrations, activation: 'manual' })
  pay('n2')
  run(1_000)
  expect(ids.map(replicaOf)).toMatchObject(ids.map(() => ({ version: 2, logFormat: 7, state: { bank: { total: 501 } } })))
})

describe('in format 3', () => {
  it('commands wait while the states differ, and every replica says so', () => {
    const { start, pay, run, messagesOf, warnings } = stopped(3, logOf(3))
    start(['n1', 'n2'], {}, 0)
    start(['n3'], differing)
    const endings = pay('n1')
    run(20_000)
    expect([endings, ...ids.map((id) => messagesOf(id).at(-1))]).toEqual([
      [],
      ...ids.map(() => expect.stringMatching(/^FormerFormat.*differ.*impure, take a backup/)),
    ])
    expect(warnings.filter((warning) => warning.startsWith('Commands wait'))).toHaveLength(3)
  })

  it('no snapshot keeps the loss of a command, so the former reducers bring it back', () => {
    const { start, pay, run, crash, store } = stopped(3, logOf(3))
    start(ids, { slices: { bank: audited }, snapshots: { everyEntries: 1 } })
    ids.forEach(crash)
    start(ids)
    pay('n1')
    run(1_000)
    expect(ids.map((id) => store(id).getState().bank.total)).toEqual([6, 6, 6])
  })

  it('commands wait for the former reducers, or go on without them in the way that the condition says', () => {
    const { start, pay, run, crash, store, leader, messagesOf } = stopped(3, logOf(3))
    start(ids, { slices: { bank: audited } })
    const waiting = pay('n1')
    run(5_000)
    expect([waiting, messagesOf(leader().raft.id)]).toEqual([[], [expect.stringMatching(/^FormerFormat.*raise `version` by one/)]])

    ids.forEach(crash)
    const migrations = { 2: (state: Record<string, unknown>) => ({ bank: { ...(state['bank'] as Bank), audit: { count: 0 } } }) }
    start(ids, { slices: { bank: audited }, version: 2, migrations })
    pay('n1')
    run(1_000)
    expect([store('n3').getState(), messagesOf('n3')]).toEqual([{ bank: { total: 1, audit: { count: 1 } } }, []])
  })

  it.each([
    ['the same state', {}, []],
    ['another state', differing, ['Outvoted']],
  ])('a late voter with %s, which replays the log and is elected, runs no reducer before it has reported', (_, code, end) => {
    const { start, run, crash, pay, store, conditions, writeLog } = stopped(3, logOf(3))
    start(['n1', 'n2'], {}, 0)
    const states = record(store('n1').raft.state$).values
    run(8_000)
    for (const id of ['n1', 'n2']) crash(id)
    // Both have compacted their logs, and would send a snapshot. So n3 gets the entries on its disk.
    const entries = new Map(states.flatMap(({ log }) => [...log].map((entry, i) => [log.base.index + i, entry] as const)))
    writeLog('n3', [...entries.values()], states.at(-1)!.currentTerm)
    start(['n3'], { ...code, electionPriority: 100 }, 0)
    const roles = record(store('n3').raft.role$).values
    const reduces = record(conditions.get('n3')!.reduces$).values
    start(['n1', 'n2'], { electionPriority: 0 }, 0)
    pay('n1')
    run(8_000)
    expect([roles.includes('Leader'), reduces.slice(0, 2)]).toEqual([true, [true, false]])
    expect([conditions.get('n3')!.all.map(({ _tag }) => _tag), store('n1').getState().bank.total]).toEqual([end, 6])
  })

  it('a replica that has reported stays verified if the next hash check begins before its snapshot is written', () => {
    const { start, replicaOf } = stopped(3, logOf(3))
    start(['n1', 'n2'])
    const { codeInLogs, hashCheck } = replicaOf('n1')
    const raised = { ...replicaOf('n1'), codeInLogs: { ...codeInLogs!, saved: [] } }
    const store$ = new BehaviorSubject(raised as ReturnType<typeof replicaOf>)
    const conditionsOf = (id: string) => record(formerFormatCondition(store$, () => ({ id, incarnation: null }))).values
    const [early, late] = [conditionsOf('n1'), conditionsOf('n3')]
    const check = { _tag: 'CheckHashes', voters: hashCheck!.voters, members: hashCheck!.replicas } as const
    store$.next({ ...raised, hashCheck: beginCheck(hashCheck, raised.appliedIndex + 1, check) })
    expect([early, late]).toMatchObject([[null], [{ _tag: 'Unverified' }]])
  })
})
