import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { slice } from '../../../../streams/store.js'
import { last, record } from '../../kv/server/cluster.js'
import { running } from '../cluster.js'

/** Three servers whose wall clock moves only in a reducer, and so only at the leader. */
const working = (options = {}) => {
  let wallMs = 0
  const work = slice({
    name: 'work',
    initial: 'x'.repeat(20_000),
    reducers: (reducer) => ({
      done: reducer(t.number, (text, ms) => {
        wallMs += ms
        return `${text}x`
      }),
    }),
  })
  const cluster = running({ work }, { maxSnapshotChunkBytes: 1_024, ...options })
  Object.assign(cluster.scheduler, { wallNow: () => wallMs })
  for (const id of ['n1', 'n2', 'n3']) cluster.restart(id)
  const server = () => last(cluster.leader().raft.state$)!
  const reduce = (ms: number): void => {
    cluster.leader().dispatch(work.done(ms))
    cluster.run(500)
  }
  const isSending = (): boolean => {
    const { role } = server()
    return role._tag === 'Leader' && role.sendings.length > 0
  }
  /** Starts a follower that needs a snapshot, and returns it when that is on its way. */
  const beginSending = (): string => {
    const { id } = cluster.followers()[0]!
    cluster.crash(id)
    reduce(10_000)
    cluster.start(id)
    for (let ms = 0; ms < 2_000 && !isSending(); ms++) cluster.run(1)
    expect(isSending()).toBe(true)
    return id
  }
  return { ...cluster, work, reduce, beginSending, isSending, base: () => server().log.base.index }
}

describe('a leader, which does not apply its own changes', () => {
  it('takes a snapshot by half the time of its reducers', () => {
    const { reduce, base } = working()
    reduce(6_000)
    expect(base()).toBe(0)
    reduce(4_000)
    expect(base()).toBeGreaterThan(0)
  })

  it('keeps its log while a follower gets a snapshot', () => {
    const { work, leader, run, base, beginSending, isSending } = working()
    beginSending()
    const sent = base()
    const { values } = record(leader().dispatch(work.done(10_000)))
    while (values.length === 0) run(1)
    run(10)
    expect([isSending(), base()]).toEqual([true, sent])
    run(500)
    expect(base()).toBeGreaterThan(sent)
  })

  it('keeps its log until that follower was sent the entries after the snapshot too', () => {
    const { work, leader, store, run, beginSending } = working({ maxEntriesPerMessage: 1, maxInflightMessages: 2 })
    const restored = record(store(beginSending()).raft.restored$)
    for (let i = 0; i < 100; i++) {
      leader().dispatch(work.done(2_000))
      run(10)
    }
    run(500)
    expect(restored.values).toHaveLength(1)
  })

  it('does not wait for a follower that has gone', () => {
    const { reduce, base, beginSending, crash, run } = working()
    crash(beginSending())
    const sent = base()
    run(500)
    reduce(10_000)
    expect(base()).toBeGreaterThan(sent)
  })
})
