import type { Observable } from 'rxjs'
import { key, type Key } from '../../../../src/products/service/key.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { Client } from '../../../../streams/products/kv/client/client.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import type { Outcome } from '../../../../streams/products/kv/client/outcome.js'
import type { ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { shardedTransport } from '../../../../streams/products/kv/shards/shardedTransport.js'
import { checkLinearizability } from '../../../../streams/testing/linearizability/check.js'
import { type KeyValueInput, keyValueModel, type KeyValueOutput } from '../../../../streams/testing/linearizability/keyValueModel.js'
import type { Operation } from '../../../../streams/testing/linearizability/operation.js'
import { last } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

const five = ['n1', 'n2', 'n3', 'n4', 'n5']
const keys = ['x', '/a/1', '/a/2', '/b/1'].map(key)
const faultsForMs = 30_000
/** From the last fault until everything is where it should be. */
const settlesWithinMs = 40_000

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)
const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)

/**
 * Five machines under random faults, while replicas move and clients read and append. Answers all that is wrong in the
 * end: a history that no single store explains, replicas in wrong places, and how much was done.
 */
export const runFaults = (seed: number) => {
  // Machines are down for up to three seconds, so some are replaced, and come back.
  const machines = machinesOf(five, { lostAfterMs: 2_000 }, seed)
  const { scheduler, random, network, servers, start, crash, run, server } = machines
  const draw = <T>(from: ReadonlyArray<T>): T => from[Math.floor(random() * from.length)]!
  machines.startAll()
  run(3_000)
  for (const prefix of ['/a/', '/b/']) server('n1').divide(prefix)
  run(5_000)

  const history: Operation<KeyValueInput, KeyValueOutput>[] = []
  let [moment, appended, isOver] = [0, 0, false]
  const ask = (client: Client, name: number): void => {
    if (isOver) return
    const k = draw(keys)
    const isRead = random() < 0.5
    const value = `${name}.${appended++} `
    const input: KeyValueInput = isRead ? { _tag: 'Get' } : { _tag: 'Append', value }
    const outcome$: Observable<Outcome> = client.execute(
      isRead ? { _tag: 'Get', key: k, revision: null } : { _tag: 'Append', key: k, value: encode(value), prevKv: false },
      { timeoutMs: 4_000 },
    )
    const call = ++moment
    outcome$.subscribe((outcome) => {
      if (outcome._tag === 'Done') {
        const { answer } = outcome
        const output = answer._tag === 'Got' && answer.kv !== null ? decode(answer.kv.value) : null
        history.push({ client: name, key: k, call, return: ++moment, input, output })
      } else if (outcome._tag === 'Indeterminate') history.push({ client: name, key: k, call, return: null, input })
      scheduler.schedule(() => ask(client, name), 20 + Math.floor(random() * 100))
    })
  }
  const clients = [1, 2, 3].map((name) => {
    const client = createClient({ transport: shardedTransport((id) => servers.get(id), { scheduler }), endpoints: five, scheduler, random })
    ask(client, name)
    return client
  })

  // Every version of a key comes once and in order, whatever moves meanwhile.
  const seen = new Map<string, number>()
  const gaps: string[] = []
  const watcher = createClient({ transport: shardedTransport((id) => servers.get(id), { scheduler }), endpoints: five, scheduler, random })
  watcher.watch('').subscribe({
    next: ({ events }) => {
      for (const event of events) {
        if (event._tag !== 'Put') continue
        const { key: name, version } = event.item
        if (seen.has(name) && version !== seen.get(name)! + 1)
          gaps.push(`a watch saw version ${version} of ${name} after ${seen.get(name)}`)
        seen.set(name, version)
      }
    },
    error: (error: unknown) => gaps.push(String(error)),
  })

  const anyServer = (): ShardedServer => draw([...servers.values()])
  const mapOf = (one: ShardedServer): ShardMap => last(one.map$)!
  const faults: ReadonlyArray<() => void> = [
    () => {
      if (servers.size <= 3) return
      const id = draw([...servers.keys()])
      crash(id)
      scheduler.schedule(() => void start(id), 300 + Math.floor(random() * 3_000))
    },
    () => {
      const id = draw(five)
      network.isolate(id)
      scheduler.schedule(() => network.rejoin(id), 300 + Math.floor(random() * 3_000))
    },
    () => network.cut(draw(five), draw(five)),
    () => network.heal(),
    () =>
      void anyServer()
        .move({ group: draw([0, 2, 3]), to: draw(five) })
        .subscribe({ error: () => undefined }),
    () =>
      void anyServer()
        .move({ group: draw([0, 2, 3]), to: draw(five) })
        .subscribe({ error: () => undefined }),
    () =>
      void anyServer()
        .drain(draw(five))
        .subscribe({ error: () => undefined }),
    () =>
      void anyServer()
        .join(draw(five))
        .subscribe({ error: () => undefined }),
  ]
  for (let passed = 0; passed < faultsForMs;) {
    draw(faults)()
    const ms = 200 + Math.floor(random() * 1_500)
    run(ms)
    passed += ms
  }

  network.heal()
  run(4_000)
  for (const id of five) network.rejoin(id)
  for (const id of five)
    server('n1')
      .join(id)
      .subscribe({ error: () => undefined })
  run(settlesWithinMs)
  isOver = true
  run(5_000)
  for (const client of [...clients, watcher]) client.close()

  const versionOf = (name: Key): number | undefined =>
    Math.max(...five.flatMap((id) => [...last(server(id).servers$)!.values()].map((one) => one.store().keys.get(name)?.version ?? 0)))

  const map = mapOf(server('n1'))
  const misplaced = five.flatMap((id) => {
    const kept = [...last(server(id).servers$)!.keys()].sort().join()
    const wanted = map.groups
      .filter((group) => group.wanted.includes(id))
      .map(({ group }) => group)
      .join()
    return kept === wanted ? [] : [`${id} keeps ${kept}, and ${wanted} are wanted`]
  })
  const verdict = checkLinearizability(history, keyValueModel, { maxStates: 200_000, maxSteps: 4_000_000 })
  return {
    wrong: [
      ...(verdict._tag === 'Illegal' ? [verdict.text] : []),
      ...map.groups.filter((group) => !isComplete(group) || group.keys !== 'Held').map((group) => `unfinished: ${JSON.stringify(group)}`),
      ...misplaced,
      ...gaps,
      ...keys.filter((name) => seen.get(name) !== versionOf(name)).map((name) => `a watch ended at version ${seen.get(name)} of ${name}`),
    ],
    verdict: verdict._tag,
    answered: history.length,
    epoch: map.epoch,
  }
}
