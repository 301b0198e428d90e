import {
  type BehaviorSubject,
  defer,
  EMPTY,
  exhaustMap,
  filter,
  ignoreElements,
  type Observable,
  type SchedulerLike,
  subscribeOn,
} from 'rxjs'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { after, type LogIndex } from '../../../../src/raft/ids.js'
import { isSilent } from '../../../../src/raft/rules/checkQuorum.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { repeatWhile } from '../../../base/rx/repeating.js'
import { earliestPart, partOf } from '../../../sinks/snapshotPolicy.js'

/** A replay may always take so long. */
const freeMs = 2_000
/** And so many times as long as it took to make the last image. So images get a fixed part of a server's time. */
const perSnapshot = 6

/** Measures how long a restart would replay the log: as long as it took to apply that. */
export class ReplayTime {
  private applyingMs = 0
  private snapshotMs = 0

  constructor(private readonly now: () => number) {}

  /** The time as a part of its bound. */
  get part(): number {
    return this.applyingMs / Math.max(freeMs, perSnapshot * this.snapshotMs)
  }

  applying<T, R>(work: Iterator<T, R>): Iterator<T, R> {
    return this.timed(work, (ms) => (this.applyingMs += ms))
  }

  /** The log begins anew. */
  reset(): void {
    this.applyingMs = 0
  }

  writing(pieces: Iterator<Uint8Array>): Iterator<Uint8Array> {
    this.snapshotMs = 0
    return this.timed(pieces, (ms) => (this.snapshotMs += ms))
  }

  private timed<T, R>(work: Iterator<T, R>, add: (ms: number) => void): Iterator<T, R> {
    return {
      next: () => {
        const begunAt = this.now()
        const step = work.next()
        add(Math.max(0, this.now() - begunAt))
        return step
      },
    }
  }
}

/** A server that lacks more bytes of the log is catching up. */
const behindBytes = 4 << 20
/** An image waits for such a server until the replay has so many times its bound. That server may never catch up. */
const latestPart = 4
const lookEveryMs = 200

export interface ShortReplayOptions {
  readonly store$: BehaviorSubject<KvStore>
  readonly server: () => Server
  readonly replay: Pick<ReplayTime, 'part'>
  readonly writesImage: (store: KvStore) => boolean
  readonly takeSnapshot: () => Observable<unknown>
  readonly scheduler: SchedulerLike
}

/** Takes a snapshot whenever a restart would take too long to replay the log. Emits nothing. */
export const shortReplay = ({ store$, server, replay, writesImage, takeSnapshot, scheduler }: ShortReplayOptions): Observable<never> => {
  const ownPart = ({ id, log }: Server): number => partOf(id, log.configuration)
  const isTooLong = (): boolean => replay.part >= earliestPart && writesImage(store$.value) && replay.part >= ownPart(server())
  const mayBegin = (now: Server): boolean => now.snapshots.taking === null && (replay.part >= latestPart || haveCaughtUp(now))
  const attempt$ = defer(() => (isTooLong() && mayBegin(server()) ? takeSnapshot() : EMPTY)).pipe(subscribeOn(scheduler))
  return store$.pipe(
    filter(isTooLong),
    // The wait may end after the last command.
    exhaustMap(() => attempt$.pipe(repeatWhile(isTooLong, lookEveryMs, scheduler))),
    ignoreElements(),
  )
}

/** False while this server or a follower catches up. A follower would lose the entries that it needs next. */
const haveCaughtUp = ({ log, role, lastApplied }: Server): boolean => {
  const followers = role._tag === 'Leader' ? role.followers.filter((one) => !isSilent(one)) : []
  const isNear = (index: LogIndex): boolean => index >= log.base.index && log.bytesFrom(after(index)) <= behindBytes
  return isNear(lastApplied) && followers.every(({ matchIndex }) => isNear(matchIndex))
}
