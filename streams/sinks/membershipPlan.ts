import type { SchedulerLike, Subscription } from 'rxjs'
import type { EffectOf } from '../../src/raft/effect.js'
import type { LogIndex, NodeId, Term } from '../../src/raft/ids.js'
import type { MembershipRefusal } from '../../src/raft/membershipRefusal.js'
import { isCaughtUp } from '../../src/raft/rules/membership.js'
import { isVoter } from '../../src/raft/state/configuration.js'
import type { MembershipChange, NewMember } from '../../src/raft/state/membershipChange.js'
import { leaderOf, type Server } from '../../src/raft/state/server.js'
import { isSilent } from '../../src/raft/rules/checkQuorum.js'
import type { Progress } from '../../src/raft/state/progress.js'
import type { Sending } from '../../src/raft/state/snapshots.js'
import type { MembershipProgress, MembershipStory } from './membershipProgress.js'

/**
 * A server to add. With `learner: true` it gets the log but never votes. Otherwise it votes as soon as it has caught
 * up.
 */
export type NewServer = NewMember & { readonly learner?: boolean }

/**
 * A request of an operator: servers to add, learners to promote, voters to demote, and members to remove. A name in
 * both `remove` and `add` gets a new data directory. It keeps its addresses, and votes again when it has caught up.
 */
export interface MembershipRequest extends Omit<MembershipChange, 'add'> {
  readonly add?: ReadonlyArray<NewServer>
}

/** The actions that a plan may take. */
export interface PlanContext {
  readonly scheduler: SchedulerLike
  readonly catchUpTimeoutMs: number
  /** Asks the core for a change, in the name of this plan. */
  readonly ask: (change: MembershipChange) => void
  readonly ended: () => void
}

interface Appended {
  readonly index: LogIndex
  readonly term: Term
}

/** How far a new voter is: in the log, and in a snapshot. */
interface Reached {
  readonly matchIndex: LogIndex
  readonly sentBytes: number
  readonly reportedAt: number
}

/** The interval at which the progress of a snapshot is reported. */
const reportEveryMs = 1_000
/** The time limit begins again at most so often, while a large snapshot is being made or read. */
const maxExtensions = 60

/** The plan of one request. New servers come first, then everything else. */
export class MembershipPlan {
  readonly #newcomers: ReadonlyArray<NewServer>
  readonly #voters: ReadonlyArray<NodeId>
  #phase: 'adding' | 'catching up' | 'changing' = 'adding'
  /** The entry that waits to be committed. */
  #entry: Appended | null = null
  readonly #reached = new Map<NodeId, Reached>()
  /** The commitIndex when the new voters began to catch up. */
  #committedBefore = 0
  #deadline: Subscription | undefined
  #last: Server | null = null
  #extensions = 0
  #over = false

  constructor(
    private readonly request: MembershipRequest,
    private readonly stages: MembershipStory,
    private readonly context: PlanContext,
  ) {
    const { add = [], promote = [] } = request
    this.#newcomers = add
    this.#voters = [...add.filter(({ learner }) => learner !== true).map(({ id }) => id), ...promote]
  }

  begin(server: Server): void {
    if (this.#newcomers.length === 0) return this.#catchUp(server)
    const add = this.#newcomers.map(({ learner: _, ...member }) => member)
    this.#ask({ add, remove: (this.request.remove ?? []).filter((id) => this.#isNewcomer(id)) })
  }

  appended({ index, term }: EffectOf<'ConfigurationAppended'>, server: Server): void {
    this.#entry = { index, term }
    this.onState(server)
  }

  refused(refusal: MembershipRefusal): void {
    const isSecond = this.#phase === 'changing' && this.#newcomers.length > 0
    if (!isSecond || refusal._tag !== 'ChangeInFlight') return this.#end(refusal)
    this.#phase = 'catching up'
    this.#hurry()
  }

  stopped(): void {
    this.#end({ _tag: 'Indeterminate', index: this.#entry?.index ?? null })
  }

  onState(server: Server): void {
    const leads = server.role._tag === 'Leader'
    if (this.#entry !== null) {
      if (isCommitted(server, this.#entry)) this.#committed(server)
      else if (!leads || server.currentTerm !== this.#entry.term) this.#end({ _tag: 'Indeterminate', index: this.#entry.index })
    } else if (this.#phase === 'catching up') {
      if (leads) this.#watch(server)
      else this.#end({ _tag: 'NotLeader', leader: leaderOf(server) })
    }
  }

  #committed(server: Server): void {
    const { index, term } = this.#entry!
    const configuration = server.log.configurationAt(index)
    this.#entry = null
    if (configuration._tag === 'Joint') {
      this.stages.tell({ _tag: 'Joint', index, configuration })
      // The leader appended the new configuration in the same step in which it committed this one.
      const next = server.log.configurationIndex
      this.#entry = { index: next > index ? next : index, term }
      if (next <= index) this.#end({ _tag: 'Indeterminate', index })
      else this.onState(server)
    } else if (this.#phase === 'adding') {
      this.stages.tell({ _tag: 'Added', ids: this.#newcomers.map(({ id }) => id), index })
      if (this.#hasMore) this.#catchUp(server)
      else this.#end({ _tag: 'Committed', index, configuration })
    } else this.#end({ _tag: 'Committed', index, configuration })
  }

  /** True if more changes follow after the new servers have joined as learners. */
  get #hasMore(): boolean {
    const { demote = [], remove = [], move = [] } = this.request
    return this.#voters.length + demote.length + move.length + remove.filter((id) => !this.#isNewcomer(id)).length > 0
  }

  #catchUp(server: Server): void {
    this.#phase = 'catching up'
    this.#committedBefore = server.commitIndex
    this.#hurry()
    this.onState(server)
  }

  /** Starts the time limit again. */
  #hurry(): void {
    const { scheduler, catchUpTimeoutMs } = this.context
    this.#deadline?.unsubscribe()
    this.#deadline = scheduler.schedule(() => this.#giveUp(), catchUpTimeoutMs)
  }

  #watch(server: Server): void {
    const { role, log, commitIndex } = server
    if (role._tag !== 'Leader') return
    this.#last = server
    // The leader changes the configuration too, when the newcomers let it raise the version of the cluster.
    let isReady = this.#newcomers.length === 0 || log.configurationIndex <= commitIndex
    for (const id of this.#voters) {
      const progress = role.follower(id)
      // The core refuses all but learners, and says what is wrong.
      if (progress === undefined || isVoter(log.configuration, progress)) continue
      this.#follow(progress, role.sending(id), log.lastIndex)
      if (this.#over) return
      isReady &&= this.#hasCaughtUp(progress, server)
    }
    if (isReady) this.#change()
  }

  /** A learner whose disk hangs may lack only a few entries, but it never stores them. */
  #hasCaughtUp(progress: Progress, { log, settings }: Server): boolean {
    return progress.matchIndex >= this.#committedBefore && isCaughtUp(progress, log, settings)
  }

  /** Reports how far a new voter is. Each step of it starts the time limit again. */
  #follow({ id, matchIndex }: Progress, sending: Sending | undefined, lastIndex: LogIndex): void {
    const now = this.context.scheduler.now()
    const known = this.#reached.get(id)
    const sentBytes = sending?.offset ?? 0
    const hasMoreLog = known?.matchIndex !== matchIndex
    // A snapshot that was refused begins again, and that is no progress.
    if (!hasMoreLog && sentBytes <= known.sentBytes) return
    const isReported = hasMoreLog || now - known.reportedAt >= reportEveryMs
    this.#reached.set(id, { matchIndex, sentBytes, reportedAt: isReported ? now : known.reportedAt })
    this.#hurry()
    const snapshot = sending && !hasMoreLog && { snapshot: { sentBytes, size: sending.snapshot.size } }
    if (isReported) this.stages.tell({ _tag: 'CatchingUp', id, matchIndex, lastIndex, ...snapshot })
  }

  #change(): void {
    const { demote = [], remove = [], move = [] } = this.request
    this.#deadline?.unsubscribe()
    this.#phase = 'changing'
    const ids = this.#voters.filter((id) => this.#reached.has(id))
    if (ids.length > 0) this.stages.tell({ _tag: 'CaughtUp', ids })
    this.#ask({ promote: this.#voters, demote, remove: remove.filter((id) => !this.#isNewcomer(id)), move })
  }

  #ask(change: MembershipChange): void {
    const { mayReturn, force, versions } = this.request
    this.context.ask({
      ...change,
      ...(mayReturn === true && { mayReturn }),
      ...(force === true && { force }),
      ...(versions && { versions }),
    })
  }

  #giveUp(): void {
    const last = this.#last
    const role = last?.role
    if (last === null || role?._tag !== 'Leader') return this.#end({ _tag: 'NotLeader', leader: null })
    // The leader copies a large state before it sends the first chunk, and the newcomer reads it before any entry.
    const isAtWork = (progress: Progress): boolean =>
      this.#voters.includes(progress.id) &&
      !isSilent(progress) &&
      (role.sending(progress.id)?.chunk === 'Reading' || (progress.matchIndex > 0 && progress.matchIndex === last.log.base.index))
    if (role.followers.some(isAtWork) && this.#extensions++ < maxExtensions) return this.#hurry()
    const isBehind = (id: NodeId): boolean => {
      const progress = role.follower(id)
      return progress !== undefined && !this.#hasCaughtUp(progress, last)
    }
    const learners = [...this.#reached]
    const awaited = learners.find(([id]) => isBehind(id)) ?? learners[0]
    if (awaited === undefined) return this.#end({ _tag: 'ChangeInFlight', index: last.log.configurationIndex })
    const [id, { matchIndex }] = awaited
    this.#end({ _tag: 'NotCaughtUp', id, matchIndex, lastIndex: last.log.lastIndex })
  }

  #isNewcomer(id: NodeId): boolean {
    return this.#newcomers.some((newcomer) => newcomer.id === id)
  }

  #end(stage: MembershipProgress): void {
    if (this.#over) return
    this.#over = true
    this.#deadline?.unsubscribe()
    this.context.ended()
    this.stages.tell(stage)
  }
}

const isCommitted = ({ log, commitIndex }: Server, { index, term }: Appended): boolean =>
  index <= commitIndex && (log.termAt(index) === term || index <= log.base.index)
