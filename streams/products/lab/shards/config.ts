import * as t from 'io-ts'
import { encodeUtf8 } from '../../../../src/platform.js'
import { spread } from '../../../../src/products/service/spread.js'

/** `NShards` of the lab. */
export const shardCount = 10

/** `key2shard` of the lab: the first byte of the key, modulo the number of shards. */
export const shardOf = (key: string): number => (encodeUtf8(key)[0] ?? 0) % shardCount

/** Which group has which shard. Groups have numbers from 1 on; a shard of group 0 has none. */
export interface ShardConfig {
  /** Each change makes the next number. Configuration 0 has no groups. */
  readonly num: number
  /** The group of each of the ten shards. */
  readonly shards: ReadonlyArray<number>
  /** The names of the servers of each group. */
  readonly groups: Readonly<Record<number, ReadonlyArray<string>>>
}

export const Groups = t.record(t.string, t.readonlyArray(t.string))
export const shardConfig: t.Type<ShardConfig, unknown> = t.type({ num: t.number, shards: t.readonlyArray(t.number), groups: Groups })

export const noGroups: ShardConfig = { num: 0, shards: Array.from({ length: shardCount }, () => 0), groups: {} }

/** The next configuration: no group has two shards more than another, and no more shards move than that needs. */
const over = ({ num, shards }: ShardConfig, groups: ShardConfig['groups']): ShardConfig => {
  const placement = spread(
    shards.map((gid) => [String(gid)]),
    Object.keys(groups),
    1,
  )
  return { num: num + 1, shards: placement.map(([gid = '0']) => Number(gid)), groups }
}

/** Groups come in. One that is there already keeps its servers. */
export const joined = (config: ShardConfig, groups: ShardConfig['groups']): ShardConfig => over(config, { ...groups, ...config.groups })

/** Groups leave. Their shards go to the others. */
export const left = (config: ShardConfig, gids: ReadonlyArray<number>): ShardConfig =>
  over(config, Object.fromEntries(Object.entries(config.groups).filter(([gid]) => !gids.includes(Number(gid)))))

/** One shard moves, whatever the balance says. The next `joined` or `left` may move it again. */
export const moved = ({ num, shards, groups }: ShardConfig, shard: number, gid: number): ShardConfig => ({
  num: num + 1,
  shards: shards.map((before, i) => (i === shard && gid in groups ? gid : before)),
  groups,
})
