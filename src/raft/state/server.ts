import { WriteProgress } from './writeProgress.js'
import type { HardState } from '../effect.js'
import {
  type Incarnation,
  logIndex,
  type LogIndex,
  maxIndex,
  messageSeq,
  minIndex,
  type NodeId,
  type Term,
  term,
  writeSeq,
} from '../ids.js'
import { Counters } from './counters.js'
import type { Log } from './log.js'
import { withLostVoters } from './lostVoters.js'
import { Follower, type Leader, type Role } from './role.js'
import type { LastRun } from './runs.js'
import type { Settings } from '../settings.js'
import { Snapshots, type StoredSnapshot } from './snapshots.js'
import { checkNames } from '../../options/names.js'

/**
 * Figure 2, "State", and the other variables that an implementation needs. Immutable. A part that a step leaves
 * unchanged stays the identical object: `===` on any part says whether it changed.
 */
export interface Server extends HardState {
  readonly id: NodeId
  /**
   * The name of its data directory; null if its storage has none. The same id with another incarnation is another
   * server.
   */
  readonly incarnation: Incarnation | null
  readonly settings: Settings

  // Persistent state on all servers: currentTerm and votedFor (from HardState), and
  readonly log: Log

  // Volatile state on all servers:
  /** "index of highest log entry known to be committed". */
  readonly commitIndex: LogIndex
  /** "index of highest log entry applied to state machine": the state machine has answered for it. */
  readonly lastApplied: LogIndex
  /** The last index that the state machine has received. It may not have answered yet. */
  readonly applyingIndex: LogIndex

  readonly role: Role
  readonly writeProgress: WriteProgress
  readonly snapshots: Snapshots
  readonly counters: Counters
  /** The last run of each member that was heard. */
  readonly lastRuns: ReadonlyArray<LastRun>
  /** The lag of busy event loops by which its timeouts are stretched (lag.ts). Undefined while there is none. */
  readonly lagMs?: number | undefined
  /** The last leader of another history. The proof may be compacted later, so the refusal lasts for that term. */
  readonly refused?: { readonly leader: NodeId; readonly term: Term } | undefined
  /** True until a leader has sent it the end of its log again, because equal terms may hide other entries there. */
  readonly isInDoubt?: true | undefined
  /** True while the software around the server forbids it to stand. */
  readonly isHeld?: true | undefined
}

/**
 * A server while the rules of one step write to it. A rule replaces fields. It never changes the value in a field.
 * A rule does not spread the draft either, because `immerStep` gives it the fields only by name.
 */
export type ServerDraft = { -readonly [Field in keyof Server]: Server[Field] }

/** The draft of a server that leads. The rules for leaders take it. */
export type LeaderDraft = ServerDraft & { role: Leader }

export const leads = (server: ServerDraft): server is LeaderDraft => server.role._tag === 'Leader'

/** The copy that a step writes to. Each field is spelled out, because a spread costs fifteen times as much. */
export const draftOf = (s: Server): ServerDraft => ({
  id: s.id,
  incarnation: s.incarnation,
  settings: s.settings,
  currentTerm: s.currentTerm,
  votedFor: s.votedFor,
  log: s.log,
  commitIndex: s.commitIndex,
  lastApplied: s.lastApplied,
  applyingIndex: s.applyingIndex,
  role: s.role,
  writeProgress: s.writeProgress,
  snapshots: s.snapshots,
  counters: s.counters,
  lastRuns: s.lastRuns,
  lagMs: s.lagMs,
  refused: s.refused,
  isInDoubt: s.isInDoubt,
  isHeld: s.isHeld,
})

/** True if no field differs. Then a step returns the server that it got. */
export const isUnchanged = (a: Server, b: Server): boolean =>
  a.counters === b.counters &&
  a.id === b.id &&
  a.incarnation === b.incarnation &&
  a.settings === b.settings &&
  a.currentTerm === b.currentTerm &&
  a.votedFor === b.votedFor &&
  a.log === b.log &&
  a.commitIndex === b.commitIndex &&
  a.lastApplied === b.lastApplied &&
  a.applyingIndex === b.applyingIndex &&
  a.role === b.role &&
  a.writeProgress === b.writeProgress &&
  a.snapshots === b.snapshots &&
  a.lastRuns === b.lastRuns &&
  a.lagMs === b.lagMs &&
  a.refused === b.refused &&
  a.isInDoubt === b.isInDoubt &&
  a.isHeld === b.isHeld

/** The state that a server finds on its disk when it starts. */
export interface Recovered extends HardState {
  /** The name of the data directory; null or left out if the storage has none. */
  readonly incarnation?: Incarnation | null
  readonly log: Log
  /** An index up to which the log is known to be committed; 0 if nothing is known. It is a hint and may be too low. */
  readonly commitIndex: LogIndex
  /** The snapshot after which the log begins; null if there is none. */
  readonly snapshot: StoredSnapshot | null
  /** The last run of each member, as far as the storage remembers them; left out where it does not. */
  readonly lastRuns?: ReadonlyArray<LastRun>
}

/**
 * The state on the disk of a bootstrapped server that has never run.
 *
 * @example
 * const log = logFrom({ index: logIndex(0), term: term(0), configuration: votersOnly([nodeId('n1')]) })
 * fresh(log).currentTerm // 0
 */
export const fresh = (log: Log): Recovered => ({ currentTerm: term(0), votedFor: null, log, commitIndex: log.base.index, snapshot: null })

/**
 * A server before `Started`: "when servers start up, they begin as followers" (§5.2). The whole log came from the disk,
 * so all of it is durable. The commit hint is kept within the log. The state machine begins again, with the snapshot if
 * there is one. The numbers of messages go on from `firstMessage`, which is drawn for each run (`maxFirstMessage`). The
 * operator may name servers as `lost` (lostVoters.ts).
 *
 * @example
 * const log = logFrom({ index: logIndex(0), term: term(0), configuration: votersOnly([nodeId('n1')]) })
 * const server = restart(nodeId('n1'), defaultSettings, fresh(log))
 * server.role._tag // 'Follower'
 */
export const restart = (
  id: NodeId,
  settings: Settings,
  { incarnation = null, currentTerm, votedFor, log, commitIndex, snapshot, lastRuns = [] }: Recovered,
  options: {
    /** The numbers of messages go on from here. Draw it for each run, so that no old answer fits. Default 0. */
    readonly firstMessage?: number
    /** The servers that were lost before the first election. Default: none. */
    readonly lost?: ReadonlyArray<string> | undefined
  } = {},
): Server => {
  checkNames(options, ['firstMessage', 'lost'])
  const { firstMessage = 0, lost = [] } = options
  return {
    id,
    incarnation,
    settings,
    currentTerm,
    votedFor,
    log: withLostVoters(log, lost),
    commitIndex: maxIndex(log.base.index, minIndex(commitIndex, log.lastIndex)),
    lastApplied: logIndex(0),
    applyingIndex: logIndex(0),
    role: new Follower(null),
    writeProgress: new WriteProgress(log.lastIndex, writeSeq(0), writeSeq(0), []),
    snapshots: new Snapshots(snapshot),
    counters: Counters.start(messageSeq(firstMessage)),
    lastRuns,
  }
}

/**
 * The leader that this server knows; null if it knows none.
 *
 * @example
 * leaderOf({ id: nodeId('n1'), role: new Follower(nodeId('n2')) }) // 'n2'
 * leaderOf({ id: nodeId('n1'), role: new Leader() }) // 'n1'
 */
export const leaderOf = ({ id, role }: Pick<Server, 'id' | 'role'>): NodeId | null =>
  role._tag === 'Leader' ? id : role._tag === 'Follower' ? role.leader : null
