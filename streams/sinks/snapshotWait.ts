import type { SchedulerLike, Subscription } from 'rxjs'
import type { Server } from '../../src/raft/state/server.js'
import type { Snapshot } from '../storage/storage.js'

export interface SnapshotWaitOptions {
  readonly scheduler: SchedulerLike
  /** The present state. Null unless the server runs. */
  readonly server: () => Server | null
  /** True if the log cannot wait any longer. */
  readonly isUrgent: (server: Server) => boolean
  /** False while the log must stay, or while another snapshot is being stored. */
  readonly mayStore: (server: Server) => boolean
  readonly store: (snapshot: Snapshot) => void
}

/**
 * Keeps a snapshot in memory before it replaces the log, so that a reader that pauses still finds its next command.
 *
 *   taken   -a------------b----
 *   urgent  -----------------u-
 *   stored  ---------a-------b-
 */
export class SnapshotWait {
  #snapshot: Snapshot | null = null
  #timer: Subscription | undefined
  #turn: Subscription | undefined
  #hasWaited = false

  constructor(private readonly options: SnapshotWaitOptions) {}

  get isWaiting(): boolean {
    return this.#snapshot !== null
  }

  begin(snapshot: Snapshot, waitMs: number): void {
    this.#snapshot = snapshot
    this.#timer = this.options.scheduler.schedule(() => {
      this.#hasWaited = true
      this.#look()
    }, waitMs)
    this.#look()
  }

  /** Takes each state of the server. The snapshot is stored in a turn of its own. */
  follow(server: Server): void {
    if (this.#snapshot === null) return
    // A snapshot of the leader or of the program may have overtaken this one.
    if (this.#snapshot.index <= server.log.base.index) this.end()
    else if (this.#isOver(server)) this.#turn ??= this.options.scheduler.schedule(this.#look)
  }

  end(): void {
    this.#timer?.unsubscribe()
    this.#turn?.unsubscribe()
    this.#snapshot = null
    this.#turn = undefined
    this.#hasWaited = false
  }

  #isOver(server: Server): boolean {
    return this.isWaiting && (this.#hasWaited || this.options.isUrgent(server)) && this.options.mayStore(server)
  }

  readonly #look = (): void => {
    const snapshot = this.#snapshot
    const server = this.options.server()
    this.#turn = undefined
    if (server === null || !this.#isOver(server)) return
    this.end()
    this.options.store(snapshot!)
  }
}
