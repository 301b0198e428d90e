import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { type Durations, Histogram, IndexWaits } from './durations.js'

/** How long the stages of a command have taken on one server, since its start. */
export interface Timings {
  /** For each entry that this server appended as the leader: until it was committed. */
  readonly commit: Durations
  /** For each entry: from its commitment, as this server learned of it, until it was applied here. */
  readonly apply: Durations
  /** For each write to the disk: until it would survive a power loss. */
  readonly write: Durations
}

/** Times a server from its steps. */
export const timing = () => {
  const commits = new IndexWaits()
  const applies = new IndexWaits()
  const writes = new Histogram()

  const watchCommits = (before: Server, after: Server, at: number): void => {
    if (after.role._tag !== 'Leader') return
    if (before.role._tag !== 'Leader') commits.forget(before.log.lastIndex)
    if (after.log.lastIndex > before.log.lastIndex) commits.begin(after.log.lastIndex, at)
    if (after.commitIndex > before.commitIndex) commits.end(after.commitIndex, at)
  }
  const watchApplies = (before: Server, after: Server, at: number): void => {
    // The entries that a leader's snapshot stands for are not applied one by one.
    if (after.log.base.index > before.commitIndex) applies.forget(after.log.base.index)
    if (after.commitIndex > before.commitIndex) applies.begin(after.commitIndex, at)
    if (after.lastApplied > before.lastApplied) applies.end(after.lastApplied, at)
  }
  const watchWrites = (before: Server, after: Server, at: number): void => {
    if (after.writeProgress.acknowledged === before.writeProgress.acknowledged) return
    for (const { seq, askedAt } of before.writeProgress.pending) if (seq <= after.writeProgress.acknowledged) writes.add(at - askedAt)
  }
  return {
    watch: ({ at, event, before, after }: Inspection): void => {
      // The time of their commitment went with the former process.
      if (event._tag === 'Started') applies.forget(after.commitIndex)
      if (before === after) return
      watchCommits(before, after, at)
      watchApplies(before, after, at)
      watchWrites(before, after, at)
    },
    timings: (): Timings => ({ commit: commits.durations, apply: applies.durations, write: writes.durations }),
  }
}
