import { distinctUntilChanged, filter, map, type Observable, of, Subject, switchMap, take } from 'rxjs'
import { isOfScan } from '../../../src/dataKind.js'
import { askingForOutcomes, asksForOutcomes, kindIn, lacksOutcome } from '../../../src/raft/annotated.js'
import * as Kind from '../../../src/raft/annotatedKinds.js'
import type { Condition } from '../../../src/raft/conditions.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { before, type LogIndex, type NodeId } from '../../../src/raft/ids.js'
import type { Log } from '../../../src/raft/state/log.js'
import { leads } from '../../../src/raft/state/server.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import type { Protocol } from '../../loop/router.js'
import { piped, type Sink } from '../../loop/sink.js'
import { Conditions } from '../life/conditions.js'
import type { DataOwner } from '../contract/foreignData.js'
import { ServerStates } from '../life/majorChanges.js'
import type { Warn } from '../life/warnings.js'
import type { Wiring } from '../contract/wiring.js'

/*
 * A voter without the `scanMachine` may be the only one with the whole log of a scan, so it must be able to win. But it
 * can give no command an outcome, and its own snapshot is not the state of the scan. So it only stands in: it takes no
 * command, sends no snapshot, and hands over.
 */

/** Adds that to the wiring of a server that has no `scanMachine`. */
export const withPlainVoter = (wiring: Wiring, owner: DataOwner, warn: Warn): Wiring => {
  const { state$ = new ServerStates(), conditions = new Conditions() } = wiring
  const voter = new PlainVoter(state$)
  conditions.follow(voter.condition$)
  voter.condition$.pipe(filter(Boolean), take(1)).subscribe(({ message }) => warn(message))
  return {
    ...wiring,
    state$,
    conditions,
    dataOwner: { ...owner, onTakenOver: (kind) => (voter.hasSnapshotOfScan = kind === 'Scan') },
    protocols: [...(wiring.protocols ?? []), voter],
    plain: voter,
  }
}

class PlainVoter implements Protocol {
  /** Counts only while the log has no command. */
  hasSnapshotOfScan = false
  readonly condition$: Observable<Condition | null>
  /** Each follower that asks for outcomes. A new cluster has no other sign of its scan. */
  readonly #asked$ = new Subject<NodeId>()

  constructor(private readonly state$: ServerStates) {
    this.condition$ = state$.major$.pipe(
      changesOf(leads),
      switchMap((isLeading) => (isLeading ? this.#conditionOfLeader() : of(null))),
    )
  }

  readonly screens: Required<Protocol>['screens'] = {
    Propose: (event) => {
      if (asksForOutcomes(event.message.commands)) this.#asked$.next(event.message.from)
      return this.#isBesideScan ? { ...event, message: askingForOutcomes(event.message) } : event
    },
    InstallSnapshot: (event) => {
      if (event.message.offset === 0) this.hasSnapshotOfScan = isOfScan(event.message.data)
      return event
    },
  }

  readonly withholds: Required<Protocol>['withholds'] = ({ _tag }) => _tag === 'InstallSnapshot' && this.#isBesideScan

  /** Raft refuses commands that ask for outcomes. */
  readonly aroundProposals = (proposals: Sink): Sink =>
    piped(
      proposals,
      map((event) => (event._tag === 'Proposed' && this.#isBesideScan ? askingForOutcomes(event) : event)),
    )

  /** An own snapshot waits until a later command is committed, so that the log still shows the scan after a restart. */
  readonly aroundSnapshots = (policy: Sink): Sink =>
    piped(
      policy,
      switchMap((event) => (event._tag === 'SnapshotTaken' && this.#isBesideScan ? this.#commandAfter(event) : of(event))),
    )

  #conditionOfLeader(): Observable<Condition | null> {
    if (this.#isBesideScan) return of(noScanMachine)
    return this.#asked$.pipe(
      distinctUntilChanged(),
      map((id) => ({ ...noScanMachine, successors: [id] })),
    )
  }

  #commandAfter(taken: Extract<RaftEvent, { readonly _tag: 'SnapshotTaken' }>): Observable<RaftEvent> {
    return this.state$.pipe(
      filter(({ log, commitIndex }) => lastCommandIndex(log, commitIndex) > taken.index),
      take(1),
      map(() => taken),
    )
  }

  get #isBesideScan(): boolean {
    const { log } = this.state$.value!
    const index = lastCommandIndex(log, log.lastIndex)
    return index === log.base.index ? this.hasSnapshotOfScan : !lacksOutcome(log.at(index)!.command)
  }
}

/** A whole state and its pieces are no sign, because a scan also logs them when it takes over from plain servers. */
const isUpkeep = (entry: Uint8Array): boolean => kindIn(entry) >= Kind.State && kindIn(entry) <= Kind.Piece

/** The base of the log, if it has no command up to `last`. */
const lastCommandIndex = (log: Log, last: LogIndex): LogIndex => {
  let index = last
  while (index > log.base.index && (log.at(index)!.kind !== 'command' || isUpkeep(log.at(index)!.command))) index = before(index)
  return index
}

const noScanMachine: Condition = {
  _tag: 'NoScanMachine',
  message:
    'This server leads a scan and lacks its scanMachine, so it refuses commands and hands over. Give it the scanMachine, or take its vote.',
}
