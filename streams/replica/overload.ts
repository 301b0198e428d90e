import { distinctUntilChanged, interval, map, type Observable, ReplaySubject, scan, switchMap, tap } from 'rxjs'
import type { Condition } from '../../src/raft/conditions.js'
import { noOverload, overloadCondition, type Sample, sampleEveryMs, stepOverload } from '../../src/raft/overload.js'
import type { CommandQueue, QueueWatch } from '../server/contract/wiring.js'
import type { Part } from './part.js'
import type { ReplicaResources } from './resources.js'

const slownesses = ['BusyEventLoop', 'SlowDisk', 'BusyThreadPool'] as const

/** Reports and logs the condition `Overload`. The server or the store that gets this part tells it of its commands. */
export const overloadAt = ({ id, scheduler, autopilot, wiring: { conditions, warn } }: ReplicaResources): QueueWatch & Part<unknown> => {
  const queue$ = new ReplaySubject<CommandQueue>(1)
  let since = { served: 0, abandoned: 0, waitedMs: 0 }
  const sample = ({ counts }: CommandQueue): Sample => {
    const { served, pending } = counts()
    const isSlowed = slownesses.some((tag) => conditions.has(tag))
    const isLeaderless = autopilot.conditions().some(({ _tag }) => _tag === 'Leaderless')
    const taken = { ...since, served: served - since.served, pending, isSlowed, isLeaderless }
    since = { served, abandoned: 0, waitedMs: 0 }
    return taken
  }
  const conditionOf = (queue: CommandQueue): Observable<Condition | null> =>
    interval(sampleEveryMs, scheduler).pipe(
      map(() => sample(queue)),
      scan(stepOverload, noOverload),
      map(({ finding }) => finding),
      distinctUntilChanged(),
      map((finding) => finding && overloadCondition(id, queue.limit, finding)),
      tap((condition) => condition && warn(condition.message)),
    )
  return {
    follow: (queue) => queue$.next(queue),
    onAbandoned: (waitedMs) => {
      since.abandoned++
      since.waitedMs += waitedMs
    },
    condition$: queue$.pipe(switchMap(conditionOf)),
  }
}
