import { exhaustMap, filter, ignoreElements, type Observable, type SchedulerLike } from 'rxjs'
import type { LogIndex } from '../../../src/raft/ids.js'
import { members } from '../../../src/raft/state/configuration.js'
import { present } from '../../base/rx/present.js'
import { wallNowOf } from '../../base/time/clock.js'
import { shrinking } from '../../service/shrinking.js'
import type { Raft } from '../../raft/server/raftServer.js'
import type { ReadEvent } from '../../raft/sinks/reading.js'
import { type TimeSlicedMachine, timeSlicedMachine } from '../../raft/stateMachine/timeSlicedMachine.js'
import { byTime } from '../../raft/stateMachine/timeSlices.js'
import { applyingEntries, emptyReplica, type ReplicaState, type Rules, type StoreResult } from '../../../src/store/log/replica.js'
import { checkSnapshot, replicaOf, streamedSnapshotOf } from './snapshots.js'

export type ReadIndex = () => Observable<ReadEvent<LogIndex>>

export interface StoreMachine extends TimeSlicedMachine<ReplicaState, StoreResult> {
  /**
   * `raft.readIndex`, without an answer while a snapshot is being read. The log counts that snapshot as applied, and
   * the state is still an older one.
   */
  readonly readIndexOf: (raft: Pick<Raft, 'readIndex'>) => ReadIndex
  /** Takes a snapshot whenever a restart would replay the log for too long. Emits nothing. */
  readonly boundReplay: (raft: Pick<Raft, 'id' | 'state$' | 'snapshot'>) => Observable<never>
}

/** The replay that a restart may take. */
const replayMs = 6_000

/** A larger state waits longer, so that its snapshots cost a fixed part of the work. */
const bytesPerReplayMs = 18_000

/** The state machine of a store. */
export const machineOf = (rules: Rules, scheduler: SchedulerLike): StoreMachine => {
  const now = wallNowOf(scheduler)
  /** The time that the entries since the last snapshot took. */
  let appliedMs = 0
  const timing = <T>(work: Iterator<unknown, T>): Iterator<unknown, T> => ({
    next: () => {
      const begunAt = now()
      const step = work.next()
      appliedMs += now() - begunAt
      return step
    },
  })
  const machine = timeSlicedMachine({
    initial: emptyReplica(rules.reducing),
    applying: (replica, msgs) => timing(byTime(scheduler, applyingEntries(rules, replica, msgs))),
    write: (replica) => {
      appliedMs = 0
      return streamedSnapshotOf(replica, scheduler)
    },
    read: (snapshot) => {
      appliedMs = 0
      return replicaOf(snapshot, rules, scheduler)
    },
    scheduler,
    maxAppliesPerSlice: 256,
  })
  const boundReplay: StoreMachine['boundReplay'] = (raft) => {
    // All members reduce the same commands. Each has its own bound, so that they do not all write at the same time.
    const share = (): number => 1 - (Math.max(0, members(present(raft.state$)!.log.configuration).indexOf(raft.id)) % 4) / 10
    const isDue = ({ stateBytes }: ReplicaState): boolean =>
      appliedMs >= replayMs / 2 && appliedMs >= share() * Math.max(replayMs, stateBytes / bytesPerReplayMs)
    return machine.store$.pipe(
      filter(isDue),
      exhaustMap(() => shrinking(raft, machine.take)),
      ignoreElements(),
    )
  }
  const readIndexOf: StoreMachine['readIndexOf'] = (raft) => () =>
    raft.readIndex().pipe(filter(({ _tag }) => _tag !== 'Read' || !machine.isRestoring()))
  return { ...machine, readIndexOf, check: (snapshot) => checkSnapshot(snapshot, rules, scheduler), boundReplay }
}
