import type { ShardConfig } from '../../../streams/lab.js'
import type { Script } from '../script.js'
import { namesOf, type ShardLab } from './shardLab.js'

const gidsIn = ({ groups }: ShardConfig): ReadonlyArray<number> => Object.keys(groups).map(Number)

/** What a configuration says. */
const textOf = ({ shards, groups }: ShardConfig): string =>
  `shards ${shards.join(' ')}, groups ${Object.entries(groups)
    .map(([gid, names]) => `${gid} (${names.join(' ')})`)
    .join(' ')}`

/** Fails unless the newest configuration has these groups, with their servers, and is balanced. */
function* expectGroups(lab: ShardLab, gids: ReadonlyArray<number>): Script<ShardConfig> {
  const config = yield* lab.query(0)
  const { num, shards, groups } = config
  const label = `configuration ${num}`
  const there = gidsIn(config)
  if (there.join() !== [...gids].sort((a, b) => a - b).join())
    lab.fail(`${label} has the groups ${there.join(', ') || '–'}, and not ${gids.join(', ') || '–'}`)
  for (const gid of gids)
    if (String(groups[gid]) !== String(namesOf(gid)))
      lab.fail(`${label}: group ${gid} joined with the servers ${namesOf(gid).join(', ')}, and now has ${String(groups[gid])}`)
  const stray = shards.findIndex((gid) => (gids.length === 0 ? gid !== 0 : !gids.includes(gid)))
  if (stray !== -1) lab.fail(`${label} gives shard ${stray} to group ${shards[stray]!}, which is not there`)
  const loads = gids.map((gid) => shards.filter((at) => at === gid).length)
  if (Math.max(...loads) > Math.min(...loads) + 1)
    lab.fail(`${label}: the groups ${gids.join(', ')} have ${loads.join(', ')} shards. No group may have two more than another`)
  return config
}

/** Fails if a shard moved between two groups that stay, or if more than `most` moved. */
const expectFewMoves = (lab: ShardLab, before: ShardConfig, after: ShardConfig, most = Infinity): void => {
  const moved = after.shards.flatMap((to, shard) => (to === before.shards[shard] ? [] : [{ shard, from: before.shards[shard]!, to }]))
  const needless = moved.find(({ from, to }) => from in after.groups && to in before.groups)
  if (needless !== undefined)
    lab.fail(`configuration ${after.num} moves shard ${needless.shard} from group ${needless.from} to ${needless.to}, though both stay`)
  if (moved.length > most) lab.fail(`configuration ${after.num} moves ${moved.length} shards, where ${most} are enough`)
}

/** Every configuration of the past is the same, whichever server is down. */
function* expectPast(lab: ShardLab): Script {
  const newest = yield* lab.query(0)
  const past: string[] = []
  for (let num = 0; num <= newest.num; num++) past.push(textOf(yield* lab.query(0, num)))
  for (const i of lab.all) {
    lab.crash(i)
    for (const [num, text] of past.entries()) {
      const again = textOf(yield* lab.query(0, num))
      if (again !== text)
        lab.fail(
          `configuration ${num} is not the same on all servers. It was ${text}; without server ${i} it is ${again}. ` +
            'Does each server apply each command, and does a result depend on the order of a map?',
        )
    }
    lab.restart(i)
  }
}

/** A move puts the shard into the given group, and makes a new configuration. */
function* expectMoves(lab: ShardLab, gids: readonly [number, number]): Script {
  const owners = (yield* lab.query(0)).shards.map((_, shard) => gids[shard % 2]!)
  for (const [shard, gid] of owners.entries()) {
    const before = yield* lab.query(0)
    yield* lab.move(0, shard, gid)
    const after = yield* lab.query(0)
    if (before.shards[shard] !== gid && after.num <= before.num) lab.fail(`a move left the configuration at number ${after.num}`)
  }
  const { num, shards } = yield* lab.query(0)
  if (shards.join() !== owners.join()) lab.fail(`configuration ${num} has the shards at ${shards.join(' ')}, moved to ${owners.join(' ')}`)
}

/** All clients at once: each adds groups and removes some of them. */
function* crowd(lab: ShardLab, perCall: number): Script {
  const batch = (of: number): ReadonlyArray<number> => Array.from({ length: perCall }, (_, n) => of * perCall + n + 1)
  const joinsAndLeaves = function* (client: number): Script {
    yield* lab.join(client, ...batch(100 + client))
    yield* lab.join(client, ...batch(client))
    yield* lab.leave(client, ...batch(100 + client))
  }
  yield* lab.waitFor(lab.clients.map((client) => lab.fork(joinsAndLeaves(client))))
  const stay = lab.clients.flatMap(batch)
  yield* expectGroups(lab, stay)
  yield* lab.leave(0, ...stay)
}

/** What a controller does, with `perCall` groups in each join and leave. */
export const controller = (perCall: number) =>
  function* (lab: ShardLab): Script {
    const batches = Array.from({ length: 5 }, (_, i) => Array.from({ length: perCall }, (_unused, n) => 1 + i * perCall + n))
    const [first, second] = [batches[0]!, batches[1]!]
    yield* expectGroups(lab, [])
    yield* lab.join(0, ...first)
    yield* expectGroups(lab, first)
    yield* lab.join(0, ...second)
    yield* expectGroups(lab, [...first, ...second])
    yield* expectMoves(lab, [first[0]!, second[0]!])
    yield* lab.leave(0, ...first)
    yield* expectGroups(lab, second)
    yield* lab.leave(0, ...second)
    yield* expectGroups(lab, [])
    yield* crowd(lab, perCall)

    let [gids, config]: [ReadonlyArray<number>, ShardConfig] = [[], yield* expectGroups(lab, [])]
    for (const batch of [...batches, ...batches]) {
      const leaves = gids.includes(batch[0]!)
      yield* leaves ? lab.leave(0, ...batch) : lab.join(0, ...batch)
      gids = leaves ? gids.filter((gid) => !batch.includes(gid)) : [...gids, ...batch]
      const next = yield* expectGroups(lab, gids)
      expectFewMoves(lab, config, next)
      config = next
    }
    yield* expectPast(lab)
  }

/** With three groups or more, one that comes or leaves moves no more than its own part. */
export function* fewestMoves(lab: ShardLab): Script {
  yield* lab.join(0, 1, 2, 3)
  let config = yield* expectGroups(lab, [1, 2, 3])
  for (const [leaves, gids] of [
    [false, [1, 2, 3, 4]],
    [false, [1, 2, 3, 4, 5]],
    [true, [1, 2, 3, 4]],
    [true, [1, 2, 3]],
  ] as const) {
    const gid = leaves ? gids.length + 1 : gids.length
    yield* leaves ? lab.leave(0, gid) : lab.join(0, gid)
    const next = yield* expectGroups(lab, gids)
    expectFewMoves(lab, config, next, Math.floor(config.shards.length / 3) + 1)
    config = next
  }
}
