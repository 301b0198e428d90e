import { Observable } from 'rxjs'
import { isMajorChange } from '../../../src/raft/state/majorChange.js'
import type { Server } from '../../../src/raft/state/server.js'
import { Latest } from '../../base/rx/hotInternals.js'
import { inOrder } from '../../base/rx/inOrder.js'
import type { Listener } from '../../base/rx/watcher.js'

/**
 * The states of a server. A command takes about twenty steps in a cluster, so background work subscribes to
 * `major$`. The subscribers of both streams get a major change in the order of their subscriptions.
 *
 *   states      -f-c-L-a-a-a-a-a-S-a-a-     L: elected, a: commands, S: a snapshot
 *   major$      -f-c-L-----------S-----
 */
export class ServerStates extends Latest<Server> {
  /** Replays the newest state, even if it has no major change. */
  readonly major$ = new Observable<Server>((subscriber) => super.enter(subscriber))
  #ofEachStep: ReadonlyArray<Listener<Server>> = []

  /** Null unless the server runs. */
  get current(): Server | null {
    return this.ended ? null : this.value
  }

  override next(server: Server): void {
    if (this.value === null || isMajorChange(this.value, server)) return super.next(server)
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
export const majorChangesOf = ({ major$ }: Pick<ServerStates, 'major$'>): Observable<Server> => major$.pipe(inOrder())
