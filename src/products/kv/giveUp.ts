import type { GiveUp } from './shardCommands.js'
import { type Key, withPrefix } from '../service/key.js'
import type { Part } from './part.js'
import type { KvResult } from './result.js'
import { isWhole, partOf } from './shard.js'
import type { TimeSliced } from '../../timeSlices.js'
import type { Draft, KvStore } from './store.js'
import { scanning } from './tree.js'

/** Gives a part without keys to another group. A second time it changes nothing. */
export function* givingUp(draft: Draft, { prefix, group }: GiveUp): TimeSliced<KvResult> {
  const { shard, revision } = draft
  const part: Part = { prefix, group }
  const given: KvResult = { _tag: 'GivenUp', revision, ...part }
  if (shard.given.some((former) => former.prefix === prefix && former.group === group)) return given
  const range = withPrefix(prefix)
  const holder = partOf(shard, range)
  if (holder !== null) return { _tag: 'WrongShard', ...holder }
  const { outgoing, calledOff } = draft.divisions
  const isDivision = outgoing?._tag === 'Copying' || calledOff.some((attempt) => attempt.group === group)
  if (isDivision || (yield* hasKeysWith(draft, prefix)) || !isWhole(shard, range)) return { _tag: 'PartInUse', prefix }
  draft.shard = { ...shard, given: [...shard.given, part] }
  return given
}

/** True if a key has this prefix. A store on a disk passes all that were deleted there, which may be millions. */
export function* hasKeysWith({ keys }: Pick<KvStore, 'keys'>, prefix: Key): TimeSliced<boolean> {
  let isFound = false
  yield* scanning(keys.copy(), withPrefix(prefix), () => !(isFound = true))
  return isFound
}
