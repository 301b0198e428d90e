import { filter, map, type Observable, type SchedulerLike, takeUntil, timer } from 'rxjs'
import { contentIn } from '../../../src/raft/annotated.js'
import { stateMachineVersionOf } from '../../../src/raft/state/configuration.js'
import { leaderOf } from '../../../src/raft/state/server.js'
import { disposing } from '../../base/dispose.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import { inOrder } from '../../base/rx/inOrder.js'
import { IterableObservable } from '../../base/rx/iterable.js'
import { type States, withPlainSteps } from '../loop/throughImmer.js'
import type { AppliedSink } from '../sinks/applied.js'
import type { ProposalsSink } from '../sinks/proposals.js'
import type { ReadsSink } from '../sinks/reads.js'
import type { Codec } from '../wire/codec.js'
import { applyFrom } from './applyFrom.js'
import { changes, type ChangesSources } from './changes.js'
import type { Lifecycle } from './lifecycle.js'
import { metricsOf } from './metrics.js'
import { statesBehind } from './milestones.js'
import type { Observed } from './observed.js'
import type { Raft } from './raftServer.js'
import type { StopReason } from './stopReason.js'
import { type Warn, warnOfSkippedCommands, warnOfUnseenFailure } from './warnings.js'
import { endWork, withEndOfWork } from './whileLeading.js'

export interface ViewsOptions<C> extends Pick<ChangesSources<C>, 'readState' | 'readIndex' | 'scan'> {
  readonly observed: Observed
  /** The states as users get them. */
  readonly states: States
  readonly machine: Pick<AppliedSink<C, never>, 'apply$' | 'restore$' | 'givenIndex'>
  readonly codec: Codec<C>
  readonly scheduler: SchedulerLike
  readonly metricsMs: number
  readonly clients: Pick<ProposalsSink<never>, 'counts'>
  readonly readers: Pick<ReadsSink, 'counts'>
  readonly lifecycle: Pick<Lifecycle, 'stopped$' | 'storage' | 'haltLoop$' | 'isEnding'>
  readonly close: () => void
  readonly warn: Warn
}

type Views<C> = Omit<
  Raft<C, never>,
  'id' | 'start' | 'ask' | 'kill' | 'propose' | 'readIndex' | 'read$' | 'changeMembership' | 'transferLeadership' | 'snapshot'
>

/** The streams of a server for its users. Subscribing only watches. */
export const views = <C>(options: ViewsOptions<C>): Views<C> => {
  const { observed, machine, lifecycle } = options
  const { state$, rejected$ } = observed
  const stopped$ = warnOfUnseenFailure(lifecycle.stopped$, options.warn)
  const { apply$, restore$ } = warnOfSkippedCommands(machine, options.warn)
  // A codec may return the bytes that it gets, and a subscriber must not reach those of the log.
  const decode = (command: Uint8Array): C => options.codec.decode(new Uint8Array(contentIn(command)))
  const role$ = withEndOfWork(replaying(state$.milestone$.pipe(changesOf(({ role }) => role._tag))))
  const close = (): Observable<StopReason> => {
    endWork(role$)
    options.close()
    return iterable(stopped$)
  }
  const shown$ = replaying(options.states.state$)
  statesBehind.set(shown$, state$)
  return {
    close,
    ...disposing(close),
    state$: shown$,
    role$,
    leader$: replaying(state$.milestone$.pipe(changesOf(leaderOf))),
    configuration$: replaying(observed.configuration$),
    stateMachineVersion$: replaying(
      state$.milestone$.pipe(changesOf(({ log, commitIndex }) => stateMachineVersionOf(log.configurationAt(commitIndex)))),
    ),
    apply$: iterable(apply$),
    changes: (how) => changes({ ...options, state$, givenIndex: machine.givenIndex, decode }, how),
    applyFrom: (index) => iterable(applyFrom(index, { state$, machine, decode })),
    restore$: iterable(restore$),
    rejected$: iterable(rejected$),
    metrics$: iterable(metrics(options)),
    inspect$: withPlainSteps(iterable(options.states.inspect$), observed.inspect$),
    stopped$: iterable(stopped$),
  }
}

const iterable = <T>(stream$: Observable<T>): IterableObservable<T> => new IterableObservable(stream$)

/** The replayed value comes outside of the server's loop, so a call of its subscriber causes the next one at once. */
const replaying = <T>(stream$: Observable<T>): IterableObservable<T> => iterable(stream$.pipe(inOrder()))

const metrics = <C>({ observed, scheduler, metricsMs, clients, readers, lifecycle }: ViewsOptions<C>) =>
  timer(0, metricsMs, scheduler).pipe(
    map(() => observed.state$.value),
    filter((server) => server !== null),
    map((server) =>
      metricsOf(server, {
        group: observed.group,
        proposals: clients.counts(),
        reads: readers.counts(),
        counts: observed.counters.counts(),
        copies: observed.refusedCopies(),
        storageBytes: lifecycle.storage?.sizeBytes() ?? 0,
        nowMs: scheduler.now(),
      }),
    ),
    takeUntil(lifecycle.stopped$),
  )
