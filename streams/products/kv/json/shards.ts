import * as t from 'io-ts'
import { addressesIn, type Machine, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { prefixText } from '../prefix.js'

const ShardGroup = t.type({
  group: t.number,
  /** All its keys begin with it. */
  prefix: t.string,
  keys: t.string,
  leader: t.union([t.string, t.null]),
  wanted: t.readonlyArray(t.string),
  replicas: t.record(t.string, t.string),
})

/** The map of a sharded store, as `/v1/shards` and the dashboard give it. */
export const Shards = t.type({
  epoch: t.number,
  machines: t.record(
    t.string,
    t.intersection([t.type({ isDrained: t.boolean }), t.partial({ isLost: t.literal(true), isSilent: t.literal(true) })]),
  ),
  groups: t.readonlyArray(ShardGroup),
})
export interface Shards extends t.TypeOf<typeof Shards> {}

export const shardsOf = ({ epoch, copies, machines, groups }: ShardMap): Shards & { readonly copies: number } => ({
  epoch,
  copies,
  machines: Object.fromEntries(Object.entries(machines).map(([id, machine]) => [id, knownFields(machine)])),
  groups: groups.map(({ group, prefix, keys, leader, wanted, replicas }) => ({
    group,
    prefix: prefixText(prefix),
    keys,
    leader,
    wanted,
    replicas,
  })),
})

/** An older map kept any field that a machine joined with. */
const knownFields = ({ isDrained, isLost, isSilent, isNew, ...addresses }: Machine): Machine => ({
  ...addressesIn(addresses),
  isDrained,
  ...(isLost === true && { isLost }),
  ...(isSilent === true && { isSilent }),
  ...(isNew === true && { isNew }),
})
