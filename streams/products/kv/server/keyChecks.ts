import { anonymous } from '../../../../src/products/kv/command.js'
import { hashingKeys } from '../../../../src/products/kv/keysHash.js'
import { unreadable } from '../../../../src/products/kv/past.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { versionOf } from '../../../../src/products/kv/versions.js'
import type { Advice } from '../../service/hashCheck/alarm.js'
import { type HashChecks, hashChecks, type HashChecksOptions } from '../../service/hashCheck/hashChecks.js'
import { present } from '../../../base/rx/present.js'
import { PackedStore } from '../../../../src/products/kv/packed/packedStore.js'

export interface KeyChecksOptions extends Pick<
  HashChecksOptions<KvStore>,
  'raft' | 'store$' | 'isRestoring' | 'takeSnapshot' | 'hashCheckMs' | 'scheduler'
> {
  readonly group?: number
}

const checkVersion = versionOf({ _tag: 'CheckHashes', voters: [], members: [] })

/** The hash checks of a key/value server. The hash is that of etcd's `HashKV`. */
export const keyChecks = ({ group = 0, ...options }: KeyChecksOptions): HashChecks => {
  const { raft, store$ } = options
  function* hashing(store: KvStore): TimeSliced<number | null> {
    const { revision } = store.hashCheck!
    if (unreadable(store, revision) !== null) return null
    for (const steps = hashingKeys(store, revision); ; yield) {
      // A reader holds up the compaction of a database, and writes wait for the pages that it holds.
      if (isOnDisk(store) && store$.value.alarms.length > 0) return null
      const step = steps.next()
      if (step.done === true) return step.value
    }
  }
  return hashChecks({
    ...options,
    advice: adviceFor(group === 0 ? 'keys' : `keys of group ${group}`),
    mayCheck: () => (present(raft.stateMachineVersion$) ?? 0) >= checkVersion,
    hasChanged: ({ revision, hashCheck }) => revision !== (hashCheck?.revision ?? 1),
    hashing,
    encode: (command) => encodeRequest({ caller: anonymous, command }),
  })
}

const adviceFor = (keys: string): Advice => ({
  outvoted: (servers) =>
    `The ${keys} at ${servers} differ from those of the majority, and are not served. Stop ${servers}, say \`rxraft repair DIR\` there, and start it again.`,
  undecided: (servers) =>
    `The ${keys} at ${servers} differ, and no majority agrees, so they are still served. Start every voter. If all run, choose the server to trust, and replace the others (docs/troubleshooting.md, "Hash checks").`,
})

const isOnDisk = ({ history: { base } }: KvStore): boolean => base !== null && !(base instanceof PackedStore)
