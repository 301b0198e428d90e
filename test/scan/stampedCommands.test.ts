import { expect, it } from '@jest/globals'
import { map } from 'rxjs'
import { json, scanMachine } from 'rxraft'
import { contentIn } from '../../src/raft/annotated.js'
import { now, seen } from '../server/cluster.js'
import { type Create, scanCluster, thisRelease } from './cluster.js'
import { commandsFromNow } from '../given.js'

interface Item {
  text: string
  at?: unknown
}
interface List {
  items: Item[]
}
type Select = (state: List, command: Item) => unknown

const seed: List = { items: Array.from({ length: 1_000 }, (_, i) => ({ text: `item number ${i}`, at: i })) }
const ofState: Select = ({ items }) => items
const withStamp: Select = ({ items }, { at }) => ({ at, items })

/** Each command gets a stamp that only the leader's run of the reducer knows. */
const stamping = (result: Select, stampOf: (n: number) => unknown = Number) => {
  let runs = 0
  const reducer = ({ items }: List, command: Item): void => {
    command.at = stampOf(++runs)
    items.push({ text: command.text, at: runs })
  }
  const cluster = scanCluster()
  const options = { stateMachine: scanMachine(reducer, seed, { result }) }
  cluster.deploy(options)
  cluster.send(0, [{ text: 'first' }])
  /** Proposes two commands in one batch. Gives their results, and the growth of the log for each. */
  const propose = (i: number) => {
    const logBytes = () => now(cluster.servers[0]!.state$)!.log.bytes
    const before = logBytes()
    const results = cluster.send(i, [{ text: 'a' }, { text: 'b' }]).map((end) => (end?._tag === 'Applied' ? end.result : end))
    return { results, bytes: (logBytes() - before) / 2 }
  }
  return { ...cluster, options, propose }
}

const listAfter = (count: number) => [...seed.items, ...['first', 'a', 'b'].slice(0, count).map((text, i) => ({ text, at: i + 1 }))]
const stamped = (stampOf: (n: number) => unknown = Number) => [2, 3].map((n) => ({ at: stampOf(n), items: listAfter(n) }))

/** Stands in for a follower of 0.7.0, which forwards its commands without an annotation. */
const asFormerFollower: Create = ({ network, ...options }) =>
  thisRelease({
    ...options,
    network: (message$, user) =>
      network(message$.pipe(map((one) => (one._tag === 'Propose' ? { ...one, commands: one.commands.map(contentIn) } : one))), user),
  })

it.each([0, 1])('the log holds the edit of a command in place of a long result, if server %i proposes', (i) => {
  const { propose, warnings, servers } = stamping(withStamp)
  const commands = seen(commandsFromNow(servers[2]!), ({ command }) => command)
  const { results, bytes } = propose(i)
  expect(results).toEqual(stamped())
  expect(bytes).toBeLessThan(250)
  expect([commands, warnings]).toEqual([[{ text: 'a' }, { text: 'b' }], []])
})

it.each([
  ['JSON', Number],
  ['a Date', (n: number) => new Date(n)],
])('a stamp that the result does not need takes no room, whichever release proposes: %s', (_, stampOf) => {
  const { propose, warnings, start, run, options } = stamping(ofState, stampOf)
  start(1, options, asFormerFollower)
  run(1_000)
  const { results, bytes } = propose(1)
  expect([results, warnings]).toEqual([[listAfter(2), listAfter(3)], []])
  expect(bytes).toBeLessThan(150)
})

it('the log holds the whole result if JSON would change the edit, and the leader warns', () => {
  const { propose, warnings } = stamping(
    ({ items }, { at }) => ({ at: at instanceof Date ? at.getTime() : null, items }),
    (n) => new Date(n),
  )
  expect(propose(1).results).toEqual(stamped())
  expect(warnings).toEqual([expect.stringContaining('the log holds the whole result')])
})

it('a command fails if neither the edit nor the result is JSON', () => {
  const { send, values } = stamping(withStamp, (n) => new Date(n))
  expect(send(1, [{ text: 'new' }])).toMatchObject([
    { _tag: 'Threw', error: { message: expect.stringContaining('would compute another result') } },
  ])
  expect(values()).toEqual([seed, seed, seed])
})

/** The JSON of a long result that has the command, when n2 proposes it. Only the leader has `leaderCodec`. */
const commandInResult = (stamp: (command: Record<string, unknown>) => void, command: object, leaderCodec = json()) => {
  const { deploy, send, warnings } = scanCluster()
  const stateMachine = scanMachine((_: List, one: Record<string, unknown>) => stamp(one), seed, { result: (list, one) => [one, list] })
  deploy((i) => ({ stateMachine, codec: i === 0 ? leaderCodec : json() }))
  const [end] = send(1, [command])
  expect([end?._tag, warnings]).toEqual(['Applied', []])
  return JSON.stringify((end as { result: unknown[] }).result[0])
}

it('the edit fits at a follower whose codec lacks a default of the leader’s', () => {
  const withDefault = { ...json(), decode: (bytes: Uint8Array) => ({ meta: {}, ...json<object>().decode(bytes) }) }
  expect(commandInResult(({ meta }) => void Object.assign(meta as object, { at: 7 }), {}, withDefault)).toBe('{"meta":{"at":7}}')
})

it('the edit keeps the order of keys, and deletes fields', () => {
  const stamp = (command: Record<string, unknown>) => {
    Object.assign(command, { ranks: { y: 2, z: 1 }, at: 7 })
    delete command['secret']
  }
  expect(commandInResult(stamp, { ranks: { z: 1, y: 2 }, secret: 1 })).toBe('{"ranks":{"y":2,"z":1},"at":7}')
})
