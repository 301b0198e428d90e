import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, Subject } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import type { Snapshot } from '../../../streams/storage/storage.js'
import { shrinking } from '../../../streams/products/service/shrinking.js'

const serverThatTakes = (taking: number | null) => ({ lastApplied: 9, snapshots: { taking, receiving: null } }) as unknown as Server

/** A shrinking whose snapshot at 9 is ready only after an older one, which has waited, has begun to be stored. */
const overtaken = () => {
  const state$ = new BehaviorSubject(serverThatTakes(null))
  const taken$ = new Subject<Snapshot>()
  const seen: string[] = []
  let isStopped = false
  const snapshot = (index: number) => {
    if (isStopped) return { _tag: 'NotGiven' } as const
    if (state$.value.snapshots.taking !== null) return { _tag: 'Busy' } as const
    seen.push(`stores ${index}`)
    state$.next(serverThatTakes(index))
    return { _tag: 'Taking' } as const
  }
  shrinking({ state$, snapshot } as never, () => taken$).subscribe(() => seen.push('done'))
  state$.next(serverThatTakes(4))
  taken$.next({ index: 9, data: new Uint8Array() } as Snapshot)
  const stop = () => {
    isStopped = true
    state$.complete()
  }
  return { seen, stop, becomeIdle: () => state$.next(serverThatTakes(null)) }
}

describe('shrinking, while an older snapshot is being stored', () => {
  it('offers its own again, and is done only when that is stored', () => {
    const { seen, becomeIdle } = overtaken()
    expect(seen).toEqual([])
    becomeIdle()
    expect(seen).toEqual(['stores 9'])
    becomeIdle()
    expect(seen).toEqual(['stores 9', 'done'])
  })

  it('ends when the server stops', () => {
    const { seen, stop } = overtaken()
    stop()
    expect(seen).toEqual(['done'])
  })
})
