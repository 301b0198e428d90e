import { describe, expect, it } from '@jest/globals'
import { key } from '../../../../src/products/service/key.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { members, votersOnly } from '../../../../src/raft/state/configuration.js'
import { keyOfName } from '../../../../streams/products/kv/text.js'
import { mapSlice } from '../../../../streams/products/kv/shards/mapSlice.js'
import { last } from '../server/cluster.js'
import { machinesOf } from './cluster.js'
import { spoiled, three } from './spoiled.js'

const { joined, divided, drained, moved } = mapSlice

/** Starts the machines. They have their key, no other machine or group, and can make a shard. */
const expectUsable = ({ startAll, run, server }: ReturnType<typeof machinesOf>): void => {
  startAll()
  run(8_000)
  server('n2').divide('/用户/')
  run(5_000)
  for (const id of three) {
    const { machines, groups } = last(server(id).map$)!
    expect([Object.keys(machines), members(last(server(id).raft.configuration$)!)]).toEqual([three, three])
    expect(groups).toMatchObject(['', keyOfName('/用户/')].map((prefix) => ({ prefix, keys: 'Held', wanted: three })))
    expect([...last(server(id).servers$)!.keys()]).toEqual(groups.map(({ group }) => group))
    expect(server(id).server(0)!.store().keys.get(key('kept'))).toBeDefined()
  }
}

describe('a store that release 131b461f has spoiled starts again', () => {
  it.each([
    { title: 'a typo in a join', actions: [joined({ id: 'n4=host:7501' }), divided('/用户/')], has: 'n4=host:7501' },
    { title: 'a prefix beyond Latin-1', actions: [divided('/用户/'), divided('/用户/a/')], has: '/用户/a/' },
    { title: 'a drained `constructor`', actions: [drained('constructor')], has: 'constructor' },
    { title: 'a move to `toString`', actions: [moved({ group: 0, to: 'toString' })], has: 'toString' },
  ])('after $title', ({ actions, has }) => {
    const machines = spoiled(actions)
    expect(JSON.stringify(machines.left)).toContain(has)
    expectUsable(machines)
  })

  it('after its map was founded with the version of group 0', () => {
    const machines = spoiled([], 1, { ...votersOnly(three.map(nodeId)), stateMachineVersion: 6 })
    expect(machines.left.epoch).toBe(0)
    expectUsable(machines)
  })

  it('while a machine is away, so that the version of the map cannot rise', () => {
    const { start, run, server } = spoiled([joined({ id: 'N4' }), divided('/用户/')])
    for (const id of ['n1', 'n2']) start(id)
    run(8_000)
    expect(Object.keys(last(server('n1').map$)!.machines)).toEqual(three)
    expect(last(server('n1').raft.stateMachineVersion$)).toBe(1)
  })

  it('and a shard whose prefix was taken as Latin-1 stays beside the right one', () => {
    const { startAll, run, server } = spoiled([divided('/büro/')])
    startAll()
    server('n1').divide('/büro/')
    run(8_000)
    expect(last(server('n1').map$)!.groups).toMatchObject(
      ['', '/b\xfcro/', keyOfName('/büro/')].map((prefix) => ({ prefix, keys: 'Held' })),
    )
  })
})

it('a map does not take the version of the commands from its founders', () => {
  const { start, run } = machinesOf(['n1'])
  const n1 = start('n1', ['n1'], undefined, { machines: { ...votersOnly([nodeId('n1')]), stateMachineVersion: 99 } })
  run(2_000)
  expect(last(n1.map$)!.epoch).toBe(1)
})
