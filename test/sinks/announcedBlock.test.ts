import { expect, it } from '@jest/globals'
import { NEVER, Subject } from 'rxjs'
import type { Effect } from '../../src/raft/effect.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { heartbeat } from '../../streams/sinks/heartbeat.js'
import { seen } from '../server/cluster.js'
import { armHeartbeat } from '../raft/servers.js'

it.each([
  [true, ['Paused', 'HeartbeatDue']],
  [false, ['HeartbeatDue', 'HeartbeatDue']],
])('a block is reported once if it was announced (%s), even if an entry arms the heartbeat first', (isAnnounced, expected) => {
  const timers = new VirtualScheduler()
  let blockedMs = 0
  const scheduler = { now: () => timers.now() + blockedMs, schedule: timers.schedule.bind(timers) }
  const effect$ = new Subject<Effect>()
  const events = seen(heartbeat({ heartbeatMs: 100, scheduler, isPatient: () => isAnnounced })(effect$, NEVER), ({ _tag }) => _tag)
  effect$.next(armHeartbeat(1))
  blockedMs = 3_500
  effect$.next(armHeartbeat(2))
  timers.runUntil(200)
  effect$.next(armHeartbeat(3))
  timers.runUntil(400)
  expect(events).toEqual(expected)
})
