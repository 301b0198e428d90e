import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { noAuth } from '../../../../src/products/kv/auth/state.js'
import { divisionVersion } from '../../../../src/products/kv/division/commands.js'
import { anewAt } from '../../../../src/products/kv/histories.js'
import { historyId } from '../../../../src/products/kv/ids.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { type Configuration, type NewVoter, stateMachineVersionOf, votersOnly } from '../../../../src/raft/state/configuration.js'
import { groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { randomId } from '../../service/randomId.js'
import { copyInto } from '../../../storage/copyInto.js'
import type { Fill } from '../../../storage/hostStorage.js'
import { usersFor } from './users.js'

/** How a machine bootstraps a group again, while all other groups run. */
export interface Rebootstrap {
  readonly configuration: Configuration
  readonly fill: Fill
}

/** The replica keeps its whole log, and is the only member. */
export const rebootstrap = (shards: ShardMap, group: number, founder: NewVoter, random: () => number, wallMs: number): Rebootstrap => {
  const { keys, prefix, refounded } = groupIn(shards, group)!
  const configuration = votersOnly([founder])
  const id = historyId(randomId(random))
  const fill: Fill = (made, former) => {
    const stateMachineVersion = stateMachineVersionOf(former.recovered.log.configuration)
    const source = { recovered: former.recovered, snapshots: former.snapshots! }
    const members = stateMachineVersion === 1 ? configuration : { ...configuration, stateMachineVersion }
    // The log may have lost entries. So the revisions and sessions that clients know get no second meaning.
    const anew = encoded({ _tag: 'BeginHistory', id, anew: anewAt(wallMs), prefix })
    const commands = keys === 'Held' ? [anew, ...knownToMap(shards, group)] : []
    const conceding = keys === 'Held' && stateMachineVersion >= divisionVersion ? giving('ConcedeKeys', shards, group) : []
    return copyInto(made, source, members, [...commands, ...conceding], refounded?.term)
  }
  return { configuration, fill }
}

/** The commands that give a group what the map knows of it: the parts that it gave away, and the users. */
export const knownToMap = (shards: ShardMap, number: number): ReadonlyArray<Uint8Array> => {
  const users = usersFor(shards, noAuth)
  return [...giving('GiveUp', shards, number), ...(users === null ? [] : [users])]
}

/** `GiveUp` is refused where the log has lost a switch, and still has the keys. */
const giving = (_tag: 'GiveUp' | 'ConcedeKeys', { groups }: ShardMap, number: number): ReadonlyArray<Uint8Array> =>
  groups.filter(({ parent, keys }) => parent === number && keys !== 'Wanted').map(({ prefix, group }) => encoded({ _tag, prefix, group }))

const encoded = (command: KvCommand): Uint8Array => encodeRequest({ caller: anonymous, command })
