import { filter, identity, map, type Observable, takeUntil, timer } from 'rxjs'
import { contentIn } from '../../src/raft/annotated.js'
import type { LogIndex } from '../../src/raft/ids.js'
import { stateMachineVersionOf } from '../../src/raft/state/configuration.js'
import { leaderOf } from '../../src/raft/state/server.js'
import { changesOf, filterMap } from '../base/rx/hotInternals.js'
import { inOrder } from '../base/rx/inOrder.js'
import { IterableObservable } from '../base/rx/iterable.js'
import { StatesObservable } from '../base/rx/states.js'
import { type States, withPlainSteps } from '../loop/throughImmer.js'
import type { ReadEnding } from '../sinks/reading.js'
import { applyCh } from './changes/applyCh.js'
import { changes, type ChangesSources } from './changes/changes.js'
import { refusedCommand } from './changes/changesError.js'
import type { ClientSinks } from './calls/clientSinks.js'
import type { ServerConfig } from './contract/config.js'
import type { Lifecycle } from './life/lifecycle.js'
import type { MachineSinks } from './machine/machineSinks.js'
import { type Metrics, metricsOf } from './metrics/metrics.js'
import type { Raft } from './contract/raftServer.js'
import { warnOfUnseenFailure } from './life/warnings.js'
import { whenCurrent, whileLeadingAt } from './life/whileLeading.js'

interface ViewParts<C, R> {
  /** The states as users get them. */
  readonly states: States
  readonly machine: Pick<MachineSinks<C, R>, 'applied' | 'refused$' | 'readState'>
  readonly clients: Pick<ClientSinks<R>, 'proposals' | 'reads'>
  readonly calls: Pick<Raft<C, R>, 'readIndex'>
  readonly lifecycle: Pick<Lifecycle, 'stopped$' | 'haltLoop$' | 'isEnding'>
}

type Views<C> = Pick<Raft<C, never>, Exclude<keyof Raft & `${string}$`, 'read$'> | 'changes' | 'whileLeading'>

/** The streams of a server for its users. Subscribing only watches. */
export const views = <C, R>(config: ServerConfig<C, R>, parts: ViewParts<C, R>): Views<C> => {
  const { observed, state$, codec, scheduler, warn } = config
  const { scan, reword = identity } = config.wiring
  const { states, calls, lifecycle } = parts
  const { applied: machine, refused$, readState } = parts.machine
  const stopped$ = warnOfUnseenFailure(lifecycle.stopped$, warn)
  // A codec may return the bytes that it gets, and a subscriber must not reach those of the log.
  const decode: ChangesSources<C>['decode'] = (index, entry) => {
    try {
      return codec.decode(new Uint8Array(contentIn(entry.command)))
    } catch (cause) {
      throw refusedCommand(index, entry, cause)
    }
  }
  const readIndex = (): Observable<ReadEnding<LogIndex>> => calls.readIndex().progress$
  const log = { state$, lifecycle, scheduler, scan, readState, readIndex, givenIndex: machine.givenIndex, decode }
  const role$ = replaying(state$.major$.pipe(changesOf(({ role }) => role._tag)))
  return {
    state$: new StatesObservable(states.state$.pipe(inOrder()), { scheduler }),
    role$,
    whileLeading: whileLeadingAt(
      role$,
      observed.work,
      whenCurrent({ state$, inspect$: observed.inspect$, hasApplied: scan?.hasApplied }),
      scheduler,
    ),
    leader$: replaying(state$.major$.pipe(changesOf(leaderOf))),
    configuration$: replaying(observed.configuration$),
    stateMachineVersion$: replaying(
      state$.major$.pipe(changesOf(({ log, commitIndex }) => stateMachineVersionOf(log.configurationAt(commitIndex)))),
    ),
    apply$: applyCh(log, { ...machine, refused$ }, warn),
    changes: (how) => changes(log, how),
    ...scan?.views(log),
    restored$: machine.restore$,
    rejected$: iterable(observed.rejected$.pipe(filterMap(reword))),
    metrics$: iterable(metrics(config, parts)),
    inspect$: withPlainSteps(iterable(states.inspect$), observed.inspect$),
    stopped$: iterable(stopped$),
  }
}

const iterable = <T>(stream$: Observable<T>): IterableObservable<T> => new IterableObservable(stream$)

/** The replayed value comes outside of the server's loop, so a call of its subscriber causes the next one at once. */
const replaying = <T>(stream$: Observable<T>): IterableObservable<T> => iterable(stream$.pipe(inOrder()))

const metrics = <C, R>(
  { observed, tuning, scheduler, wiring, origin }: ServerConfig<C, R>,
  { clients, lifecycle }: ViewParts<C, R>,
): Observable<Metrics> =>
  timer(0, tuning.metricsMs, scheduler).pipe(
    map(() => observed.state$.value),
    filter((server) => server !== null),
    map((server) =>
      metricsOf(server, {
        group: observed.group,
        proposals: clients.proposals.counts(),
        reads: clients.reads.counts(),
        unreceivedFailures: origin.unreceived.total,
        counts: observed.counters.counts(),
        copies: observed.copies.names(),
        storageBytes: observed.openStorage?.sizeBytes() ?? 0,
        nowMs: scheduler.now(),
        idempotencyKeys: wiring.keyMetrics?.(),
      }),
    ),
    takeUntil(lifecycle.stopped$),
  )
