import { Observable } from 'rxjs'
import { isMilestone } from '../../../src/raft/state/milestone.js'
import type { Server } from '../../../src/raft/state/server.js'
import { Latest } from '../../base/rx/hotInternals.js'
import { inOrder } from '../../base/rx/inOrder.js'
import type { Listener } from '../../base/rx/watcher.js'

/**
 * The states of a server. A command takes about twenty steps in a cluster, so background work subscribes to
 * `milestone$`. The subscribers of both streams get a milestone in the order of their subscriptions.
 *
 *   states      -f-c-L-a-a-a-a-a-S-a-a-     L: elected, a: commands, S: a snapshot
 *   milestone$  -f-c-L-----------S-----
 */
export class ServerStates extends Latest<Server> {
  /** Replays the newest state, even if that is not a milestone. */
  readonly milestone$ = new Observable<Server>((subscriber) => super.enter(subscriber))
  #ofEachStep: ReadonlyArray<Listener<Server>> = []

  /** Null unless the server runs. */
  get current(): Server | null {
    return this.ended ? null : this.value
  }

  override next(server: Server): void {
    if (this.value === null || isMilestone(this.value, server)) return super.next(server)
    this.value = server
    for (const subscriber of this.#ofEachStep) subscriber.next(server)
  }

  protected override enter(subscriber: Listener<Server>): () => void {
    this.#ofEachStep = [...this.#ofEachStep, subscriber]
    const leave = super.enter(subscriber)
    return () => {
      this.#ofEachStep = this.#ofEachStep.filter((other) => other !== subscriber)
      leave()
    }
  }
}

/** The present state of a server, and then each state after a change of its term, leader, members or snapshot. */
export const milestonesOf = ({ milestone$ }: Pick<ServerStates, 'milestone$'>): Observable<Server> => milestone$.pipe(inOrder())
