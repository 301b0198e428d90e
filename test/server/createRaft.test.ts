import { describe, expect, it } from '@jest/globals'
import {
  concat,
  concatMap,
  defer,
  delay,
  filter,
  from,
  ignoreElements,
  map,
  NEVER,
  Observable,
  type SchedulerLike,
  switchMap,
  throwError,
  timer,
} from 'rxjs'
import { checkedStep } from '../../src/raft/invariants.js'
import type { StopReason } from '../../streams/server/createRaft.js'
import type { Durations } from '../../streams/server/metrics/durations.js'
import type { Metrics } from '../../streams/server/metrics/metrics.js'
import { utf8 } from '../../streams/wire/codec.js'
import type { OpenStorage, Storage } from '../../streams/storage/storage.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { alone, cluster, now, seen, type Server, shouting, story } from './cluster.js'
import { allComplete, ends, failOnUnhandledErrors, streamsOf } from './ends.js'
import { commandsOf } from '../given.js'

failOnUnhandledErrors()

/** `storage` with slow writes. A write is not made if its subscriber leaves. */
const slow = (storage: Storage, scheduler: SchedulerLike, writeMs: number, story: string[] = []): Storage => ({
  open: () =>
    from(storage.open()).pipe(
      map((open): OpenStorage => ({
        ...open,
        write: (batch) =>
          timer(writeMs, scheduler).pipe(
            concatMap(() => {
              story.push(`written ${batch.map(({ seq }) => seq).join(' ')}`)
              return from(open.write(batch))
            }),
            ignoreElements(),
          ),
        close: () =>
          defer(() => {
            story.push('closed')
            return open.close()
          }),
      })),
    ),
})

describe('a server before its start', () => {
  it('does nothing: not when it is watched, and not when it is called', () => {
    const touched: string[] = []
    const { server, run } = alone({
      server: {
        storage: {
          open: () => {
            touched.push('storage')
            return NEVER
          },
        },
        network: () => {
          touched.push('network')
          return NEVER
        },
        stateMachine: () => {
          touched.push('state machine')
          return NEVER
        },
      },
    })
    const shown = streamsOf(server).map((stream$) => seen(stream$))
    const asked = story(server.propose('hello'))
    run(5_000)
    expect(shown).toEqual(shown.map(() => []))
    expect(asked).toEqual(['NotLeader null', '|'])
    expect(touched).toEqual([])
    server.start()
    expect(touched).toEqual(['storage'])
  })

  it('starts once, however often `start` is called', () => {
    let opened = 0
    const { server } = alone({
      server: ({ disk }) => ({
        storage: {
          open: () => {
            opened++
            return disk.open()
          },
        },
      }),
    })
    for (let i = 0; i < 3; i++) server.start()
    server.kill()
    server.start()
    expect(opened).toBe(1)
  })

  it('shows its state when its storage was read, and the last one to late subscribers', () => {
    const { server, lead } = alone()
    const roles = seen(server.role$)
    lead()
    expect(roles).toEqual(['Follower', 'Candidate', 'Leader'])
    expect(seen(server.role$)).toEqual(['Leader'])
    expect(seen(server.leader$)).toEqual(['n1'])
    expect(seen(server.state$, ({ currentTerm }) => currentTerm)).toEqual([1])
  })
})

/** `OpenStorage` as a class: its methods are in the prototype, not in the object. */
class Opened implements OpenStorage {
  constructor(private readonly inner: OpenStorage) {}
  get recovered() {
    return this.inner.recovered
  }
  get snapshots() {
    return this.inner.snapshots
  }
  write(batch: Parameters<OpenStorage['write']>[0]) {
    return this.inner.write(batch)
  }
  close() {
    return this.inner.close()
  }
  sizeBytes() {
    return this.inner.sizeBytes()
  }
}

describe('a storage that is an instance of a class', () => {
  it('works: writes, snapshots, size and closing', () => {
    const memory = memoryStorage(['n1'])
    const storage: Storage = { open: () => from(memory.open()).pipe(map((open) => new Opened(open))) }
    const { server, lead, run } = alone({ server: { storage, snapshots: {} } })
    lead()
    server.propose('a')
    run(50)
    expect(server.snapshot(2, utf8.encode('A'))).toEqual({ _tag: 'Taking' })
    run(50)
    expect(now(server.state$)!.log.base.index).toBe(2)
    const sizes = seen(server.metrics$, ({ storageBytes }) => storageBytes > 0)
    run(0)
    expect(sizes).toEqual([true])
    server.close()
    run(50)
    expect(seen(server.stopped$)).toEqual([{ _tag: 'Closed' }, '|'])
  })
})

describe('close()', () => {
  it('refuses everything that is asked for later, and says that no other answer will come', async () => {
    const { server } = alone()
    const ask = () => [server.propose('a'), server.readIndex(), server.changeMembership({ remove: ['n2'] }), server.transferLeadership()]
    expect(ask().map((asked$: Observable<unknown>) => seen(asked$))).toEqual(Array(4).fill([{ _tag: 'NotLeader', leader: null }, '|']))
    server.close()
    for (const asked$ of ask()) {
      expect(seen(asked$ as Observable<unknown>)).toEqual([{ _tag: 'Stopped' }, '|'])
      await expect(asked$.result()).rejects.toThrow('This server has stopped')
    }
  })

  it('finishes the write in flight, stores the commit index, closes the storage, and then emits the reason', () => {
    const quick = { heartbeatMs: 10, electionTimeoutMs: { min: 35, max: 50 } }
    const events: string[] = []
    const { lead, run, disk, server } = alone({
      server: ({ disk, scheduler }) => ({ storage: slow(disk, scheduler, 30, events), ...quick }),
    })
    const watched = streamsOf(server).map((stream$) => seen(stream$))
    lead()
    server.propose('before')
    run(5)
    const reported = story(server.propose('in flight'))
    const closed = seen(server.close())
    run(50) // It waits no longer for the second proposal.
    expect([reported, closed, events.splice(0).at(-1)]).toEqual([['Appended 3', 'Indeterminate 3', '|'], [], 'written 3'])
    run(5)
    expect([closed, events.splice(0)]).toEqual([[], ['written 4']])
    run(30)
    expect([closed, events]).toEqual([
      [{ _tag: 'Closed' }, '|'],
      ['written 4', 'closed'],
    ])
    expect(ends(watched, server)).toEqual(allComplete)
    expect(disk.stored().log.lastIndex).toBe(3)
  })

  it('does not repeat a write that has ended', () => {
    const events: string[] = []
    const { lead, run, server } = alone({ server: ({ disk, scheduler }) => ({ storage: slow(disk, scheduler, 1, events) }) })
    lead()
    server.propose('before')
    run(2_000) // It stores the commit index meanwhile.
    expect(events.splice(0).at(-1)).toMatch(/^written/)
    const closed = seen(server.close())
    run(50)
    expect([closed, events]).toEqual([[{ _tag: 'Closed' }, '|'], ['closed']])
  })

  it('can be called more than once, and starts nothing', () => {
    const { server, lead, run } = alone()
    lead()
    const closed = [server.close(), server.close()].map((stream$) => seen(stream$))
    server.start()
    run(1_000)
    expect(closed).toEqual([1, 2].map(() => [{ _tag: 'Closed' }, '|']))
    expect(story(server.propose('late'))).toEqual(['Stopped', '|'])
  })

  it('of a server that was not started', () => {
    const { server } = alone()
    expect(seen(server.close())).toEqual([{ _tag: 'Closed' }, '|'])
    server.start()
    expect(seen(server.role$)).toEqual(['|'])
  })

  it('of a server whose storage is still being read cancels that', () => {
    let open = false
    const storage: Storage = {
      open: () =>
        new Observable(() => {
          open = true
          return () => {
            open = false
          }
        }),
    }
    const { server } = alone({ server: { storage } })
    server.start()
    expect(open).toBe(true)
    expect(seen(server.close())).toEqual([{ _tag: 'Closed' }, '|'])
    expect(open).toBe(false)
  })

  it('reports a write that fails meanwhile', () => {
    const failure: StopReason = { _tag: 'StorageFailed', message: 'fsync: EIO' }
    const { lead, run, server } = alone({
      server: ({ disk, scheduler }) => ({
        storage: {
          open: () =>
            disk.open().pipe(
              map((open) => {
                let writes = 0
                return {
                  ...open,
                  write: (batch) =>
                    ++writes < 3
                      ? open.write(batch)
                      : concat(
                          timer(30, scheduler).pipe(ignoreElements()),
                          throwError((): unknown => failure),
                        ),
                }
              }),
            ),
        },
      }),
    })
    lead()
    server.propose('lost')
    run(10)
    const closed = seen(server.close())
    run(100)
    expect(closed).toEqual([failure, '|'])
  })

  it('reports a storage that cannot be closed', () => {
    const failure: StopReason = { _tag: 'StorageFailed', message: 'close: EIO' }
    const { lead, server } = alone({
      server: ({ disk }) => ({
        storage: {
          open: () => disk.open().pipe(map((open) => ({ ...open, close: () => throwError((): unknown => failure) }))),
        },
      }),
    })
    lead()
    expect(seen(server.close())).toEqual([failure, '|'])
  })

  it('gives way to kill()', () => {
    const events: string[] = []
    const { lead, run, server } = alone({ server: ({ disk, scheduler }) => ({ storage: slow(disk, scheduler, 30, events) }) })
    lead()
    server.propose('lost')
    run(10)
    events.length = 0
    const closed = seen(server.close())
    server.kill()
    run(100)
    expect([closed, events]).toEqual([[{ _tag: 'Killed' }, '|'], []])
  })
})

describe('kill()', () => {
  it('ends everything at once: the write in flight is abandoned', () => {
    const events: string[] = []
    const { lead, run, server, scheduler } = alone({ server: ({ disk, scheduler }) => ({ storage: slow(disk, scheduler, 30, events) }) })
    const watched = streamsOf(server).map((stream$) => seen(stream$))
    lead()
    const reported = story(server.propose('lost'))
    run(10)
    events.length = 0
    server.kill()
    expect(seen(server.stopped$)).toEqual([{ _tag: 'Killed' }, '|'])
    expect(ends(watched, server)).toEqual(allComplete)
    expect(reported).toEqual(['Appended 2', 'Indeterminate 2', '|'])
    expect(scheduler.step()).toBe(false)
    expect(events).toEqual([])
  })

  const places: Readonly<Record<string, (server: Server, kill: () => void) => void>> = {
    'that is told of the first state': (server, kill) => server.state$.subscribe(kill),
    'that is told of the first step': (server, kill) => server.inspect$.subscribe(kill),
    'that is told of a role': (server, kill) =>
      server.role$.subscribe((role) => {
        if (role === 'Candidate') kill()
      }),
    'that is told of a leader': (server, kill) =>
      server.leader$.subscribe((leader) => {
        if (leader !== null) kill()
      }),
    'that is told of a command': (server, kill) => commandsOf(server).subscribe(kill),
    'that is told of a proposal': (server, kill) =>
      server.role$
        .pipe(
          filter((role) => role === 'Leader'),
          switchMap(() => server.propose('')),
        )
        .subscribe(kill),
    'that is told of metrics': (server, kill) => server.metrics$.subscribe(kill),
  }

  it.each(Object.keys(places))('from a watcher %s leaves nothing behind', (place) => {
    for (const end of ['kill', 'close'] as const) {
      const { server, disk, run, scheduler } = alone()
      const watched = streamsOf(server).map((stream$) => seen(stream$))
      const proposer = server.role$.subscribe((role) => {
        if (role === 'Leader') server.propose('hello')
      })
      places[place]!(server, () => {
        server[end]()
      })
      server.start()
      run(2_000)
      proposer.unsubscribe()
      expect(now(server.stopped$)).toEqual({ _tag: end === 'kill' ? 'Killed' : 'Closed' })
      expect(ends(watched, server)).toEqual(allComplete)
      expect(scheduler.step()).toBe(false)
      expect(seen(disk.open(), () => 'open')).toEqual(['open'])
    }
  })

  it('a listener of `stopped$` can start a new server', () => {
    const { server, create, lead, run } = alone()
    const again = create('n1')
    server.stopped$.subscribe(() => again.start())
    lead()
    server.kill()
    run(1_000)
    expect(now(again.role$)).toBe('Leader')
  })
})

it('a server works by the rules that it is given', () => {
  const decided: string[] = []
  const step: typeof checkedStep = (state, event, at) => {
    decided.push(event._tag)
    return checkedStep(state, event, at)
  }
  const { server, lead } = alone({ server: { step } })
  const steps = seen(server.inspect$, ({ event }) => event._tag)
  lead()
  expect(steps.length).toBeGreaterThan(0)
  expect(decided).toEqual(steps)
})

it('a command that cannot be encoded is an error of the call, and nothing is proposed', () => {
  const { lead, run } = alone({
    server: {
      codec: {
        ...utf8,
        encode: () => {
          throw new TypeError('no')
        },
      },
    },
  })
  const server = lead()
  expect(() => server.propose('hello')).toThrow(TypeError)
  run(100)
  expect(now(server.state$)?.log.lastIndex).toBe(1)
})

describe('metrics$', () => {
  it('counts, every `metricsMs`, from subscription on', () => {
    const { elect, run } = cluster({ server: { metricsMs: 100 } })
    const { leader, followers } = elect()
    for (let i = 0; i < 5; i++) leader.propose(`c${i}`)
    leader.propose('unanswered').subscribe()
    const [ofLeader, ofFollower] = [leader, followers[0]!].map(({ metrics$ }) => seen(metrics$))
    run(99)
    expect([ofLeader!.length, ofFollower!.length]).toEqual([1, 1])
    run(1)
    expect([ofLeader!.length, ofFollower!.length]).toEqual([2, 2])
    expect(ofLeader![1]).toMatchObject({
      id: leader.id,
      role: 'Leader',
      term: 1,
      leader: leader.id,
      commitIndex: 7,
      lastApplied: 7,
      lastIndex: 7,
      durableIndex: 7,
      logEntries: 7,
      logBytes: 20,
      proposals: { pending: 0, applied: 6, refused: 0, indeterminate: 0 },
      electionsStarted: 1,
      electionsWon: 1,
      rejected: 0,
    })
    expect(ofFollower![1]).toMatchObject({
      role: 'Follower',
      leader: leader.id,
      lastIndex: 7,
      proposals: { pending: 0, applied: 0 },
      electionsWon: 0,
    })
    const { steps, messagesSent, messagesReceived, storageBytes } = ofLeader![1] as unknown as Record<string, number>
    expect(Math.min(steps!, messagesSent!, messagesReceived!, storageBytes!)).toBeGreaterThan(0)
  })

  it('times commits, writes and applies, and says how far followers are behind', () => {
    const { elect, run, network } = cluster({
      server: { metricsMs: 100 },
      network: { delayMs: { min: 5, max: 5 } },
      storage: { writeMs: 20 },
    })
    const { leader, followers } = elect()
    const { id } = followers[0]!
    network.cut(leader.id, id)
    for (let i = 0; i < 9; i++) leader.propose(`c${i}`)
    run(300)
    const reported = seen(leader.metrics$)
    run(0)
    const metrics = reported[0] as Metrics
    const between = (durations: Durations, [over, upTo]: readonly [number, number]): number =>
      durations.atMost.find(({ ms }) => ms === upTo)!.count - durations.atMost.find(({ ms }) => ms === over)!.count
    // There and back, and a write there: 30 ms. The no-op and the commands.
    expect([metrics.commit.count, between(metrics.commit, [20, 50])]).toEqual([10, 10])
    expect([metrics.apply.count, metrics.write.count]).toEqual([10, between(metrics.write, [10, 20])])
    expect(metrics.leaderChanges).toBe(1)
    expect(metrics.followers.map(({ id, behind }) => [id, behind])).toEqual(
      followers.map((follower) => [follower.id, follower.id === id ? 9 : 0]),
    )
  })

  it('costs nothing without a subscriber, and stops with its subscriber', () => {
    const { server, lead, scheduler } = alone()
    lead()
    const watching = server.metrics$.subscribe()
    watching.unsubscribe()
    server.kill()
    expect(scheduler.step()).toBe(false)
  })
})

it('rejected$ emits refused input, and metrics count it', () => {
  const bad = { _tag: 'Rejected', from: 'n9', kind: 'message', reason: 'term is -1' } as const
  const { server, run } = alone({
    server: ({ scheduler }) => ({
      network: () =>
        timer(5, scheduler).pipe(
          map(() => bad),
          delay(0, scheduler),
        ),
      stateMachine: shouting,
    }),
  })
  const rejected = seen(server.rejected$)
  server.start()
  run(10)
  expect(rejected).toEqual([bad])
  expect(now(server.metrics$)).toBe(undefined)
  const metrics = seen(server.metrics$)
  run(0)
  expect(metrics[0]).toMatchObject({ rejected: 1, messagesReceived: 0 })
})
