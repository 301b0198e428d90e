// A whole sharded service, as a student may write it: promises, timers and messages of JSON, over the Raft of the
// package. Its groups fetch their shards, and take the next configuration when they have them all.
/* global TextEncoder, TextDecoder, setTimeout, structuredClone */
import { firstValueFrom } from 'rxjs'
import { make } from 'rxraft/lab'

const encode = (message) => new TextEncoder().encode(JSON.stringify(message))
const decode = (bytes) => JSON.parse(new TextDecoder().decode(bytes))
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms, null))
const wrongLeader = { err: 'ErrWrongLeader' }
const done = { err: 'OK', value: '' }

const call = async (end, message) => {
  const reply = await Promise.race([firstValueFrom(end.call(encode(message)), { defaultValue: null }), sleep(500)])
  return reply === null ? wrongLeader : decode(reply)
}
const askOnce = async (ends, message) => {
  for (const end of ends) {
    const reply = await call(end, message)
    if (reply.err !== 'ErrWrongLeader') return reply
  }
  return wrongLeader
}
const numbering = () => {
  const client = Math.random()
  let serial = 0
  return (op, args) => ({ op, args, client, serial: ++serial })
}

/** `apply` changes the state and answers. */
const replicated = (peers, me, persister, maxBytes, initial, apply) => {
  const saved = persister.readSnapshot()
  const service = { state: saved.length === 0 ? initial : decode(saved) }
  const waiting = new Map()
  const next = ({ snapshotValid, snapshot, command, commandIndex }) => {
    if (snapshotValid) return void (service.state = decode(snapshot))
    const answer = structuredClone(apply(service.state, command))
    waiting.get(commandIndex)?.({ command, answer })
    if (maxBytes !== null && persister.raftStateSize() >= maxBytes) raft.snapshot(commandIndex, encode(service.state))
  }
  // A message of a Raft begins with a zero, which no JSON does.
  const ends = peers.map((end) => ({ call: (request) => end.call(Uint8Array.of(0, ...request)) }))
  const raft = make(ends, me, persister, { next })
  service.raft = raft
  service.submit = async (command) => {
    const { index, isLeader } = raft.start(command)
    if (!isLeader) return wrongLeader
    const applied = await Promise.race([new Promise((resolve) => waiting.set(index, resolve)), sleep(1_000)])
    return applied !== null && JSON.stringify(applied.command) === JSON.stringify(command) ? applied.answer : wrongLeader
  }
  service.receive = (bytes) => (bytes[0] === 0 ? raft.receive(bytes.slice(1)) : service.submit(decode(bytes)).then(encode))
  service.kill = () => raft.kill()
  return service
}

// The controller.

const balance = ({ shards, groups }) => {
  const gids = Object.keys(groups).map(Number)
  if (gids.length === 0) return shards.fill(0)
  const count = (gid) => shards.filter((at) => at === gid).length
  const least = () => gids.reduce((a, b) => (count(b) < count(a) ? b : a))
  const most = () => gids.reduce((a, b) => (count(b) > count(a) ? b : a))
  for (const shard of shards.keys()) if (!gids.includes(shards[shard])) shards[shard] = least()
  while (count(most()) > count(least()) + 1) shards[shards.indexOf(most())] = least()
}

const direct = ({ configs, seen }, { op, args, client, serial }) => {
  if (op === 'query') return { err: 'OK', value: configs[args] ?? configs.at(-1) }
  if (serial <= seen[client]) return done
  seen[client] = serial
  const config = structuredClone(configs.at(-1))
  config.num++
  if (op === 'join') Object.assign(config.groups, args)
  if (op === 'leave') for (const gid of args) delete config.groups[gid]
  if (op === 'move') config.shards[args.shard] = args.gid
  else balance(config)
  configs.push(config)
  return done
}

const noGroups = () => ({ num: 0, shards: Array(10).fill(0), groups: {} })

export const startShardCtrler = (peers, me, persister) =>
  replicated(peers, me, persister, null, { configs: [noGroups()], seen: {} }, direct)

export const makeShardCtrlerClerk = (ctrlers) => {
  const numbered = numbering()
  const ask = async (op, args) => {
    const command = numbered(op, args)
    for (;;) {
      const { err, value } = await askOnce(ctrlers, command)
      if (err === 'OK') return value
      await sleep(50)
    }
  }
  return {
    join: (groups) => ask('join', groups),
    leave: (gids) => ask('leave', gids),
    move: (shard, gid) => ask('move', { shard, gid }),
    query: (num) => ask('query', num),
  }
}

// A group: `have` are its shards, `wanted` the servers that have the others, `given` what others have not fetched yet.

const shardOf = (key) => new TextEncoder().encode(key)[0] % 10

const reconfigure = (state, gid, config) => {
  const { shards, groups } = state.config
  if (config.num !== state.config.num + 1 || Object.keys(state.wanted).length > 0) return
  for (const [shard, to] of config.shards.entries()) {
    if (shards[shard] === to) continue
    if (shards[shard] === gid) {
      state.given[`${config.num} ${shard}`] = state.have[shard]
      delete state.have[shard]
    }
    if (to === gid && shards[shard] === 0) state.have[shard] = { values: {}, seen: {} }
    else if (to === gid) state.wanted[shard] = groups[shards[shard]]
  }
  state.config = config
}

const serve =
  (gid) =>
  (state, { op, args, client, serial }) => {
    if (op === 'config') reconfigure(state, gid, args)
    if (op === 'fetch') return { err: 'OK', value: state.given[args] ?? null }
    if (op === 'forget') delete state.given[args]
    if (op === 'install' && args.num === state.config.num && args.shard in state.wanted) {
      state.have[args.shard] = args.data
      delete state.wanted[args.shard]
    }
    if (!['get', 'put', 'append'].includes(op)) return done
    const shard = state.have[shardOf(args.key)]
    if (shard === undefined) return { err: 'ErrWrongGroup' }
    const { values, seen } = shard
    if (op === 'get') return { err: 'OK', value: values[args.key] ?? '' }
    if (!(serial <= seen[client])) values[args.key] = (op === 'append' ? (values[args.key] ?? '') : '') + args.value
    seen[client] = serial
    return done
  }

export const startShardKv = (servers, me, persister, maxBytes, gid, ctrlers, makeEnd) => {
  const initial = { config: noGroups(), have: {}, wanted: {}, given: {} }
  const group = replicated(servers, me, persister, maxBytes, initial, serve(gid))
  const ctrler = makeShardCtrlerClerk(ctrlers)
  const numbered = numbering()

  const fetch = async (num, shard, names) => {
    const ends = names.map(makeEnd)
    const { value } = await askOnce(ends, numbered('fetch', `${num} ${shard}`))
    if (!value) return
    const { err } = await group.submit(numbered('install', { num, shard: Number(shard), data: value }))
    while (err === 'OK' && (await askOnce(ends, numbered('forget', `${num} ${shard}`))).err !== 'OK') await sleep(100)
  }
  const lead = async () => {
    const { config, wanted } = group.state
    for (const [shard, names] of Object.entries(wanted)) void fetch(config.num, shard, names)
    // It also commits what the leader before has left.
    await group.submit(numbered('config', await ctrler.query(config.num + 1)))
  }
  const work = async () => {
    while (!group.raft.killed()) {
      if (group.raft.getState().isLeader) await lead()
      await sleep(100)
    }
  }
  void work()
  return group
}

export const makeShardKvClerk = (ctrlers, makeEnd) => {
  const ctrler = makeShardCtrlerClerk(ctrlers)
  const numbered = numbering()
  let config = noGroups()
  const ask = async (op, key, value) => {
    const command = numbered(op, { key, value })
    for (;;) {
      const names = config.groups[config.shards[shardOf(key)]] ?? []
      const { err, value: heard } = await askOnce(names.map(makeEnd), command)
      if (err === 'OK') return heard
      await sleep(50)
      config = await ctrler.query(-1)
    }
  }
  return { get: (key) => ask('get', key), put: (key, value) => ask('put', key, value), append: (key, value) => ask('append', key, value) }
}
