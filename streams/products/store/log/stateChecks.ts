import { BehaviorSubject, skip } from 'rxjs'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { encodeEntry, hashEntry } from '../../../../src/products/store/log/entry.js'
import { type HashChecks, hashChecks, type HashChecksOptions } from '../../service/hashCheck/hashChecks.js'
import { type ReplicaState, wholeStateChange } from '../../../../src/products/store/log/replica.js'
import { hashOfDigest } from '../../../../src/values/digest.js'
import { encodeUtf8 } from '../../../../src/platform.js'
import { crc32 } from '../../../../src/crc32.js'

export interface StateChecksOptions extends Pick<
  HashChecksOptions<ReplicaState>,
  'raft' | 'isRestoring' | 'mayHash$' | 'takeSnapshot' | 'hashCheckMs' | 'scheduler'
> {
  readonly store$: BehaviorSubject<ReplicaState>
}

export interface StateChecks extends HashChecks {
  /** The replica that the program and the pages see. It stands still while this server is stopped. */
  readonly served$: BehaviorSubject<ReplicaState>
}

/** The hash checks of a server of `rxraft/store`. */
export const stateChecks = (options: StateChecksOptions): StateChecks => {
  const { store$ } = options
  const checks = hashChecks({
    ...options,
    advice: {
      outvoted: (servers) => `The state of the store at ${servers} differs from that of the majority. ${advice} Then replace ${servers}.`,
      undecided: (servers) => `The states of the store at ${servers} differ, and no majority agrees. ${advice} Then replace all but one.`,
    },
    isWrong: ({ mismatch }) => mismatch !== null,
    mayCheck: () => store$.value.version > 0,
    hasChanged: ({ isChecked }) => !isChecked,
    hashing: (replica) => hashCheckedState(options.raft.id, replica),
    encode: (command) => encodeEntry(hashEntry(command)),
  })
  return { ...checks, served$: pauseWhileOutvoted(store$, checks) }
}

const advice = 'Memory may be faulty, or replicas differed before their upgrade (docs/troubleshooting.md, "Hash checks").'

/** A replica that has left a change out agrees with no other, so the check raises the alarm. */
function* hashCheckedState(id: string, { checkedState, mismatch }: ReplicaState): TimeSliced<number | null> {
  if (checkedState === null) return null
  const hash = yield* hashOfDigest(checkedState)
  return mismatch === null ? hash : crc32(encodeUtf8(id), hash)
}

const pauseWhileOutvoted = (store$: BehaviorSubject<ReplicaState>, { isStopped$ }: HashChecks): BehaviorSubject<ReplicaState> => {
  const served$ = new BehaviorSubject(store$.value)
  let wasStopped = false
  store$.pipe(skip(1)).subscribe((replica) => {
    const hasGap = wasStopped
    wasStopped = isStopped$.value
    if (!wasStopped) served$.next(hasGap ? { ...replica, changes: [wholeStateChange(replica.appliedIndex, null, replica.state)] } : replica)
  })
  return served$
}
