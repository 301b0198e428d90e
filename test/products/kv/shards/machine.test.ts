import { describe, expect, it } from '@jest/globals'
import type { Observable } from 'rxjs'
import { clockCount } from '../../../../src/raft/clockCount.js'
import { key } from '../../../../src/products/service/key.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import { groupIn, type ShardMap, votersOf } from '../../../../src/products/kv/shards/map.js'
import type { ShardStep } from '../../../../src/products/kv/shards/steps.js'
import { put } from '../../service/hashCheck/spoiling.js'
import { last, record } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

const names = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `n${i + 1}`)

const begun = (count: number, prefixes: ReadonlyArray<string> = ['/a/', '/ü/'], copies = 3) => {
  const machines = machinesOf(names(count), { lostAfterMs: null, copies })
  const { run, server, servers, leaderOf } = machines
  machines.startAll()
  run(3_000)
  for (const prefix of prefixes) server('n1').divide(prefix)
  run(6_000)
  const any = () => [...servers.values()][0]!
  const map = (): ShardMap => last(any().map$)!
  /** Runs an action for a while. Its end is `done`, a message, or null. */
  const ask = (action$: Observable<ShardStep>, ms = 8_000) => {
    const seen = { end: null as string | null, waits: [] as string[] }
    action$.subscribe({
      next: (step) => step._tag === 'Waiting' && seen.waits.push(step.reason),
      error: (error: unknown) => (seen.end = (error as Error).message),
      complete: () => (seen.end = 'done'),
    })
    run(ms)
    return seen
  }
  const write = (group: number, name: string): unknown => {
    const replies = record(server(leaderOf(group)!).server(group)!.submit(put(name, 'v')))
    run(200)
    return replies.values[0]?._tag
  }
  const has = (id: string, group: number, name: string): boolean => server(id).server(group)!.store().keys.get(key(name)) !== undefined
  return { ...machines, any, map, ask, write, has }
}

describe('an action', () => {
  it('that is asked again ends when the wanted state holds, and says what it waits for', () => {
    const { server, crash, start, ask, map, run } = begun(4)
    crash('n4')
    const [first, second] = [ask(server('n1').drain('n2')), ask(server('n3').drain('n2'))]
    expect([first.end, second.end]).toEqual([null, null])
    expect(second.waits).toContain('waits for n4, which does not answer')
    expect(ask(server('n1').leave('n4'), 500).end).toContain('only 2 of 3 replicas')
    start('n4')
    run(8_000)
    expect([first.end, second.end]).toEqual(['done', 'done'])
    expect(map().groups.flatMap(votersOf)).not.toContain('n2')
  })

  it('fails when a later one undoes it', () => {
    const { server, crash, ask } = begun(4)
    crash('n4')
    const drained = ask(server('n1').drain('n2'), 3_000)
    ask(server('n1').join('n2'), 1_000)
    expect(drained.end).toContain('n2 has joined again')
  })

  it.each([0, 4_000])('gives no replica to a machine that died %i ms before', (ms) => {
    const { server, crash, ask, run, map } = begun(5, ['/a/', '/b/', '/c/', '/d/'])
    crash('n3')
    run(ms)
    const actions = [server('n1').drain('n2'), ...['/e/', '/f/', '/g/'].map((prefix) => server('n1').divide(prefix))]
    const ends = actions.map((action$) => ask(action$, 4_000))
    expect(ends.map(({ end }) => end)).toEqual(['done', 'done', 'done', 'done'])
    expect(ask(server('n1').move({ group: map().groups.at(-1)!.group, to: 'n3' }), 3_000)).toEqual({
      end: null,
      waits: ['waits for n3, which does not answer'],
    })
  })

  it('needs force for fewer replicas, also if two are asked at once', () => {
    const { server, ask, map, run } = begun(4)
    const ends = [ask(server('n1').drain('n2'), 0), ask(server('n3').leave('n4'), 0)]
    run(8_000)
    expect(ends.map(({ end }) => end).sort()).toEqual([expect.stringContaining('only 2 of 3 replicas'), 'done'])
    expect(ask(server('n1').drain('n3', { force: true })).end).toBe('done')
    expect(map().groups.map((one) => votersOf(one).length)).toEqual([2, 2, 2])
  })
})

it('group 0 is deleted where it leaves, and comes back as a new replica', () => {
  const { server, ask, map, write, has, disks, crash, start, run } = begun(4)
  write(0, 'kept')
  const from = groupIn(map(), 0)!.wanted[2]!
  const { incarnation } = disks.get(from)!.stored()
  expect(ask(server('n1').drain(from)).end).toBe('done')
  const empty = disks.get(from)!.stored()
  expect([empty.log.lastIndex, empty.incarnation === incarnation]).toEqual([0, false])
  crash(from)
  start(from)
  run(2_000)
  expect(disks.get(from)!.stored().incarnation).toBe(empty.incarnation)
  ask(server('n1').join(from))
  expect(ask(server('n1').move({ group: 0, to: from })).end).toBe('done')
  expect(has(from, 0, 'kept')).toBe(true)
})

it.each(['founder', 'second voter'])('a new group goes on when its %s loses the disk', (lost) => {
  const { server, crash, start, loseDisk, ask, map, run } = begun(3, ['/a/'])
  crash('n2')
  run(4_000)
  const divided = ask(server('n1').divide('/x/'), 3_000)
  const { leader } = map().groups[2]!
  const [gone, other] = (leader === 'n1') === (lost === 'founder') ? ['n1', 'n3'] : ['n3', 'n1']
  expect(votersOf(map().groups[2]!).length).toBe(2)
  expect(divided.waits).toContain('waits for n2, which does not answer')
  start('n2')
  loseDisk(gone)
  run(3_000)
  expect([ask(server(other).leave(gone, { force: true })).end, ask(server(other).join(gone)).end]).toEqual(['done', 'done'])
  expect(last(server(other).map$)!.groups.map((one) => isComplete(one) && one.keys)).toEqual(['Held', 'Held', 'Held'])
})

describe('a group that has lost its majority', () => {
  it.each([0, 2])('is recovered alone, and its former replicas are deleted when they come back: group %i', (group) => {
    const { server, crash, start, ask, map, write, has, run, any, leaderOf, network, servers } = begun(5)
    const prefix = group === 0 ? '' : '/a/'
    const [left, ...lost] = groupIn(map(), group)!.wanted as [string, string, string]
    expect(ask(any().recover({ group }), 500).end).toContain('has its majority')
    write(group, `${prefix}kept`)
    network.isolate(left)
    run(2_000)
    write(group, `${prefix}lost`)
    const { revision } = server(lost[0]).server(group)!.store()
    lost.forEach(crash)
    network.rejoin(left)
    run(5_000)
    const others = () => [...servers.values()].flatMap((one) => [...last(one.servers$)!.values()].filter((kept) => kept.group !== group))
    const before = others()
    expect(ask(any().recover({ group })).end).toBe('done')
    expect(others().filter((one) => !before.includes(one))).toEqual([])
    expect(write(group, `${prefix}new`)).toBe('Written')
    expect(server(leaderOf(group)!).server(group)!.store().revision).toBeGreaterThan(revision + 1)
    for (const id of lost) start(id)
    run(5_000)
    expect(ask(any().move({ group, to: lost[0] })).end).toBe('done')
    const holders = [...servers.keys()].filter((id) => server(id).server(group) !== undefined)
    expect(holders.sort()).toEqual(groupIn(map(), group)!.wanted)
    for (const id of holders) expect(['kept', 'lost', 'new'].map((name) => has(id, group, prefix + name))).toEqual([true, false, true])
  })

  it('goes on with a revision from the clock', () => {
    const { server, crash, ask, map, run, any, scheduler } = begun(5)
    const [left, ...lost] = groupIn(map(), 2)!.wanted as [string, string, string]
    const wallMs = Date.UTC(2027, 0, 4)
    Object.assign(scheduler, { wallNow: () => wallMs })
    lost.forEach(crash)
    run(5_000)
    expect(ask(any().recover({ group: 2 })).end).toBe('done')
    expect(server(left).server(2)!.store().revision).toBe(clockCount(wallMs))
  })

  it('does not serve keys again that it gave away after the end of the remaining log', () => {
    const { crash, ask, map, write, run, any, network, server } = begun(5, [])
    const [left, ...lost] = groupIn(map(), 0)!.wanted as [string, string, string]
    write(0, '/a/moved')
    network.isolate(left)
    run(4_000)
    expect(ask(server(lost[0]).divide('/a/')).end).toBe('done')
    lost.forEach(crash)
    network.rejoin(left)
    run(5_000)
    expect(ask(any().recover({ group: 0 })).end).toBe('done')
    expect(['/a/moved', '/b/'].map((name) => write(0, name))).toEqual(['WrongShard', 'Written'])
  })

  it('begins without keys if no replica is left, but only with force', () => {
    const { crash, ask, map, write, run, any } = begun(5, ['/a/', '/a/b/'], 1)
    const [lost] = groupIn(map(), 2)!.wanted
    crash(lost!)
    run(5_000)
    expect(ask(any().recover({ group: 2 }), 500).end).toContain('its keys are lost')
    expect(ask(any().recover({ group: 2 }, { force: true })).end).toBe('done')
    expect(['/a/1', '/a/b/1', '/b/1'].map((name) => write(2, name))).toEqual(['Written', 'WrongShard', 'WrongShard'])
  })
})
