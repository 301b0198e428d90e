import type { DiscardSnapshots, Effect, EffectOf, Persist, Send } from '../../src/raft/effect.js'
import type { Server } from '../../src/raft/state/server.js'
import { Hot, HotByTag, Latest } from '../base/rx/hotInternals.js'
import type { Rejected } from '../network/network.js'
import { rejections } from '../network/rejections.js'
import type { SnapshotEffect } from '../storage/snapshotStore.js'
import type { RunOptions } from './run.js'

/** The outgoing half of the loop: the state, and each effect as a value of the stream of the sink that performs it. */
export class Routing {
  readonly state$ = new Latest<Server>()
  /** Writes, and all that must wait for a write. */
  readonly toDisk$ = new Hot<Persist | Send | DiscardSnapshots>()
  readonly toSnapshots$ = new Hot<SnapshotEffect>()
  readonly toNetwork$ = new Hot<Send>()
  /** All other effects: for timers, clients and the state machine. */
  readonly effect$ = new HotByTag<Effect>()

  readonly #rejectionOf = rejections()

  constructor(
    private readonly first: RunOptions['initial'],
    private readonly rejected: (what: Rejected) => void,
  ) {}

  /** Publishes the first state, and returns it. */
  readonly initial = (): Server => {
    const server = typeof this.first === 'function' ? this.first() : this.first
    this.moved(server)
    return server
  }

  readonly moved = (server: Server): void => this.state$.next(server)

  readonly perform = (effect: Effect): void => {
    switch (effect._tag) {
      case 'Persist':
        return this.toDisk$.next(effect)
      case 'Send':
        return effect.after === null ? this.toNetwork$.next(effect) : this.toDisk$.next(effect)
      case 'DiscardSnapshots':
        return effect.after === null ? this.toSnapshots$.next(effect) : this.toDisk$.next(effect)
      case 'StoreSnapshot':
      case 'ReadChunk':
        return this.toSnapshots$.next(effect)
      case 'Ignored':
        return this.#report(effect)
      default:
        return this.effect$.next(effect)
    }
  }

  #report(ignored: EffectOf<'Ignored'>): void {
    const rejection = this.#rejectionOf(ignored, this.state$.value!.currentTerm)
    if (rejection !== null) this.rejected(rejection)
  }
}
