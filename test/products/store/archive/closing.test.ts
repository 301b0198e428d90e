import { expect, it } from '@jest/globals'
import { delay, from } from 'rxjs'
import { virtualSink } from './virtualSink.js'
import { archivedCluster } from './archivedCluster.js'

it('a replica that closes while its retention lists the sink uploads its last command, and warns of nothing', () => {
  const virtual = virtualSink()
  const { sink } = virtual.context
  const { write, run, leader, scheduler, notices, isWhole } = archivedCluster(() => virtual, { everyMs: 10_000 })
  const list = sink.list.bind(sink)
  const slowList: typeof list = (...call) => from(list(...call)).pipe(delay(100, scheduler))
  const firstRetentionAt = 60_000
  run(firstRetentionAt - 500 - scheduler.now())
  Object.assign(sink, { list: slowList })
  write(1)
  run(20)
  const closed = leader()
  closed.close()
  run(1_000)
  expect(notices).toEqual([])
  expect(isWhole(closed.id)).toBe(true)
})
