import { afterEach, expect, it, jest } from '@jest/globals'
import { Socket } from 'node:net'
import { BehaviorSubject } from 'rxjs'
import { Feed } from '../../../cli/dashboard/feed.js'
import { following } from '../../../cli/dashboard/following.js'
import type { Survey } from '../../../cli/dashboard/survey.js'
import { Timeouts } from '../../../cli/replicas/timeouts.js'
import { plainSockets } from '../../../streams/network/tcp/sockets.js'

afterEach(() => void jest.useRealTimers())

it('follows the commands after a second, also if a replica is frozen before its welcome', async () => {
  jest.useFakeTimers()
  // These sockets never connect.
  const connect = jest.fn(() => new Socket())
  const cluster = { replicas: [], sockets: { ...plainSockets, connect }, name: undefined, timeouts: new Timeouts(undefined, 2) }
  const status = { role: 'Follower', reason: null, isScan: true }
  const members = ['n1', 'n2'].map((id) => ({ id, address: { host: id, port: 1 }, status }))
  const survey$ = new BehaviorSubject({ at: 0, cluster, members } as unknown as Survey)
  const subscription = following(new Feed(false), survey$).subscribe()
  await jest.advanceTimersByTimeAsync(999)
  const recalls = connect.mock.calls.length
  await jest.advanceTimersByTimeAsync(1)
  subscription.unsubscribe()
  expect([recalls, connect.mock.calls.length]).toEqual([2, 3])
})
