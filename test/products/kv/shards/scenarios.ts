import { EMPTY, from, mergeMap, take } from 'rxjs'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import { between, type Key, key, withPrefix } from '../../../../src/products/service/key.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import { serial } from '../../../../src/products/service/ids.js'
import { termLeap } from '../../../../src/products/kv/shards/actions.js'
import { isStale, type ShardGroup } from '../../../../src/products/kv/shards/map.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import type { Outcome } from '../../../../streams/products/kv/client/outcome.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import type { OpenStorage, Storage } from '../../../../streams/storage/storage.js'
import { shardedTransport } from '../../../../streams/products/kv/shards/shardedTransport.js'
import { last, record } from '../server/cluster.js'
import { persist } from '../../../raft/servers.js'
import { machinesOf } from './cluster.js'

const six = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6']
const shard = 2
const append: KvCommand = { _tag: 'Append', key: key('/a/log'), value: Uint8Array.of(1), prevKv: false }
const get = (name: Key): KvCommand => ({ _tag: 'Get', key: name, revision: null })

/** Six machines and a shard on three of them. Its log is short, so newcomers get a snapshot. */
const begun = (seed: number) => {
  const machines = machinesOf(six, { snapshots: { everyEntries: 20 }, leases: { maxClockDrift: 0.01 } }, seed)
  const { scheduler, random, servers, run, server, leaderOf } = machines
  machines.startAll()
  run(3_000)
  server('n1').divide('/a/')
  run(5_000)
  const group = (): ShardGroup => last(server('n1').map$)!.groups.find((one) => one.group === shard)!
  const askAt = (id: string, command: KvCommand, caller: Caller = anonymous) =>
    record(server(id).server(shard)!.submit({ caller, command })).values as ReadonlyArray<KvReply>
  const client = createClient({ transport: shardedTransport((id) => servers.get(id), { scheduler }), endpoints: six, scheduler, random })
  return {
    ...machines,
    group,
    askAt,
    client,
    /** Asks the leader, and waits for the answer. */
    ask: (command: KvCommand, caller?: Caller): KvReply | undefined => {
      for (let turn = 0; turn < 100 && leaderOf(shard) === undefined; turn++) run(100)
      const answers = askAt(leaderOf(shard)!, command, caller)
      run(300)
      return answers[0]
    },
    /** Each replica goes to another machine. `meanwhile` is called often. */
    moveAll: (meanwhile: () => void = () => undefined): void => {
      const from = group().wanted
      const others = six.filter((id) => !from.includes(id))
      for (const [i, to] of others.entries()) {
        server('n1').move({ group: shard, from: from[i]!, to })
        for (let turn = 0; turn < 60; turn++) {
          meanwhile()
          run(50)
        }
      }
    },
  }
}

/** The answer to an append is lost, all replicas move, and the client repeats it. */
const lostAnswer = (seed: number): string | null => {
  const { ask, moveAll } = begun(seed)
  const registered = ask({ _tag: 'Register' })
  if (registered?._tag !== 'Registered') return `no session, but ${registered?._tag}`
  const once: Caller = { _tag: 'Session', session: registered.session, serial: serial(0), firstUnanswered: serial(0) }
  ask(append, once)
  for (let i = 0; i < 30; i++) ask({ ...append, key: key('/a/other') })
  moveAll()
  const again = ask(append, once)
  const found = ask(get(key('/a/log')))
  const isOnce = again?._tag === 'Written' && found?._tag === 'Got' && found.kv?.version === 1
  return isOnce ? null : `${again?._tag}, and then ${JSON.stringify(found)}`
}

/** The pages of a range are read at one revision, while all replicas move. */
const pages = (seed: number): string | null => {
  const { ask, moveAll, client } = begun(seed)
  const names = Array.from({ length: 40 }, (_, i) => key(`/a/${i + 10}`))
  for (const name of names) ask({ _tag: 'Put', key: name, value: Uint8Array.of(1), prevKv: false })
  const { start, end } = withPrefix(key('/a/'))
  const seen: Key[] = []
  let at: Revision | null = null
  let waiting: ReadonlyArray<Outcome> | null = null
  moveAll(() => {
    const outcome = waiting?.[0]
    if (outcome?._tag === 'Done' && outcome.answer._tag === 'Ranged') {
      at ??= outcome.answer.revision
      seen.push(...outcome.answer.kvs.map((kv) => kv.key))
    }
    if (waiting !== null && outcome === undefined) return
    const from = seen.length === 0 ? start : key(`${seen.at(-1)!}\0`)
    const query: KvCommand = { _tag: 'Range', range: between(from, end!), limit: 1, revision: at, keysOnly: true, count: false }
    waiting = record(client.execute(query, { timeoutMs: 10_000 })).values
  })
  return seen.join() === names.join() ? null : `${seen.length} of ${names.length} keys: ${seen.join()}`
}

/** The leader is cut off from its group, and removed from it. It has a lease, and clients ask it for leased reads. */
const formerLeader = (seed: number): string | null => {
  const { ask, askAt, run, leaderOf, group, network, server } = begun(seed)
  const former = leaderOf(shard)!
  const others = group().wanted.filter((id) => id !== former)
  ask(append)
  for (const other of others) network.cut(former, other)
  server('n1').move({ group: shard, from: former, to: six.find((id) => !group().wanted.includes(id))! })
  let [version, stale] = [1, '']
  let writing: ReadonlyArray<KvReply> = []
  for (let turn = 0; turn < 400 && stale === ''; turn++) {
    const leader = six.find((id) => id !== former && last(server(id).server(shard)?.raft.role$ ?? EMPTY) === 'Leader')
    if (writing[0]?._tag === 'Written') version++
    if (leader !== undefined && (writing.length > 0 || turn % 3 === 0)) writing = askAt(leader, append)
    const known = version
    const reader = server(former).server(shard)
    const reads = reader && record(reader.submit({ caller: anonymous, command: get(key('/a/log')) }, { consistency: 'lease' })).values
    run(20)
    const read = reads?.[0]
    if (read?._tag === 'Got' && (read.kv?.version ?? 0) < known) stale = `version ${read.kv?.version}, after ${known} was written`
  }
  return version === 1 ? 'the others write nothing' : stale || null
}

/** A watch goes on while all replicas move. */
const watched = (seed: number): string | null => {
  const { client, askAt, leaderOf, moveAll, run } = begun(seed)
  const versions: number[] = []
  client.watch('/a/').subscribe(({ events }) => {
    for (const event of events) if (event._tag === 'Put') versions.push(event.item.version)
  })
  run(1_000)
  moveAll(() => {
    const leader = leaderOf(shard)
    if (leader !== undefined) askAt(leader, append)
  })
  run(10_000)
  client.close()
  const wrong = versions.findIndex((version, i) => version !== i + 1)
  return versions.length > 100 && wrong < 0 ? null : `${versions.length} versions, the first wrong one after ${versions[wrong - 1]}`
}

/**
 * A replica leaves a machine and comes back, empty. A member that slept through both takes it for the former one, and
 * asks it for its vote.
 */
const forgottenVote = (seed: number): string | null => {
  const { ask, run, group, leaderOf, network, server } = begun(seed)
  const [back, asleep] = group().wanted.filter((id) => id !== leaderOf(shard) && id !== 'n1')
  const to = six.find((id) => !group().wanted.includes(id))!
  if (asleep === undefined) return null
  network.isolate(asleep)
  server('n1').move({ group: shard, from: back!, to })
  run(5_000)
  for (let i = 0; i < 3; i++) ask(append)
  server('n1').move({ group: shard, from: to, to: back! })
  while (server(back!).server(shard) === undefined) run(1)
  // The replica is empty, and gets nothing from the leader.
  network.isolate(back!)
  run(2_000)
  network.rejoin(back!)
  network.rejoin(asleep)
  for (const id of six) for (const one of [back!, asleep]) if (id !== back && id !== asleep) network.cut(one, id)
  run(10_000)
  return last(server(asleep).server(shard)!.raft.role$) === 'Leader' ? `${asleep} leads with the vote of ${back}` : null
}

/**
 * Two of three replicas are gone: one machine is down, and the other has an empty disk. The group waits for the first.
 * Then the second joins as a new machine, and gets replicas that hold something.
 */
const lostDisk = (seed: number): string | null => {
  const { ask, run, group, crash, start, loseDisk, leaderOf, server } = begun(seed)
  ask(append)
  const [empty, down] = group().wanted.filter((id) => id !== 'n1')
  crash(down!)
  loseDisk(empty!)
  run(2_000)
  server('n1').leave(empty!)
  run(3_000)
  const early = record(server('n1').join(empty!))
  run(5_000)
  if (early.error === undefined) return `${empty} joined, and the group still names its lost disk`
  if (leaderOf(shard) !== undefined) return `${leaderOf(shard)} leads without a majority`
  start(down!)
  const isLeft = (): boolean => group().replicas[empty!] === undefined
  for (let turn = 0; turn < 30_000 && !isLeft(); turn++) run(1)
  // At once: the map's own group still names the lost disk.
  server('n1').join(empty!)
  run(10_000)
  server('n1').move({ group: shard, to: empty! })
  run(10_000)
  const store = server(empty!).server(shard)?.store()
  return store?.keys.get(key('/a/log'))?.version === 1 ? null : `${empty} holds ${store?.keys.size} keys`
}

/** A shard is recovered from a replica that lacks an append. A machine that has the append gets a replica again. */
const staleReplica = (seed: number): string | null => {
  const { group, ask, run, server, network, crash, start } = begun(seed)
  const [left, ...lost] = group().wanted as [string, string, string]
  network.isolate(left)
  run(2_000)
  ask(append)
  lost.forEach(crash)
  network.rejoin(left)
  run(5_000)
  server(left).recover({ group: shard })
  run(5_000)
  server(left).leave(six.find((id) => id !== left && !lost.includes(id))!)
  // With too few other machines, the group waits for a silent one.
  for (const id of six.filter((one) => one !== left && !lost.includes(one)).slice(1)) server(left).drain(id, { force: true })
  run(2_000)
  for (const id of lost) start(id)
  run(10_000)
  const stores = lost.map((id) => server(id).server(shard)?.store())
  const { historyId } = server(left).server(shard)!.store()
  return stores.every((store) => store?.historyId === historyId && store.keys.size === 0) ? null : 'a replica has the former history'
}

/**
 * A shard is recovered from one replica. The other two return as a majority, while they do not reach the map yet. They
 * have held so many elections that their term is above that of the recovered group.
 */
const formerMajority = (seed: number): string | null => {
  const { group, ask, run, server, network, disks, crash, start } = begun(seed)
  const [left, ...lost] = group().wanted as [string, string, string]
  lost.forEach(crash)
  run(5_000)
  server(left).recover({ group: shard })
  run(15_000)
  const { historyId } = server(left).server(shard)!.store()
  const maps = record(server(left).map$).values
  for (const id of lost) for (const other of six) if (!lost.includes(other)) network.cut(id, other)
  for (const id of lost) raiseTerm(disks.get(id)!.group(shard, []), 2 * termLeap)
  for (const id of lost) start(id)
  run(3_000)
  if (!lost.some((id) => last(server(id).server(shard)!.raft.role$) === 'Leader')) return 'the former majority has no leader'
  network.heal()
  run(20_000)
  const groups = maps.map(({ groups }) => groups.find((one) => one.group === shard)!)
  if (groups.some((one) => isStale(one, one.leader ?? ''))) return 'the map has named a former leader'
  const isNew = (id: string): boolean => server(id).server(shard)?.store().historyId === historyId
  return group().wanted.every(isNew) && ask(append)?._tag === 'Written' ? null : 'the recovered shard does not serve'
}

const raiseTerm = (storage: Storage, currentTerm: number): void => {
  const raise = (open: OpenStorage) => {
    const { log, commitIndex } = open.recovered
    return open.write([persist(1, { hardState: { currentTerm, votedFor: null } as never, firstIndex: log.lastIndex + 1, commitIndex })])
  }
  from(storage.open()).pipe(take(1), mergeMap(raise)).subscribe()
}

/** A drain cannot end, since a machine that has to take replicas is cut off. It is asked for again. */
const drainedTwice = (seed: number): string | null => {
  const { group, run, server, network } = begun(seed)
  const [drained, asked] = group().wanted as [string, string]
  const to = six.find((id) => !group().wanted.includes(id))!
  server(asked).move({ group: shard, from: drained, to })
  network.isolate(to)
  run(500)
  server(asked).drain(drained)
  run(500)
  let isDone = false
  server(asked)
    .drain(drained)
    .subscribe({ complete: () => (isDone = true) })
  run(500)
  return isDone ? `done, and ${drained} is still a ${group().replicas[drained]}` : null
}

/** What went wrong in other sharded stores while replicas moved. Each scenario reports what is wrong, or null. */
export const stories: Readonly<Record<string, (seed: number) => string | null>> = {
  'an append is repeated after a move, and done once': lostAnswer,
  'the pages of a range are complete': pages,
  'a former leader reads nothing old': formerLeader,
  'a watch tells each change once': watched,
  'a replica that came back has no vote of the former one': forgottenVote,
  'a machine with an empty disk is a new one': lostDisk,
  'a replica from before a recovery is not used again': staleReplica,
  'a former majority that returns after a recovery is not heard': formerMajority,
  'a drain that is asked again waits': drainedTwice,
}
