import { concat, defer, finalize, map, NEVER, type Observable, type SchedulerLike, shareReplay } from 'rxjs'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import type { LogPosition } from '../../store/page/messages.js'
import type { Replica } from '../../store/replica.js'
import { partsOf } from '../../store/text.js'
import type { Ring } from './ring.js'

/** A state as text, and where it stands. */
export interface StateText {
  readonly replica: Replica
  /** In the ring. */
  readonly position: number
  readonly place: LogPosition | null
  readonly parts: ReadonlyArray<string>
}

export interface StateTextsOptions {
  readonly replica: () => Replica
  readonly ring: Ring
  readonly scheduler: SchedulerLike
}

/** Writes the state for pages. Pages that need it at the same time share a text, if the ring leads on from there. */
export class StateTexts {
  private latest: { readonly position: number; readonly text$: Observable<StateText> } | null = null

  constructor(private readonly options: StateTextsOptions) {}

  /** Emits the text, some turns later. The text is kept until all its subscribers have left. */
  readonly text$: Observable<StateText> = defer(() => {
    if (this.latest === null || !this.options.ring.has(this.latest.position)) this.latest = this.write()
    return this.latest.text$
  })

  private write(): { readonly position: number; readonly text$: Observable<StateText> } {
    const { ring, scheduler } = this.options
    const replica = this.options.replica()
    const { end: position, place } = ring
    const written$ = inTimeSlices(scheduler, () => partsOf(replica.state, 4)).pipe(map((parts) => ({ replica, position, place, parts })))
    const forget = (): void => {
      if (this.latest === latest) this.latest = null
    }
    const latest = { position, text$: concat(written$, NEVER).pipe(finalize(forget), shareReplay({ bufferSize: 1, refCount: true })) }
    return latest
  }
}
