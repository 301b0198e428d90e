import { defaultIfEmpty, filter, firstValueFrom, map, mergeMap, type Observable, of, take, type SchedulerLike } from 'rxjs'
import { after, type LogIndex } from '../../../src/raft/ids.js'
import { stateMachineVersionOf, versionOf } from '../../../src/raft/state/configuration.js'
import type { Log } from '../../../src/raft/state/log.js'
import type { WaitOptions } from '../../base/abort.js'
import { present } from '../../base/rx/present.js'
import { defaultClock } from '../../base/time/defaultClock.js'
import { isForBackup, type ReplayOptions } from '../../server/changes/changes.js'
import { defaultTuning } from '../../server/options/options.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { Snapshot } from '../../storage/storage.js'
import { linearizableReads } from '../../server/calls/linearizableReads.js'
import { BackupError, type Contents } from './format.js'
import type { ReadEnding } from '../../sinks/reading.js'
import { stopped } from '../../sinks/stopped.js'

/** The state may be replaced by a newer one while it is read. */
const maxAttempts = 5

/** The last snapshot of a server, and the entries that it has applied since. */
export const raftContents = <C>(
  raft: Pick<Raft<C>, 'readIndex' | 'state$' | 'changes'>,
  scheduler: SchedulerLike = defaultClock,
): ((options: WaitOptions) => Promise<Contents>) => {
  // A read is answered when the state machine has its commands. `lastApplied` may say so only a step later.
  const shown = (event: ReadEnding<LogIndex>): Observable<ReadEnding<LogIndex>> =>
    event._tag !== 'Read'
      ? of(event)
      : raft.state$.pipe(
          filter(({ lastApplied }) => lastApplied >= event.index),
          take(1),
          map(() => event),
          defaultIfEmpty(stopped),
        )
  const readIndex = (): Observable<ReadEnding<LogIndex>> => raft.readIndex().progress$.pipe(mergeMap(shown))
  const servers = linearizableReads({ readIndex, state: () => present(raft.state$), scheduler, maxReads: defaultTuning.maxReads })
  return async (options) => {
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const before = await servers.read(undefined, options)
      if (before.log.base.index === 0) return contentsOf(before.log, { index: before.log.base.index, data: none }, before.lastApplied)
      const asStored: ReplayOptions = { ...options, [isForBackup]: true }
      const first = await firstValueFrom(raft.changes(asStored), { defaultValue: null })
      const { log, lastApplied } = await servers.read(undefined, options)
      if (first?._tag === 'State' && first.index >= log.base.index) return contentsOf(log, first, lastApplied)
    }
    throw new BackupError('Snapshots follow each other faster than one can be read. Raise `snapshots.everyEntries`, or try later.')
  }
}

const none = new Uint8Array(0)

/** A snapshot, and the entries after it up to `last`. */
export const contentsOf = (log: Log, { index, data }: Snapshot, last: LogIndex): Contents => {
  const configuration = log.configurationAt(last > log.base.index ? last : log.base.index)
  return {
    base: { index, term: log.termAt(index) ?? log.base.term },
    snapshot: index === 0 ? none : data,
    entries: last > index ? log.from(after(index), { maxEntries: last - index, maxBytes: Infinity }) : [],
    stateMachineVersion: stateMachineVersionOf(configuration),
    clusterVersion: versionOf(configuration),
  }
}
