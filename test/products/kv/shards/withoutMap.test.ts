import { describe, expect, it } from '@jest/globals'
import { asyncScheduler, EMPTY, firstValueFrom, NEVER, of } from 'rxjs'
import { statusOf } from '../../../../streams/products/kv/rest/status.js'
import { isLed } from '../../../../streams/products/kv/shards/health.js'
import { record } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

describe('a machine whose map has stopped, while its groups run on,', () => {
  it('answers a request for its status with 503', () => {
    const { startAll, run, server, scheduler } = machinesOf(['n1', 'n2', 'n3'])
    startAll()
    run(3_000)
    const machine = server('n1')
    const options = { scheduler, server: machine.server(0) }
    const context = { machine, options, addresses: { urlOf: () => null }, gateway: { counts: () => ({ watches: 0 }) } }
    const ask = () => {
      const answers = record(statusOf({ context } as never))
      run(1_000)
      return answers.error ?? answers.values.map(({ status }) => status)
    }
    expect(ask()).toEqual([200])
    machine.raft.kill()
    expect(ask()).toEqual([503])
  })
})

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
