import { describe, expect, it } from '@jest/globals'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { ShardStep } from '../../../../src/products/kv/shards/steps.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import { last } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

const five = ['n1', 'n2', 'n3', 'n4', 'n5']
const put = (k: string): KvCommand => ({ _tag: 'Put', key: key(k), value: Uint8Array.of(1), prevKv: false })

const shown = (step: ShardStep): string => `${step.group} ${step._tag}${'machine' in step ? ` ${step.machine}` : ''}`

/** Machines that serve, with a boundary for each of these prefixes. */
const serving = (...prefixes: ReadonlyArray<string>) => {
  const machines = machinesOf(five)
  machines.startAll()
  machines.run(3_000)
  for (const prefix of prefixes) machines.server('n1').divide(prefix)
  machines.run(5_000)
  const map = (): ShardMap => last(machines.server('n1').map$)!
  const ask = (group: number, command: KvCommand): KvReply | undefined => {
    const reply$ = machines.server(machines.leaderOf(group)!).server(group)!.submit({ caller: anonymous, command })
    machines.run(100)
    return last(reply$)
  }
  return { ...machines, map, ask }
}

describe('a sharded store in memory', () => {
  it('begins with one group on three of five machines', () => {
    const { map, ask, servers } = serving()
    expect(map()).toMatchObject({ epoch: 1, groups: [{ group: 0, wanted: ['n1', 'n2', 'n3'] }] })
    expect([...servers].filter(([, server]) => server.server(0) !== undefined).map(([id]) => id)).toEqual(['n1', 'n2', 'n3'])
    expect(ask(0, put('a'))).toMatchObject({ _tag: 'Written' })
  })

  it('gives a boundary a group of its own, which takes the keys', () => {
    const { map, ask } = serving('/users/')
    expect(map().groups[1]).toMatchObject({ group: 2, keys: 'Held', prefix: '/users/' })
    expect(map().groups.every(isComplete)).toBe(true)
    expect(ask(0, put('/users/ada'))).toEqual({ _tag: 'WrongShard', prefix: '/users/', group: 2 })
    expect(ask(2, put('/users/ada'))).toMatchObject({ _tag: 'Written' })
  })

  it('moves a group with all it has, step by step', () => {
    const { map, ask, server, run, disks } = serving('/users/')
    ask(2, put('/users/ada'))
    const [from] = map().groups[1]!.wanted
    const to = five.find((id) => !map().groups[1]!.wanted.includes(id))!
    const steps: string[] = []
    server('n3')
      .move({ group: 2, from: from!, to })
      .subscribe({ next: (step) => steps.push(shown(step)), complete: () => steps.push('done') })
    run(5_000)
    expect(steps).toEqual([`2 Wanted ${to}`, `2 Ready ${to}`, `2 Member ${to}`, `2 Left ${from}`, 'done'])
    expect(ask(2, { _tag: 'Get', key: key('/users/ada'), revision: null })).toMatchObject({ _tag: 'Got', kv: { version: 1 } })
    expect(last(disks.get(from!)!.groups() as never)).not.toContain(2)
  })
})
