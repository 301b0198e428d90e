import { concat, defer, finalize, map, NEVER, type Observable, type SchedulerLike, shareReplay } from 'rxjs'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import type { LogPosition } from '../../../src/store/page/messages.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { partsOf } from '../../../src/store/values/json.js'
import type { Ring } from './ring.js'

/** A state as text, and where it stands. */
export interface StateText {
  readonly replica: ReplicaState
  /** In the ring. */
  readonly position: number
  readonly place: LogPosition | null
  readonly parts: ReadonlyArray<string>
}

export interface StateTextsOptions {
  readonly replica: () => ReplicaState
  readonly ring: Ring<unknown>
  readonly scheduler: SchedulerLike
}

interface Writing {
  readonly appliedIndex: number
  readonly position: number
  readonly text$: Observable<StateText>
}

/**
 * Writes the state for pages. Pages that need the same slices at the same time share a text, if the ring leads on from
 * there.
 */
export class StateTexts {
  private readonly latest = new Map<string, Writing>()

  constructor(private readonly options: StateTextsOptions) {}

  /**
   * Emits the text of these slices (null: of all), some turns later. If `isPresent`, it is not that of an earlier
   * state, and it is never of one before `minIndex`. The text is kept until all its subscribers have left.
   */
  textOf(names: ReadonlySet<string> | null, isPresent = false, minIndex = 0): Observable<StateText> {
    const { ring } = this.options
    return defer(() => {
      const replica = this.options.replica()
      const slices = Object.entries(replica.state).filter(([name]) => names?.has(name) !== false)
      const key = JSON.stringify(slices.map(([name]) => name))
      const known = this.latest.get(key)
      const isUsable =
        known !== undefined && known.appliedIndex >= minIndex && (isPresent ? known.position === ring.end : ring.has(known.position))
      return (isUsable ? known : this.write(key, { ...replica, state: Object.fromEntries(slices) })).text$
    })
  }

  private write(key: string, replica: ReplicaState): Writing {
    const { ring, scheduler } = this.options
    const { end: position, place } = ring
    const written$ = inTimeSlices(scheduler, () => partsOf(replica.state, 4)).pipe(map((parts) => ({ replica, position, place, parts })))
    const forget = (): void => {
      if (this.latest.get(key) === writing) this.latest.delete(key)
    }
    const writing = {
      appliedIndex: replica.appliedIndex,
      position,
      text$: concat(written$, NEVER).pipe(finalize(forget), shareReplay({ bufferSize: 1, refCount: true })),
    }
    this.latest.set(key, writing)
    return writing
  }
}
