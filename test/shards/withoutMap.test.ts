import { describe, expect, it } from '@jest/globals'
import { statusOf } from '../../streams/api/rest/status.js'
import { isLed } from '../../streams/shards/health.js'
import { record } from '../kvService/cluster.js'
import { machinesOf } from './cluster.js'

describe('a machine whose map has stopped, while its groups run on,', () => {
  const running = () => {
    const { startAll, run, server, scheduler } = machinesOf(['n1', 'n2', 'n3'])
    startAll()
    run(3_000)
    return { machine: server('n1'), scheduler, run }
  }

  it('answers a request for its status with 503', () => {
    const { machine, scheduler, run } = running()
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

  it('knows no leader of a group that runs elsewhere', () => {
    const { machine } = running()
    machine.raft.kill()
    expect(isLed(machine, 2)).toBe(false)
  })
})
