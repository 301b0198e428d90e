import type { NodeId } from '../../src/raft/ids.js'
import type { Run } from '../../src/raft/state/runs.js'

/** A run of a peer, and its connections with this server that are open. */
interface PeerRun {
  readonly run: number
  open: number
  /** A later run has answered. */
  isFollowed: boolean
}

/**
 * Knows when the process of a peer has ended. An operating system closes the connections of a dead process at once. But
 * firewalls, new certificates and broken links end connections too. So a process has ended only if no connection with
 * it is open, and after that a call to its address is refused, or a later run answers there.
 */
export class Ends {
  private readonly peerRuns = new Map<NodeId, PeerRun[]>()

  /** `ended` is called once for each run that has ended. */
  constructor(private readonly ended: (peer: NodeId) => void) {}

  /** Our call was answered by this run of `peer`. Call the result when the connection has closed. */
  answered(peer: NodeId, run: Pick<Run, 'number'> | null): () => void {
    const closed = this.called(peer, run)
    for (const peerRun of this.peerRuns.get(peer)!) if (peerRun.run !== unknown && peerRun.run < numberOf(run)) peerRun.isFollowed = true
    this.reportEnded(peer, ({ isFollowed }) => isFollowed)
    return closed
  }

  /** This run of `peer` called us. Call the result when the connection has closed. */
  called(peer: NodeId, run: Pick<Run, 'number'> | null): () => void {
    const peerRuns = this.peerRuns.get(peer) ?? []
    this.peerRuns.set(peer, peerRuns)
    let peerRun = peerRuns.find((known) => known.run === numberOf(run))
    if (peerRun === undefined) peerRuns.push((peerRun = { run: numberOf(run), open: 0, isFollowed: false }))
    const { open } = peerRun
    peerRun.open = open + 1
    return () => {
      peerRun.open--
      this.reportEnded(peer, ({ isFollowed }) => isFollowed)
    }
  }

  /** A call to the address of `peer` was refused: no process listens there. */
  refused(peer: NodeId): void {
    this.reportEnded(peer, () => true)
  }

  private reportEnded(peer: NodeId, isOver: (peerRun: PeerRun) => boolean): void {
    const peerRuns = this.peerRuns.get(peer) ?? []
    const left = peerRuns.filter((peerRun) => peerRun.open > 0 || !isOver(peerRun))
    if (left.length === peerRuns.length) return
    this.peerRuns.set(peer, left)
    this.ended(peer)
  }
}

/** Stands for the number of a run that the peer's storage does not report it. */
const unknown = 0
const numberOf = (run: Pick<Run, 'number'> | null): number => run?.number ?? unknown
