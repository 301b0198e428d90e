import type { NodeId } from '../../../src/raft/ids.js'
import type { Run } from '../../../src/raft/state/runs.js'

/** A run of a peer, and its connections with this server that are open. */
interface Life {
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
  private readonly lives = new Map<NodeId, Life[]>()

  /** `ended` is called once for each run that has ended. */
  constructor(private readonly ended: (peer: NodeId) => void) {}

  /** Our call was answered by this run of `peer`. Call the result when the connection has closed. */
  answered(peer: NodeId, run: Pick<Run, 'number'> | null): () => void {
    const closed = this.called(peer, run)
    for (const life of this.lives.get(peer)!) if (life.run !== unknown && life.run < numberOf(run)) life.isFollowed = true
    this.tell(peer, ({ isFollowed }) => isFollowed)
    return closed
  }

  /** This run of `peer` called us. Call the result when the connection has closed. */
  called(peer: NodeId, run: Pick<Run, 'number'> | null): () => void {
    const lives = this.lives.get(peer) ?? []
    this.lives.set(peer, lives)
    let life = lives.find((known) => known.run === numberOf(run))
    if (life === undefined) lives.push((life = { run: numberOf(run), open: 0, isFollowed: false }))
    const { open } = life
    life.open = open + 1
    return () => {
      life.open--
      this.tell(peer, ({ isFollowed }) => isFollowed)
    }
  }

  /** A call to the address of `peer` was refused: no process listens there. */
  refused(peer: NodeId): void {
    this.tell(peer, () => true)
  }

  private tell(peer: NodeId, isOver: (life: Life) => boolean): void {
    const lives = this.lives.get(peer) ?? []
    const left = lives.filter((life) => life.open > 0 || !isOver(life))
    if (left.length === lives.length) return
    this.lives.set(peer, left)
    this.ended(peer)
  }
}

/** In place of a run's number, where the storage of the peer does not tell. */
const unknown = 0
const numberOf = (run: Pick<Run, 'number'> | null): number => run?.number ?? unknown
