import { from, lastValueFrom, type ObservableInput, type SchedulerLike } from 'rxjs'
import type { KvResult, Store } from '../../../../../src/products/kv/index.js'
import { logIndex, term } from '../../../../../src/raft/ids.js'
import { diskState } from '../../../../../streams/products/kv/disk/diskState.js'
import type { Images } from '../../../../../streams/products/kv/server/images.js'
import type { DurableStateMachine, OpenStateMachine } from '../../../../../streams/stateMachine/durableStateMachine.js'
import { realClock } from '../../../../../streams/base/time/clock.js'
import { commands } from './script.js'

export interface OpenedState {
  readonly state: OpenStateMachine<Uint8Array, KvResult>
  readonly store: () => Store
  readonly images: NonNullable<Images['onDisk']>
  readonly defragment: (hasSlowReader?: boolean) => Promise<unknown>
  /** Applies the command of the script at this index. */
  readonly apply: (index: number) => Promise<unknown>
}

export const finished = (work: ObservableInput<unknown>): Promise<unknown> => lastValueFrom(from(work), { defaultValue: null })

/** Hours pass between two looks at it, so no reader holds up a compaction. */
let now = 0
const hurried: SchedulerLike = { now: () => (now += 3_600_000), schedule: realClock.schedule.bind(realClock) }

/** Opens the state in a directory, uses it, and closes it. Rejects if it stops meanwhile. */
export const withState = async (directory: string, use: (opened: OpenedState) => Promise<void>, scheduler = hurried): Promise<void> => {
  const { stateMachine, store$, closed, defragment, images } = diskState(directory)({ limits: {}, scheduler })
  let close = (): void => undefined
  try {
    await new Promise((resolve, reject) => {
      const life = from((stateMachine as DurableStateMachine<Uint8Array, KvResult>).open()).subscribe({
        next: (state) => {
          const apply = (index: number): Promise<unknown> =>
            finished(state.apply([{ index: logIndex(index), term: term(1), command: commands[index - 1]! }]))
          use({
            state,
            store: () => store$.value,
            images: images!.onDisk!,
            apply,
            defragment: (hasSlowReader = false) => finished(defragment!(hasSlowReader)),
          }).then(resolve, reject)
        },
        error: reject,
      })
      close = () => life.unsubscribe()
    })
  } finally {
    close()
    await finished(closed!())
  }
}
