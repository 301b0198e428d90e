import { filter, Observable } from 'rxjs'
import { BrandedError } from '../../../../src/brandedError.js'
import { hasCommand } from '../../../../src/raft/annotated.js'
import { after, type LogIndex, logIndex } from '../../../../src/raft/ids.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { whole } from '../../../../src/options/checks.js'
import type { Latest } from '../../../base/rx/hotInternals.js'
import type { AppliedSink, RefusedCommand } from '../../sinks/applied.js'
import type { ApplyMsg } from '../../stateMachine/stateMachine.js'
import type { ChangesSources } from './changes.js'
import { refusedCommand } from './changesError.js'

/**
 * The error of `applyFrom`: a snapshot has replaced the entries from `index` to `snapshotIndex`, so this server cannot
 * give their commands (§7).
 *
 * @example
 * server.applyFrom(1).subscribe({
 *   error: (error) => error instanceof LogCompacted && alarm(`the commands up to ${error.snapshotIndex} are gone`),
 * })
 */
export class LogCompacted extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.LogCompacted'
  override readonly name = 'LogCompacted'
  constructor(
    /** The first entry that the stream could not give. */
    readonly index: LogIndex,
    /** The last entry in the snapshot. */
    readonly snapshotIndex: LogIndex,
  ) {
    super(
      `A snapshot has replaced the entries from ${index} to ${snapshotIndex}. Begin again with the state of the state machine, then call applyFrom with the index after that state.`,
    )
  }
}

interface Sources<C> {
  readonly state$: Latest<Server>
  readonly machine: Pick<AppliedSink<C, never>, 'apply$' | 'restore$' | 'givenIndex'>
  readonly refused$: Observable<RefusedCommand>
  readonly decode: ChangesSources<C>['decode']
}

/** The commands from `index` on: those in the log, then the next ones. It fails rather than skip one. */
export const applyFrom = <C>(index: number, { state$, machine, refused$, decode }: Sources<C>): Observable<ApplyMsg<C>> => {
  whole(0)('index', index)
  return new Observable((subscriber) => {
    let next = logIndex(Math.max(index, 1))
    const checkSnapshot = (snapshotIndex: LogIndex): void => {
      if (next <= snapshotIndex) subscriber.error(new LogCompacted(next, snapshotIndex))
    }
    // A subscriber may cause further steps, so the log is looked up for each entry.
    while (state$.value !== null && !subscriber.closed) {
      const { log } = state$.value
      checkSnapshot(log.base.index)
      if (subscriber.closed || next > machine.givenIndex()) break
      const entry = log.at(next)
      if (entry?.kind === 'command' && hasCommand(entry.command))
        subscriber.next({ index: next, term: entry.term, command: decode(next, entry) })
      next = after(next)
    }
    subscriber.add(machine.restore$.subscribe((snapshot) => checkSnapshot(snapshot.index)))
    subscriber.add(refused$.subscribe((msg) => msg.index >= next && subscriber.error(refusedCommand(msg.index, msg, msg.cause))))
    return machine.apply$.pipe(filter((msg) => msg.index >= next)).subscribe({
      next: (msg) => {
        next = after(msg.index)
        subscriber.next(msg)
      },
      complete: () => subscriber.complete(),
    })
  })
}
