import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { Observable } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { checkedSince, isBinary, isMachineName, maxPrefixBytes, unfitMachine } from '../../../../src/products/kv/shards/checks.js'
import { givenBy, keptBy, mapMembersChange, membersChange, successor } from '../../../../src/products/kv/shards/duties.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import { stepsBetween } from '../../../../src/products/kv/shards/steps.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { Shards, shardsOf } from '../../../../streams/products/kv/json/shards.js'
import { keyOfName } from '../../../../streams/products/kv/text.js'
import { membershipRequest } from '../../../../streams/server/contract/membershipRequest.js'
import { serverOn } from '../../../../streams/products/kv/shards/mapLeading.js'
import { mapSlice, mapStore } from '../../../../streams/products/kv/shards/mapSlice.js'
import { prefixText } from '../../../../streams/products/kv/prefix.js'
import type { ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { RootReducer, validatePageCommand } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import { last } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

const three = ['n1', 'n2', 'n3']

describe('an action with bad input', () => {
  const { startAll, run, server } = machinesOf(three)
  startAll()
  run(3_000)
  const n1 = server('n1')

  it.each<[string, (machine: ShardedServer) => Observable<unknown>, RegExp]>([
    ['an address without the port for clients', (m) => m.join('n4=host:7501'), /cannot name a machine/],
    ['a capital letter', (m) => m.join({ id: 'N4' }), /"N4" cannot name/],
    ['no machine', (m) => m.join(null as never), /cannot name/],
    ['port 0', (m) => m.join({ id: 'n4', peerAddress: { host: 'a', port: 0 } }), /port from 1/],
    ['a name that every object has', (m) => m.drain('constructor'), /cannot name/],
    ['another such name', (m) => m.leave('__proto__'), /cannot name/],
    ['a move to such a name', (m) => m.move({ group: 0, to: 'toString' }), /cannot name/],
    ['the group Infinity', (m) => m.move({ group: Infinity, to: 'n1' }), /whole number/],
    ['the group -0', (m) => m.move({ group: -0, to: 'n1' }), /whole number/],
    ['an empty prefix', (m) => m.divide(''), /empty/],
    ['a long prefix', (m) => m.divide('ü'.repeat(maxPrefixBytes)), /at most 4096 bytes, not 8192/],
    ['half of a surrogate pair', (m) => m.divide('/\ud83d'), /surrogate/],
    ['a number as prefix', (m) => m.divide(7 as never), /string or a Uint8Array/],
  ])('is refused before the log: %s', (_, act, says) => {
    const before = last(n1.raft.state$)!.log.lastIndex
    const errors: unknown[] = []
    act(n1).subscribe({ error: (error: unknown) => errors.push(error) })
    run(200)
    expect(errors).toMatchObject([{ reason: { _tag: 'Refused', message: expect.stringMatching(says) } }])
    expect(last(n1.raft.state$)!.log.lastIndex).toBe(before)
  })
})

describe('a prefix', () => {
  it.each([
    { given: '/用户/', bytes: keyOfName('/用户/'), shown: '/用户/' },
    { given: '/büro/', bytes: keyOfName('/büro/'), shown: '/büro/' },
    { given: keyOfName('/zoë/'), bytes: keyOfName('/zoë/'), shown: '/zoë/' },
    { given: Uint8Array.of(47, 255), bytes: key('/\xff'), shown: '/\\xff' },
  ])('$shown gets its keys, and is shown so', ({ given, bytes, shown }) => {
    const { startAll, run, server } = machinesOf(['n1'])
    startAll()
    server('n1').divide(given)
    run(5_000)
    expect([0, 2].map((group) => server('n1').server(group)!.store().shard)).toEqual([
      { prefix: '', given: [{ prefix: bytes, group: 2 }] },
      { prefix: bytes, given: [] },
    ])
    expect(prefixText(last(server('n1').map$)!.groups[1]!.prefix)).toBe(shown)
  })
})

const rootReducer = new RootReducer(mapStore.slices)
const mapIn = (state: State): ShardMap => state['shards'] as ShardMap
const begun = rootReducer.reduce(rootReducer.initial, mapSlice.begun({ machines: three, copies: 2 }), 1).state

const name = fc.constantFrom(...three, 'n4', 'n5', '', 'N4', 'n4=a:1', 'constructor', 'toString', '__proto__', '\ud800', 'x'.repeat(65))
const prefix = fc.array(fc.constantFrom('/', 'a', 'ü', '用', '\ud800', '\0'), { maxLength: 3 }).map((units) => units.join(''))
const count = fc.constantFrom(0, 1, 2, 3, 4, -1, 0.5, 1e300)
const junk = fc.dictionary(
  fc.constantFrom('incarnation', 'learner', 'isLost', 'isNew', 'isDrained', 'peerAddress'),
  fc.constantFrom<unknown>(true, 'x', { host: 'a', port: 1 }),
  { noNullPrototype: true },
)
const group = fc.constantFrom(0, 2, 3)
const members = fc.subarray([...three, 'n4', 'n5'], { minLength: 1 })
const of = (type: string, payload: fc.Arbitrary<unknown>) => payload.map((one): StoreCommand => ({ type: `shards/${type}`, payload: one }))
const aCommand = fc.oneof(
  ...['left', 'drained', 'admitted', 'lost', 'regained'].map((type) => of(type, name)),
  of(
    'joined',
    fc.tuple(junk, name).map(([more, id]) => ({ ...more, id })),
  ),
  of('divided', prefix),
  of('moved', fc.record({ group: count, to: name, from: name }, { requiredKeys: ['group', 'to'] })),
  of('reported', fc.record({ _tag: fc.constantFrom('Ready', 'Given', 'Held'), group, machine: name, epoch: fc.constant(99) })),
)

/** The map when the leader of each group has the members that are wanted, as far as they can exist. */
const settled = (state: State, version: number): State =>
  mapIn(state).groups.reduce((now, { group, wanted }) => {
    const report = { _tag: 'Settled', group, leader: 'n1', term: 1, index: 1, members: wanted.filter(isMachineName), epoch: 99 } as const
    return rootReducer.reduce(now, mapSlice.reported(report), version).state
  }, state)

/** All that machines and leaders make of a map. */
const use = (before: ShardMap, map: ShardMap, voters: ReadonlyArray<string>): void => {
  const change = mapMembersChange(map, { voters, learners: [] })
  membershipRequest({ ...change, add: change?.add.map((id) => serverOn(id, map)) ?? [] })
  for (const { group } of map.groups) {
    const to = successor(map, group, 'n1')
    membershipRequest({ ...membersChange(map, group, { voters, learners: [] }), demote: to === null ? [] : [to] })
    for (const command of givenBy(map, group)) encodeRequest({ caller: anonymous, command })
  }
  keptBy(map, 'n1')
  stepsBetween(before, map)
  expect(Shards.is(shardsOf(map))).toBe(true)
}

const sentences =
  /^(There is|Group \d|The (prefix|store)|A (prefix|group)|.* (cannot name a machine|is the last|is drained|has left|the key __proto__))/s

describe('any log of the map', () => {
  it.each([1, checkedSince])('of version %d ends in maps and sentences, and no leader throws', async (version) => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(aCommand, fc.boolean()), { maxLength: 25, size: 'max' }), members, (commands, voters) => {
        let state = begun
        for (const [command, settles] of commands) {
          const { state: next, problem } = rootReducer.reduce(state, command, version)
          const ofReducer = validatePageCommand(rootReducer, command, version)._tag === 'Right' ? problem : null
          expect([ofReducer].filter((one) => one !== null && !sentences.test(one))).toEqual([])
          const after = settles ? settled(next, version) : next
          use(mapIn(state), mapIn(after), voters)
          state = after
        }
        const hasUnfit = unfitMachine(mapIn(state)) !== undefined || mapIn(state).groups.some((one) => !isBinary(one.prefix))
        expect(hasUnfit && version === checkedSince).toBe(false)
        // The leader of the map comes to an end with removing machines.
        for (let left = commands.length, unfit; (unfit = unfitMachine(mapIn(state))) !== undefined; left--) {
          expect(left).toBeGreaterThan(0)
          state = rootReducer.reduce(state, mapSlice.left(unfit), checkedSince).state
        }
      }),
      { numRuns: 150 },
    )
  })
})
