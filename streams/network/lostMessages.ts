import { type SchedulerLike, Subject, Subscription } from 'rxjs'
import type { NodeId } from '../../src/raft/ids.js'
import type { NetworkEvent } from './network.js'

/** Reports to which peers messages were probably lost: once in a turn, and never within the call that lost them. */
export class LostMessages {
  readonly unreachable$ = new Subject<NetworkEvent>()
  private readonly peers = new Set<NodeId>()
  private readonly subscription = new Subscription()

  constructor(private readonly scheduler: SchedulerLike) {}

  to(peer: NodeId): void {
    this.peers.add(peer)
    if (this.peers.size > 1) return
    this.subscription.add(
      this.scheduler.schedule(() => {
        const peers = [...this.peers]
        this.peers.clear()
        for (const peer of peers) this.unreachable$.next({ _tag: 'Unreachable', peer })
      }),
    )
  }

  end(): void {
    this.subscription.unsubscribe()
  }
}
