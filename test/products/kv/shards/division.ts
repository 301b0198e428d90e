import type { Observable } from 'rxjs'
import { bytesOfKey, type Key, keyOfBytes, withPrefix } from '../../../../src/products/service/key.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { ShardStep } from '../../../../src/products/kv/shards/steps.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import type { ShardedServerOptions } from '../../../../streams/products/kv/shards/options.js'
import { shardedTransport } from '../../../../streams/products/kv/shards/shardedTransport.js'
import { checkLinearizability } from '../../../../streams/testing/linearizability/check.js'
import { type KeyValueInput, keyValueModel, type KeyValueOutput } from '../../../../streams/testing/linearizability/keyValueModel.js'
import type { Operation } from '../../../../streams/testing/linearizability/operation.js'
import { last, record } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

/* A division on five machines in virtual time, while clients append, read, watch and renew a lease. */

const five = ['n1', 'n2', 'n3', 'n4', 'n5']
const encode = (text: string): Uint8Array => new TextEncoder().encode(text)
const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)
export const prefix = '/用户/'
const inside = withPrefix(keyOfBytes(encode(prefix)))
const names = ['other', `${prefix}1`, `${prefix}é`]
export const coldKeys = 300

/** Five machines, whose group 0 has some hundred keys with the prefix. A piece has twenty of them. */
export const withKeys = (seed: number, options: Partial<ShardedServerOptions> = {}) => {
  const machines = machinesOf(five, { maxCommandBytes: 10_000, snapshots: { everyEntries: 40 }, ...options }, seed)
  const { scheduler, random, servers, run } = machines
  machines.startAll()
  run(3_000)
  const clientOf = () =>
    createClient({ transport: shardedTransport((id) => servers.get(id), { scheduler }), endpoints: five, scheduler, random })
  const client = clientOf()
  for (let i = 0; i < coldKeys; i++)
    client.execute({ _tag: 'Put', key: keyOfBytes(encode(`${prefix}cold ${i}`)), value: encode(`${i}`), prevKv: false })
  run(1_000)
  const stores = (group: number): ReadonlyArray<KvStore> => [...servers.values()].flatMap((one) => one.server(group)?.store() ?? [])
  /** Lets time pass until something holds, for at most a minute. */
  const until = (holds: () => boolean, stepMs = 1): boolean => {
    for (const end = scheduler.now() + 60_000; !holds() && scheduler.now() < end;) run(stepMs)
    return holds()
  }
  return { ...machines, client, clientOf, stores, until }
}

export const keysIn = ({ keys }: KvStore): number => keys.forRange(inside.start, inside.end!, false)

/** The steps of a division, in order. Each holds from its step on, in some replica. */
const steps: Readonly<Record<string, readonly [group: number, (store: KvStore) => boolean]>> = {
  started: [0, ({ divisions }) => divisions.outgoing !== null],
  halfCopied: [2, (store) => keysIn(store) > coldKeys / 2],
  following: [2, ({ divisions, historyId }) => divisions.incoming?.position?.nextKey === null || historyId !== null],
  switched: [0, ({ shard }) => shard.given.length > 0],
  begun: [2, ({ historyId }) => historyId !== null],
  deleting: [0, (store) => store.shard.given.length > 0 && keysIn(store) < coldKeys],
}

export const victims = ['none', 'old leader', 'new leader', 'all'] as const

/** Crashes the victim at each step. Gives all that is wrong, and the longest times without a write. */
export const runDivide = (seed: number, victim: (typeof victims)[number]) => {
  const { scheduler, random, servers, server, start, crash, run, leaderOf, client, clientOf, stores, until } = withKeys(seed)
  const wrong: string[] = []
  const history: Operation<KeyValueInput, KeyValueOutput>[] = []
  const [writtenAt, pauseMs] = [new Map<string, number>(), new Map<string, number>()]
  let [moment, isOver] = [0, false]
  const work = (name: string, number: number, own = clientOf()): void => {
    if (isOver) return own.close()
    const [k, value, call] = [keyOfBytes(encode(name)), `${moment} `, ++moment]
    const input: KeyValueInput = random() < 0.3 ? { _tag: 'Get' } : { _tag: 'Append', value }
    const command =
      input._tag === 'Get' ? ({ _tag: 'Get', revision: null } as const) : ({ _tag: 'Append', value: encode(value), prevKv: false } as const)
    own.execute({ ...command, key: k }, { timeoutMs: 60_000 }).subscribe((outcome) => {
      if (outcome._tag !== 'Done') return void wrong.push(`a client got ${JSON.stringify(outcome)}`)
      const { answer } = outcome
      const output = answer._tag === 'Got' && answer.kv !== null ? decode(answer.kv.value) : null
      history.push({ client: number, key: k, call, return: ++moment, input, output })
      if (input._tag === 'Append') {
        pauseMs.set(name, Math.max(pauseMs.get(name) ?? 0, scheduler.now() - (writtenAt.get(name) ?? Infinity)))
        writtenAt.set(name, scheduler.now())
      }
      scheduler.schedule(() => work(name, number, own), victim === 'none' ? 5 : 20 + Math.floor(random() * 60))
    })
  }
  const watches = ['', prefix].map((watched) => ({ watched, seen: record(client.watch(watched)) }))
  const id = 'feedfacefeedface' as never
  client.execute({ _tag: 'GrantLease', id, ttlMs: 3_000 })
  run(500)
  const leased = keyOfBytes(encode(`${prefix}leased`))
  client.execute({ _tag: 'Put', key: leased, value: encode(''), prevKv: false, lease: id })
  const renew = (): void => void (isOver || client.execute({ _tag: 'RenewLease', id }).subscribe(() => scheduler.schedule(renew, 500)))
  renew()
  ;[...names, ...names].forEach((name, number) => work(name, number))
  run(300)

  const dividing$: Observable<ShardStep> = server('n1').divide(prefix)
  const told = record(dividing$)
  for (const [step, [group, holds]] of Object.entries(steps)) {
    if (!until(() => stores(group).some(holds))) wrong.push(`the division has not reached the step ${step}`)
    const isVictim = (id: string): boolean => victim === 'all' || (victim !== 'none' && id === leaderOf(victim === 'old leader' ? 0 : 2))
    for (const machine of [...servers.keys()].filter(isVictim)) {
      crash(machine)
      scheduler.schedule(() => void start(machine), 100 + Math.floor(random() * 600))
    }
  }
  const isDone = (): boolean =>
    servers.size === 5 && last(server('n2').map$)!.groups.filter((one) => one.keys === 'Held' && !one.copy).length === 2
  if (!until(isDone, 50)) wrong.push('the division has not ended')
  run(victim === 'none' ? 500 : 4_000)
  if (stores(2).some(({ keys }) => keys.get(leased)?.lease !== id)) wrong.push('a key has lost its lease')
  isOver = true
  if (!until(() => stores(2).every(({ keys }) => keys.get(leased) === undefined), 100)) wrong.push('a key has outlived its lease')
  run(500)
  client.close()

  const versionOf = (name: Key): number => stores(name.startsWith(inside.start) ? 2 : 0)[0]!.keys.get(name)!.version
  for (const { watched, seen } of watches) {
    if (seen.error !== undefined) wrong.push(`a watch failed: ${JSON.stringify(seen.error)}`)
    const events = seen.values.flatMap((message) => message.events)
    if (events.filter(({ _tag }) => _tag !== 'Put').length !== 1) wrong.push(`the watch of "${watched}" has not seen one delete`)
    for (const name of names.filter((one) => one.startsWith(watched))) {
      const versions = events.flatMap((event) => (event._tag === 'Put' && event.item.key === name ? [event.item.version] : []))
      const isWhole = versions.every((version, i) => version === i + 1) && versions.length === versionOf(keyOfBytes(encode(name)))
      if (!isWhole) wrong.push(`the watch of "${watched}" has seen the versions ${versions.join()} of ${name}`)
    }
  }
  if (stores(0).some((store) => keysIn(store) > 0)) wrong.push('the old group still has keys')
  for (const store of stores(2))
    if (keysIn(store) !== coldKeys + 2) wrong.push(`the new group has ${keysIn(store)} keys of ${decode(bytesOfKey(inside.start))}`)
  const verdict = checkLinearizability(history, keyValueModel)
  if (verdict._tag !== 'Legal') wrong.push(verdict._tag === 'Illegal' ? verdict.text : 'the history could not be checked')
  return { wrong, told, pauseMs: names.map((name) => pauseMs.get(name)!) }
}
