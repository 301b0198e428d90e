import { describe, expect, it } from '@jest/globals'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import type { ShardGroup, ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import { last } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

/* What went wrong in other sharded stores, each as a scenario. Random faults: faults.test.ts. Old maps: map.test.ts. */

const five = ['n1', 'n2', 'n3', 'n4', 'n5']
const put = (k: string): KvCommand => ({ _tag: 'Put', key: key(k), value: Uint8Array.of(1), prevKv: false })

const begun = (...prefixes: ReadonlyArray<string>) => {
  const machines = machinesOf(five)
  const { run, server, servers, leaderOf } = machines
  machines.startAll()
  run(3_000)
  for (const prefix of prefixes) server('n1').divide(prefix)
  run(5_000)
  const anyMap = (): ShardMap => last([...servers.values()][0]!.map$)!
  const group = (number: number): ShardGroup => anyMap().groups.find((one) => one.group === number)!
  const ask = (number: number, command: KvCommand): KvReply | undefined => {
    const leader = leaderOf(number)
    const reply$ = leader === undefined ? null : server(leader).server(number)!.submit({ caller: anonymous, command })
    run(200)
    return reply$ === null ? undefined : last(reply$)
  }
  return { ...machines, anyMap, group, ask }
}

describe('sharded stores in trouble', () => {
  it('a group is made while a machine is down: it elects a leader, and is complete when that machine is back', () => {
    const { crash, start, server, run, group, ask } = begun()
    crash('n5')
    server('n1').divide('/a/')
    server('n1').divide('/b/')
    run(10_000)
    expect([2, 3].map((number) => Object.values(group(number).replicas).includes('Member'))).toEqual([true, true])
    start('n5')
    run(10_000)
    expect([2, 3].map((number) => isComplete(group(number)) && group(number).keys)).toEqual(['Held', 'Held'])
    expect(ask(2, put('/a/1'))).toMatchObject({ _tag: 'Written' })
  })

  it('the map has no majority: all groups serve, also after a restart, and only moves wait', () => {
    const { server, run, ask, group, crash, start } = begun('/a/')
    const [restarted] = group(2).wanted
    for (const id of ['n1', 'n2', 'n3']) server(id).raft.kill()
    run(5_000)
    expect([ask(0, put('x')), ask(2, put('/a/1'))]).toMatchObject([{ _tag: 'Written' }, { _tag: 'Written' }])
    crash(restarted!)
    start(restarted!)
    run(5_000)
    expect(ask(2, put('/a/2'))).toMatchObject({ _tag: 'Written' })
  })

  it('the machine that should lead is down, and then slow: its group takes writes all the time, and hands over when it has caught up', () => {
    const { run, ask, group, crash, start, leaderOf, slowDisks } = begun('/a/')
    const { preferredLeader } = group(2)
    const tagsOfPuts = () => new Set(Array.from({ length: 20 }, () => ask(2, put('/a/1'))?._tag))
    crash(preferredLeader)
    run(1_000)
    expect(tagsOfPuts()).toEqual(new Set(['Written']))
    slowDisks.add(preferredLeader)
    start(preferredLeader)
    expect(tagsOfPuts()).toEqual(new Set(['Written']))
    slowDisks.clear()
    run(8_000)
    expect(leaderOf(2)).toBe(preferredLeader)
  })

  it.each([false, true])(
    'the replica that leads is moved: it hands over first, and answers each write (one other is down: %s)',
    (isOneDown) => {
      const { server, run, group, leaderOf, crash } = begun('/a/')
      const from = leaderOf(2)!
      const to = five.find((id) => !group(2).wanted.includes(id))!
      const staying = group(2).wanted.filter((id) => id !== from)
      if (isOneDown) crash(staying.shift()!)
      const leaving = server(from).server(2)!
      const tags = new Set<string>()
      server(to).move({ group: 2, from, to })
      for (let ms = 0; ms < 5_000 && leaderOf(2) === from; ms++) {
        leaving.submit({ caller: anonymous, command: put('/a/1') }).subscribe(({ _tag }) => tags.add(_tag))
        run(1)
      }
      run(20)
      expect(staying).toContain(leaderOf(2))
      run(5_000)
      expect([...tags].sort()).toEqual(['NotLeader', 'Written'])
      expect(server(from).server(2)).toBeUndefined()
    },
  )

  describe('a machine is asked to leave, and is cut off while its replicas go', () => {
    const endAfter = (cutMs: number): unknown => {
      const { server, run, network } = begun('/a/')
      const id = five.find((one) => server(one).server(2) !== undefined && last(server(one).raft.role$) !== 'Leader')!
      const other = server(five.find((one) => one !== id)!)
      const isMoved = (): boolean => last(other.map$)!.groups.every(({ replicas }) => replicas[id] === undefined)
      let end: unknown
      server(id)
        .leave(id)
        .subscribe({ complete: () => (end = 'done'), error: (error: unknown) => (end = error) })
      run(20)
      network.isolate(id)
      for (let ms = 0; ms < 3_000 && !isMoved(); ms++) run(1)
      run(cutMs)
      network.heal()
      run(15_000)
      return end
    }

    it('reports the end if it hears the others again soon', () => {
      expect(endAfter(100)).toBe('done')
    })

    it('says that it does not know the end if they have forgotten it meanwhile', () => {
      expect(endAfter(2_000)).toMatchObject({ reason: { _tag: 'Indeterminate' } })
    })
  })

  it('a move is given up halfway: nothing is left behind, and the next try works', () => {
    const { server, run, group } = begun('/a/')
    const [from] = group(2).wanted
    const to = five.find((id) => !group(2).wanted.includes(id))!
    for (const turn of [0, 1, 2]) {
      server('n1').move({ group: 2, from: from!, to })
      run(40 + 60 * turn)
      server('n1').move({ group: 2, from: to, to: from! })
      run(10_000)
      expect([group(2).wanted.includes(to), isComplete(group(2)), server(to).server(2)]).toEqual([false, true, undefined])
    }
    server('n1').move({ group: 2, from: from!, to })
    run(10_000)
    expect([group(2).wanted.includes(to), isComplete(group(2)), server(from!).server(2)]).toEqual([true, true, undefined])
  })

  it('machines that slept through their removal make no second group', () => {
    const { server, run, group, ask, crash, start, anyMap } = begun('/a/')
    ask(2, put('/a/1'))
    const [first, second] = group(2).wanted
    crash(first!)
    server([...five].find((id) => id !== first)!).leave(first!)
    run(15_000)
    crash(second!)
    const other = five.find((id) => id !== first && id !== second)!
    server(other).leave(second!)
    run(15_000)
    expect(anyMap().groups.every(isComplete)).toBe(true)
    start(first!)
    start(second!)
    run(15_000)
    const roles = [first!, second!].map((id) => last(server(id).server(2)!.raft.role$))
    expect(roles).not.toContain('Leader')
    expect(ask(2, { _tag: 'Get', key: key('/a/1'), revision: null })).toMatchObject({ _tag: 'Got', kv: { version: 1 } })
  })
})
