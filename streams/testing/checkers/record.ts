import { after, type Incarnation, type LogIndex, logIndex, type NodeId, type Term } from '../../../src/raft/ids.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { Moved } from './moved.js'
import { Window } from './window.js'

/** An entry that some server knew to be committed. */
export interface Committed {
  readonly term: Term
  readonly entry: Entry
  /** The term of the server that first knew it. */
  readonly inTerm: Term
}

/** The known facts about one server. */
export class ServerRecord {
  /** The state before its last restart; null if it has not restarted. */
  former: Server | null = null
  /**
   * The hard state that its disk has acknowledged, which a crash cannot undo. Null while it is unknown, if the watch
   * began late.
   */
  ackedTerm: Term | null = null
  /** The vote that its disk has acknowledged with `ackedTerm`. */
  ackedVote: NodeId | null = null
  /** Hard states that were written but not acknowledged. */
  private unacked: { readonly seq: number; readonly term: Term; readonly vote: NodeId | null }[] = []

  constructor(
    /** Its state after the latest step. */
    public now: Server,
  ) {
    if (now.writeProgress.isComplete) this.acknowledged(now.currentTerm, now.votedFor)
  }

  /** The server has restarted. */
  restarted(server: Server): void {
    this.former = this.now
    this.unacked = []
    this.now = server
    this.acknowledged(server.currentTerm, server.votedFor)
  }

  private acknowledged(term: Term, vote: NodeId | null): void {
    this.ackedTerm = term
    this.ackedVote = vote
  }

  /** A write is in flight. */
  write(seq: number, { currentTerm, votedFor }: Pick<Server, 'currentTerm' | 'votedFor'>): void {
    this.unacked.push({ seq, term: currentTerm, vote: votedFor })
  }

  /** A write is on the disk. */
  acknowledge(seq: number, { writeProgress, currentTerm, votedFor }: Server): void {
    while (this.unacked.length > 0 && this.unacked[0]!.seq <= seq) {
      const { term, vote } = this.unacked.shift()!
      this.acknowledged(term, vote)
    }
    if (this.ackedTerm === null && writeProgress.isComplete) this.acknowledged(currentTerm, votedFor)
  }
}

/** A server reports another entry as committed than was known. */
export interface Conflicting {
  readonly index: LogIndex
  readonly was: Term
  readonly is: Term | null
}

/** The latest configuration that some server knew to be committed, and its index. */
export interface CommittedConfiguration {
  readonly index: number
  readonly configuration: Configuration
}

/**
 * The facts that the checks of a cluster share, kept up step by step: the latest state of each server, what its disk
 * has acknowledged, and what is committed. It decides nothing, but notes contradictions.
 */
export class ClusterRecord {
  /** The record of each server that was seen, by its name. */
  readonly servers = new Map<NodeId, ServerRecord>()
  /** The latest entries that are known to be committed, by their index. */
  readonly committed = new Window<Committed>()
  /** The end of the newest snapshot that a server had when it was first seen. It was committed before the watch. */
  firstSnapshotIndex = 0
  /** Null until a server was seen that knows its members. */
  configuration: CommittedConfiguration | null = null
  /** Servers whose disks were lost. Another disk under the same name is another server. */
  readonly lost: ServerRecord[] = []
  /** The contradiction in the last step. */
  conflict: Conflicting | null = null
  /** The acknowledged hard state of the server that has just been restarted. */
  readonly beforeRestart: { term: Term | null; vote: NodeId | null } = { term: null, vote: null }
  /** The record of the server of the last step. */
  server!: ServerRecord

  /** The server with that name and disk. Without a disk name, the server that has the name now. */
  named(id: NodeId, incarnation: Incarnation | null = null): ServerRecord | undefined {
    const record = this.servers.get(id)
    if (incarnation === null || record === undefined || record.now.incarnation === incarnation) return record
    return this.lost.find(({ now }) => now.id === id && now.incarnation === incarnation)
  }

  /** The watch has missed steps of this server. It is known anew from its next one on. */
  forget(id: NodeId): void {
    this.servers.delete(id)
  }

  /** Adds one step to the record. */
  see({ event, before, after, effects }: Inspection, moved: number): void {
    this.conflict = null
    let record = this.servers.get(after.id)
    if (record !== undefined && record.now.incarnation !== before.incarnation) {
      this.lost.push(record)
      record = undefined
    }
    if (record === undefined) {
      record = new ServerRecord(before)
      this.servers.set(after.id, record)
      this.firstSnapshotIndex = Math.max(this.firstSnapshotIndex, before.log.base.index)
      this.commit(before, before.log.base.index)
    } else if ((moved & Moved.started) !== 0) {
      this.beforeRestart.term = record.ackedTerm
      this.beforeRestart.vote = record.ackedVote
      record.restarted(before)
      this.commit(before, before.log.base.index)
    }
    this.server = record
    record.now = after
    if (moved === 0) return
    if ((moved & Moved.hardState) !== 0) {
      const first = effects[0]
      if (first?._tag === 'Persist' && first.write.hardState !== null) record.write(first.seq, first.write.hardState)
    }
    if (event._tag === 'Persisted') record.acknowledge(event.seq, after)
    if ((moved & Moved.commitIndex) !== 0) this.commit(after, before.commitIndex)
  }

  /** `server` knows that its log is committed, after `from`. */
  private commit({ log, commitIndex, currentTerm }: Server, from: LogIndex): void {
    const { committed } = this
    const base = log.base
    if (base.index > 0 && committed.at(base.index) !== undefined && committed.at(base.index)!.term !== base.term)
      this.conflict = { index: base.index, was: committed.at(base.index)!.term, is: base.term }
    this.configure(base.index, base.configuration)
    const first = Math.max(from, base.index) + 1
    // A watch that began late learns the past from the first server that it sees, as far as that server remembers.
    for (let index = logIndex(first); index <= commitIndex; index = after(index)) {
      const entry = log.at(index)
      const known = committed.at(index)
      if (entry?.kind === 'configuration') this.configure(index, log.configurationAt(index))
      if (known !== undefined) {
        if (entry === undefined || entry.term !== known.term) this.conflict = { index, was: known.term, is: entry?.term ?? null }
      } else if (entry !== undefined && index > committed.last) committed.set(index, { term: entry.term, entry, inTerm: currentTerm })
    }
  }

  /** A server that was made to join knows no members at index 0. */
  private configure(index: number, configuration: Configuration): void {
    const isNewer = this.configuration === null || index > this.configuration.index
    if (isNewer && (configuration._tag === 'Joint' || configuration.voters.length > 0)) this.configuration = { index, configuration }
  }
}
