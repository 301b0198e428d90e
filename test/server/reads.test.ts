import { describe, expect, it } from '@jest/globals'
import { config, delay, filter, map, mergeMap, tap } from 'rxjs'
import { logIndex } from '../../src/raft/ids.js'
import { ReadError, type ReadEnding } from '../../streams/sinks/reading.js'
import { alone, cluster, type Given, now, type Options, seen } from './cluster.js'
import { commandsOf } from '../given.js'

const reported = <A>(event: ReadEnding<A>): string => {
  switch (event._tag) {
    case 'Read':
      return `Read ${event.index}`
    case 'NotLeader':
      return `NotLeader ${event.leader}`
    case 'Overloaded':
      return `Overloaded ${event.limit}`
    case 'Stopped':
      return 'Stopped'
  }
}

describe('readIndex', () => {
  it('on the leader: an index up to which its state machine has applied, and nothing is written', () => {
    const { elect, run } = cluster()
    const { leader } = elect()
    leader.propose('a')
    run(50)
    const { log, lastApplied } = now(leader.state$)!
    const read = seen(leader.readIndex(), reported)
    expect(read).toEqual([])
    run(20)
    expect(read).toEqual([`Read ${lastApplied}`, '|'])
    expect(now(leader.state$)!.log).toBe(log)
  })

  it('on a follower: its own state machine has everything that was acknowledged before', () => {
    const { elect, run } = cluster()
    const { leader, followers } = elect()
    const reader = followers[0]!
    const order: string[] = []
    commandsOf(reader).subscribe(({ command }) => order.push(`applied ${command}`))
    const read$ = leader.propose('a').pipe(
      filter(({ _tag }) => _tag === 'Applied'),
      tap(() => order.push('acknowledged')),
      mergeMap(() => reader.readIndex()),
    )
    read$.subscribe((event) => order.push(reported(event)))
    run(100)
    expect(order).toEqual(['acknowledged', 'applied a', 'Read 2'])
  })

  it('happens at the call, once, and replays', () => {
    const { elect, run } = cluster()
    const { leader } = elect()
    const reading = leader.readIndex()
    run(20)
    expect([seen(reading, reported), seen(reading, reported)]).toEqual([
      ['Read 1', '|'],
      ['Read 1', '|'],
    ])
    const counts = seen(leader.metrics$, ({ reads }) => reads)
    run(1)
    expect(counts).toEqual([{ pending: 0, answered: 1, refused: 0 }])
  })

  it('all reads of a turn are one request', () => {
    const { elect, run } = cluster()
    const { leader } = elect()
    const asked = seen(leader.inspect$.pipe(map(({ event }) => event._tag)))
    const reads = Array.from({ length: 100 }, () => seen(leader.readIndex(), reported))
    run(20)
    expect(reads.every(([event]) => event === 'Read 1')).toBe(true)
    expect(asked.filter((tag) => tag === 'ReadRequested')).toHaveLength(1)
  })

  it('a follower’s reads cost the leader one round of heartbeats, however many they are', () => {
    const { elect, run } = cluster()
    const { leader, followers } = elect()
    const sent: string[] = []
    leader.inspect$.subscribe(({ effects }) => {
      for (const effect of effects) if (effect._tag === 'Send') sent.push(effect.message._tag)
    })
    const reads = Array.from({ length: 100 }, () => seen(followers[0]!.readIndex(), reported))
    run(20)
    expect(reads.every(([event]) => event === 'Read 1')).toBe(true)
    expect(sent).toEqual(['AppendEntries', 'AppendEntries', 'ReadIndexReply'])
  })

  it('stale: it shows the state of this server, which asks no other server', () => {
    const { elect } = cluster()
    const { followers } = elect()
    expect(seen(followers[0]!.readIndex({ consistency: 'stale' }), reported)).toEqual(['Read 1', '|'])
  })

  it('a leader that is cut off confirms nothing; the reader is refused when the leader learns of its successor', () => {
    const { elect, run, network, servers } = cluster()
    const { leader, followers } = elect()
    network.isolate(leader.id)
    const read = seen(leader.readIndex(), reported)
    run(3_000)
    const next = followers.find(({ id }) => id === now(followers[0]!.leader$))!
    network.heal()
    run(1_000)
    expect(servers.map(({ leader$ }) => now(leader$))).toEqual([next.id, next.id, next.id])
    expect(read).toEqual([expect.stringMatching(/^NotLeader /), '|'])
  })

  it('before the start no leader is known, and after the end it has stopped', async () => {
    const { servers, elect, run } = cluster()
    expect(seen(servers[0]!.readIndex(), reported)).toEqual(['NotLeader null', '|'])
    const { leader } = elect()
    const inFlight = seen(leader.readIndex(), reported)
    run(1)
    const read = seen(leader.readIndex(), reported)
    expect([inFlight, read]).toEqual([[], []])
    leader.kill()
    expect([inFlight, read]).toEqual([
      ['Stopped', '|'],
      ['Stopped', '|'],
    ])
    await expect(leader.readIndex().result()).rejects.toThrow(new ReadError({ _tag: 'Stopped' }))
  })

  it.each([
    { ends: 'answers the read', killed: false, expected: ['Read 2', '|'] },
    { ends: 'never answers in this term', killed: true, expected: [expect.stringMatching(/^NotLeader /), '|'] },
  ])('a confirmed read waits for the state machine, which $ends', ({ killed, expected }) => {
    const slow = ({ scheduler }: Given): Partial<Options> => ({
      stateMachine: (apply$) =>
        apply$.pipe(
          delay(9_000, scheduler),
          map(({ index, command }) => ({ index, result: command })),
        ),
    })
    const given = cluster({ server: slow })
    const { leader, followers } = given.elect()
    leader.propose('a')
    given.run(50)
    const read = seen(followers[0]!.readIndex(), reported)
    given.run(50)
    expect(read).toEqual([])
    if (killed) leader.kill()
    given.run(10_000)
    expect(read).toEqual(expected)
  })
})

describe('maxReads', () => {
  it('is reached and not passed; the next one is Overloaded, until some are done', () => {
    const { lead, run } = alone({ server: { maxReads: 2 } })
    const server = lead()
    const reads = [1, 2, 3].map(() => seen(server.readIndex(), reported))
    expect(reads).toEqual([[], [], ['Overloaded maxReads', '|']])
    run(1)
    expect(reads.map(([event]) => event)).toEqual(['Read 1', 'Read 1', 'Overloaded maxReads'])
    const next = seen(server.readIndex(), reported)
    run(1)
    expect(next).toEqual(['Read 1', '|'])
  })
})

describe('read$', () => {
  it('calls the function once, and emits its result', async () => {
    const { lead, run } = alone()
    const server = lead()
    let calls = 0
    const reading = server.read$((index) => `${++calls} at ${index}`)
    run(1)
    expect(await reading.result()).toBe('1 at 1')
    expect(await reading.result()).toBe('1 at 1')
    expect(calls).toBe(1)
  })

  it('an error of the function fails only its own stream', async () => {
    const { lead, run } = alone()
    const server = lead()
    const failing = server.read$(() => {
      throw new RangeError('no such row')
    })
    const other = server.readIndex()
    const unhandled: unknown[] = []
    config.onUnhandledError = (error) => unhandled.push(error)
    run(1)
    config.onUnhandledError = null
    expect(unhandled).toEqual([])
    await expect(failing.result()).rejects.toThrow('no such row')
    expect(await other.result()).toBe(logIndex(1))
  })
})

describe('ReadError', () => {
  it.each([
    { reason: { _tag: 'NotLeader', leader: null }, message: 'The leader is not known, so nothing was read: try again soon.' },
    {
      reason: { _tag: 'NotLeader', leader: 'n2' },
      message: 'The leader changed before the read was confirmed, and is n2 now. Nothing was read; try again.',
    },
    {
      reason: { _tag: 'Overloaded', limit: 'maxReads' },
      message: 'Overloaded: maxReads is reached. Nothing was read; try again when some of what is in flight is done.',
    },
  ] as ReadonlyArray<{ readonly reason: ReadError['reason']; readonly message: string }>)('$message', ({ reason, message }) => {
    expect(new ReadError(reason).message).toBe(message)
  })
})
