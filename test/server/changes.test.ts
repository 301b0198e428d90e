import { describe, expect, it } from '@jest/globals'
import { map, Observable, of, timer } from 'rxjs'
import {
  createRaft,
  json,
  logIndex,
  memoryNetwork,
  memoryStorage,
  type RaftOptions,
  type StateMachine,
  VirtualScheduler,
} from '../../streams/index.js'
import type { AppliedCommand, DurableStateMachine } from '../../streams/index.js'
import type { Change } from '../../streams/sinks.js'

const codec = json<number>()

/** The sum of all commands, with a snapshot every five entries. */
const summing = (): Partial<RaftOptions<number, number>> => {
  let sum = { index: logIndex(0), result: 0 }
  const stateMachine: StateMachine<number, number> = (apply$, snapshot) => {
    if (snapshot !== null) sum = { index: snapshot.index, result: codec.decode(snapshot.data) }
    return apply$.pipe(map(({ index, command }) => (sum = { index, result: sum.result + command })))
  }
  return { stateMachine, snapshots: { everyEntries: 5, take: () => of({ index: sum.index, data: codec.encode(sum.result) }) } }
}

/** n1 leads. */
const cluster = (parts: (scheduler: VirtualScheduler) => Partial<RaftOptions<number, number>> = summing) => {
  const scheduler = new VirtualScheduler()
  const ids = ['n1', 'n2', 'n3']
  const network = memoryNetwork({ scheduler })
  const disks = ids.map(() => memoryStorage(ids))
  const make = (i: number) =>
    createRaft({
      ...parts(scheduler),
      id: ids[i]!,
      network: network.join(ids[i]!),
      storage: disks[i]!,
      codec,
      scheduler,
      random: () => i / 3,
    })
  const servers = [make(0), make(1), make(2)] as const
  const run = (ms = 1_000) => scheduler.runUntil(scheduler.now() + ms)
  const add = (count: number, command = 1) => {
    for (let i = 0; i < count; i++) {
      servers[0].propose(command)
      run(10)
    }
  }
  for (const server of servers) server.start()
  run()
  return { servers, scheduler, network, make, run, add }
}

const watch = (changes: ReturnType<ReturnType<typeof cluster>['servers'][0]['changes']>) => {
  const seen = { all: [] as Change<number>[], end: null as unknown }
  changes.subscribe({
    next: (change) => seen.all.push(change),
    error: (error: unknown) => (seen.end = error),
    complete: () => (seen.end = 'complete'),
  })
  return seen
}
const sumOf = (all: Change<number>[]) => all.reduce((sum, one) => (one._tag === 'State' ? codec.decode(one.data) : sum + one.command), 0)
const statesIn = (all: Change<number>[]) => all.filter(({ _tag }) => _tag === 'State').length

describe('changes', () => {
  it('have rising positions that are the same on every server, and no state for a reader that keeps up', () => {
    const { servers, add, run } = cluster()
    const [a, b] = [watch(servers[0].changes()), watch(servers[1].changes())]
    add(20)
    for (let i = 0; i < 10_000; i++) servers[0].propose(1)
    run()
    const positions = a.all.map(({ position }) => position)
    expect([sumOf(a.all), statesIn(a.all), new Set(positions).size]).toEqual([10_020, 0, 10_020])
    expect(positions.join()).toBe([...positions].sort().join())
    expect(b.all.map(({ position }) => position).join()).toBe(positions.join())
  })

  it('go on before start() after a restart: with the next command, or with the state', () => {
    const { servers, add, make, run } = cluster()
    const { all } = watch(servers[1].changes())
    add(12)
    run()
    servers[1].kill()
    const again = make(1)
    const readers = all.map(({ position }) => watch(again.changes({ after: position })))
    again.start()
    add(1)
    run()
    expect(readers.map((reader, i) => sumOf([...all.slice(0, i + 1), ...reader.all]))).toEqual(all.map(() => 13))
    expect([statesIn(readers[0]!.all), statesIn(readers.at(-1)!.all)]).toEqual([1, 0])
  })

  it("have the state in a leader's snapshot, and wait for a position that this server lacks", () => {
    const { servers, network, add, run } = cluster()
    const [ahead, behind] = [watch(servers[0].changes()), watch(servers[2].changes())]
    network.isolate('n3')
    add(22)
    const waiting = watch(servers[2].changes({ after: ahead.all.at(-1)!.position }))
    network.rejoin('n3')
    run()
    add(1, 100)
    run()
    expect([sumOf(behind.all), statesIn(behind.all)]).toEqual([122, 1])
    expect(waiting).toMatchObject({ all: [{ command: 100 }], end: null })
  })

  it('wait for `for await`, which gets the state when snapshots pass it', async () => {
    const { servers, add, run } = cluster()
    const iterator = servers[0].changes()[Symbol.asyncIterator]()
    add(7)
    const all = [(await iterator.next()).value as Change<number>] // One snapshot has passed it.
    add(30)
    servers[0].propose(1)
    run()
    for await (const change of iterator) if (all.push(change) && sumOf(all) === 38) break
    expect(all.slice(0, 2).map(({ _tag }) => _tag)).toEqual(['Command', 'State'])
  })

  it('give other work a turn during a long log', () => {
    const { servers, run, scheduler } = cluster(() => ({}))
    for (let i = 0; i < 10_000; i++) servers[0].propose(1)
    run()
    const seen = watch(servers[0].changes())
    let seenAtTurn = 0
    scheduler.schedule(() => (seenAtTurn = seen.all.length))
    run()
    expect([seen.all.length, seenAtTurn]).toEqual([10_000, 4_095])
  })

  it('have the state of a durable state machine with its own index, also while it applies', () => {
    const { servers, add, run } = cluster((scheduler) => {
      let [sum, applied] = [0, null as AppliedCommand | null]
      const stateMachine: DurableStateMachine<number, number> = {
        open: () =>
          of({
            applied: () => applied,
            apply: (commands) => {
              const results = commands.map(({ command }) => (sum += command))
              return timer(15, scheduler).pipe(map(() => ((applied = commands.at(-1)!), results)))
            },
            sync: () => [],
            read: () => [...codec.encode(sum)].map((byte) => Uint8Array.of(byte)),
            replace: () => [],
          }),
      }
      return { stateMachine, snapshots: { everyEntries: 5 } }
    })
    add(30)
    const { all } = watch(servers[0].changes())
    add(3)
    run()
    expect([sumOf(all), statesIn(all)]).toEqual([33, 1])
  })

  /** A state on disk with these pieces. `seen` reads it, because snapshots have replaced the first commands. */
  const onDisk = (read: () => Iterable<Uint8Array>, close = (): unknown => null) => {
    const made = cluster(() => {
      let applied: AppliedCommand | null = null
      const open: DurableStateMachine<number, number>['open'] = () =>
        new Observable((subscriber) => {
          subscriber.next({
            applied: () => applied,
            apply: (commands) => of(commands.map((command) => (applied = command).index)),
            sync: () => [],
            read,
            replace: () => [],
          })
          return close
        })
      return { stateMachine: { open }, snapshots: { everyEntries: 5 } }
    })
    made.add(30)
    return { ...made, seen: watch(made.servers[0].changes()) }
  }

  it.each(['close', 'kill'] as const)('stop reading a state before %s() closes it', (how) => {
    const calls: string[] = []
    const { servers, scheduler, seen, run } = onDisk(
      function* () {
        try {
          scheduler.schedule(() => void servers[0][how]())
          for (let i = 0; i < 100_000; i++) yield Uint8Array.of(1)
        } finally {
          calls.push('read ends')
        }
      },
      () => calls.push('closed'),
    )
    run(5_000)
    expect(calls).toEqual(['read ends', 'closed'])
    expect(seen).toEqual({ all: [], end: 'complete' })
  })

  it('fail if the state cannot be read, and the server goes on', () => {
    const { servers, seen, run } = onDisk(() => ['text' as never])
    const tags: string[] = []
    servers[0].propose(1).subscribe(({ _tag }) => tags.push(_tag))
    run()
    expect(seen.end).toMatchObject({ reason: { _tag: 'Unreadable' }, cause: { message: expect.stringContaining('Uint8Arrays') } })
    expect(tags.at(-1)).toBe('Applied')
  })

  it.each([2, 3, 30])('fail for the position of command %i of another cluster', (count) => {
    const [other, own] = [cluster(), cluster(() => ({}))]
    const { all } = watch(other.servers[0].changes())
    other.add(count, 2)
    own.add(3)
    const seen = watch(own.servers[1].changes({ after: all.at(-1)!.position }))
    own.run()
    expect(seen).toMatchObject({ all: [], end: { name: 'ChangesError', reason: { _tag: 'OtherHistory' } } })
  })

  it('complete with a kill, and fail with a signal or with their server', () => {
    const { servers, run } = cluster(() => ({ stateMachine: (apply$) => apply$.pipe(map(() => JSON.parse('') as never)) }))
    const controller = new AbortController()
    const seen = [servers[0].changes(), servers[1].changes(controller), servers[2].changes()].map(watch)
    controller.abort('why')
    servers[2].kill()
    servers[0].propose(1)
    run()
    expect(seen.map(({ end }) => end)).toMatchObject([{ reason: { _tag: 'StateMachineFailed' } }, { cause: 'why' }, 'complete'])
  })

  it.each([{ after: 5 }, { after: '5' }, { afer: null }, 5, '0000000000000001@1'])('refuse %j', (options) => {
    expect(() => cluster().servers[0].changes(options as never)).toThrow(expect.objectContaining({ name: 'InvalidOption' }) as never)
  })
})
