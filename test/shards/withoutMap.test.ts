import { describe, expect, it } from '@jest/globals'
import { asyncScheduler, EMPTY, firstValueFrom, NEVER, of } from 'rxjs'
import { statusOf } from '../../streams/api/rest/status.js'
import { isLed } from '../../streams/shards/health.js'

describe.each([
  ['has not started', NEVER],
  ['has stopped', EMPTY],
])('a machine whose map %s', (_, map$) => {
  const raft = { metrics$: of({ leader: null }), configuration$: NEVER, state$: NEVER, leader$: NEVER }
  const machine = { map$, raft, servers$: of(new Map()), server: () => undefined }

  it('answers a request for its status with 503', async () => {
    const context = { machine, options: { scheduler: asyncScheduler }, gateway: { counts: () => ({ watches: 0 }) } }
    expect(await firstValueFrom(statusOf({ context } as never))).toMatchObject({ status: 503 })
  })

  it('knows no leader of a group that runs elsewhere', () => {
    expect(isLed(machine as never, 0)).toBe(false)
  })
})
