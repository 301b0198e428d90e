import { describe, expect, it } from '@jest/globals'
import { applyPatches, enablePatches } from 'immer'
import * as t from 'io-ts'
import { catchError, map, take, tap, timer } from 'rxjs'
import { type ChangesError, concatMapWithBackpressure, json, scanMachine, type ScanOutcome, type ScanServer } from 'rxraft'
import { answer, decline } from 'rxraft/store'
import { logIndex } from '../../src/raft/ids.js'
import { firstReplica } from '../../src/scan/replica.js'
import { History } from '../../streams/scan/history.js'
import { userCodeOf } from '../../streams/scan/userCode.js'
import { now, seen } from '../server/cluster.js'
import { scanCluster } from './cluster.js'

enablePatches()

type Read = ScanOutcome<unknown, unknown, unknown, unknown>
type Command = Extract<Read, { _tag: 'Command' }>

const readingCluster = (options: object | ((i: number) => object), faults: Parameters<typeof scanCluster>[0] = {}) => {
  const cluster = scanCluster(faults)
  const server = (i: number) => cluster.servers[i] as ScanServer<unknown, unknown, unknown, unknown, unknown>
  const read = (i: number, how?: { after?: string | undefined; fromNow?: boolean }) => {
    const all = seen(server(i).outcomes(how))
    cluster.run(200)
    return all as Read[]
  }
  cluster.deploy(options)
  return { ...cluster, server, read }
}

const sum = scanMachine((total: number, n: number) => total + n, 0)
const ones = (length: number) => Array<number>(length).fill(1)
const print = (read: Read) => (read._tag === 'State' ? `S${String(read.state)}` : `${String(read.previous)}>${String(read.state)}`)

const draw = (state: { drawn: number; list: number[] }, n: number) => {
  if (n === 0) throw new RangeError('zero')
  state.drawn = Math.random()
  if (n < 0) return decline({ n })
  state.list.push(n)
  return n === 1 ? answer({ drawn: state.drawn }) : undefined
}

describe.each([
  ['JSON', undefined],
  ['a codec', { codec: t.type({ drawn: t.number, list: t.array(t.number) }) }],
])('the outcomes of a state of %s', (_, options) => {
  const stateMachine = scanMachine(draw, { drawn: 0, list: [] }, options)

  it('pair each command with its own outcome, states and patches', () => {
    const { read, send } = readingCluster({ stateMachine })
    const live = read(0, { fromNow: true })
    send(1, [1, -1, 0, 2])
    const [first, ...commands] = live as [Read, ...Command[]]
    expect(first).toEqual({ _tag: 'State', position: expect.any(String), index: 0, state: { drawn: 0, list: [] }, isGap: true })
    expect(commands).toMatchObject([
      { command: 1, outcome: 'Applied', answer: { drawn: (commands[0]!.state as { drawn: number }).drawn }, state: { list: [1] } },
      { command: -1, outcome: 'Declined', reason: { n: -1 }, patches: [] },
      { command: 0, outcome: 'Threw', message: 'zero', patches: [] },
      { command: 2, outcome: 'Applied', answer: undefined, patches: [{ path: ['drawn'] }, { op: 'add', path: ['list', 1], value: 2 }] },
    ])
    expect(commands.every(({ previous }, i) => previous === live[i]!.state)).toBe(true)
    for (const { previous, patches, state } of commands) expect(applyPatches(previous as object, patches)).toEqual(state)
  })

  it('are the same from each position, at each server, and after a restart', () => {
    const { read, send, deploy } = readingCluster({ stateMachine })
    const live = read(0)
    send(
      1,
      Array.from({ length: 300 }, (_, i) => (i % 16 === 0 ? 1 : -(i % 2))),
      1_000,
    )
    deploy({ stateMachine })
    for (const i of [150, 0, 63, 64, 298, 299]) expect(read(i % 3, { after: live[i]!.position })).toEqual(live.slice(i + 1, 300))
  })
})

describe('outcomes()', () => {
  it('has the positions of changes(), whose values gain no field', () => {
    const { read, send, server, run } = readingCluster({ stateMachine: sum })
    send(0, [1, 2])
    const changes = seen(server(1).changes()) as Read[]
    run(10)
    expect(read(2).map(({ position }) => position)).toEqual(changes.map(({ position }) => position))
    expect(Object.keys(changes[0]!)).toEqual(['_tag', 'position', 'index', 'term', 'command'])
  })

  it('gives the state in place of commands that a snapshot has replaced', () => {
    const { read, send, network, run } = readingCluster({ stateMachine: sum, snapshots: { everyEntries: 10 } })
    const live = read(2)
    send(0, [1])
    network.isolate('n3')
    for (let i = 0; i < 3; i++) send(0, ones(12))
    send(0, [1])
    network.heal()
    run(2_000)
    expect([live.map(print), read(1, { after: live[0]!.position }).map(print)]).toEqual([
      ['0>1', 'S37', '37>38'],
      ['S37', '37>38'],
    ])
    expect(read(1, { after: live[1]!.position }).map(print)).toEqual(['37>38'])
    expect(live[1]).toMatchObject({ isGap: true })
  })

  it('says that no command is missing before the state that a new field of the seed brings', () => {
    const counter = (seed: { n: number }) => ({ stateMachine: scanMachine((draft, n: number) => void (draft.n += n), seed) })
    const { read, send, deploy } = readingCluster(counter({ n: 0 }))
    send(0, [1])
    deploy(counter({ n: 0, fees: 0 } as { n: number }))
    send(0, [2])
    expect(read(1)).toMatchObject([{ command: 1 }, { _tag: 'State', state: { n: 1, fees: 0 }, isGap: false }, { command: 2 }])
  })

  it('resumes although the last entry holds no command', () => {
    const { read, server, run, deploy } = readingCluster({ stateMachine: sum })
    const live = read(0)
    for (const idempotencyKey of ['a', 'b', 'a']) server(0).propose(1, { idempotencyKey })
    run(100)
    deploy({ stateMachine: sum })
    expect(read(1, { after: live[0]!.position }).map(print)).toEqual(['1>2'])
  })

  it('waits for a slow reader', () => {
    const { send, server, scheduler, run } = readingCluster({ stateMachine: sum })
    let pulled = 0
    const slow$ = server(1)
      .outcomes()
      .pipe(
        tap(() => pulled++),
        concatMapWithBackpressure((read) => timer(10, scheduler).pipe(map(() => read.state))),
      )
    const states = seen(slow$)
    send(0, ones(2_000), 500)
    expect(pulled).toBeLessThan(states.length + 3)
    run(20_000)
    expect(states).toEqual(ones(2_000).map((_, i) => i + 1))
  })

  it('does not let the proposer or another reader change an answer', () => {
    const { read, server, run } = readingCluster({ stateMachine: scanMachine(() => answer({ n: 1 }, 1), 0) })
    const live = read(0) as Extract<Command, { outcome: 'Applied' }>[]
    server(0)
      .propose(1)
      .subscribe((event) => event._tag === 'Applied' && Object.assign(event.result as object, { n: 2 }))
    run(100)
    expect([live[0]!.answer, Object.isFrozen(live[0]!.answer), Object.isFrozen(live[0]!.patches[0])]).toEqual([{ n: 1 }, true, true])
  })

  it('replaces a state whole if a diff could miss its change', () => {
    const text = json<number[]>()
    const codec = { encode: (set: Set<number>) => text.encode([...set]), decode: (data: Uint8Array) => new Set(text.decode(data)) }
    const { read, send } = readingCluster({ stateMachine: scanMachine((set, n: number) => void set.add(n), new Set<number>(), { codec }) })
    send(0, [1])
    expect(read(1)).toMatchObject([{ patches: [{ op: 'replace', path: [], value: new Set([1]) }] }])
  })

  it('fails at a state that the codec refuses, and resumes behind it', () => {
    const narrow = scanMachine((_: number, n: number) => n, 0, { codec: t.refinement(t.number, (n) => n < 10) })
    const wide = scanMachine((_: number, n: number) => n, 0, { codec: t.number })
    const { send, server, run } = readingCluster((i) => ({ stateMachine: i === 2 ? narrow : wide }))
    send(0, [1, 20, 3, 4])
    const errors: string[] = []
    const behind = (error: unknown) => {
      errors.push(String(error))
      return server(2).outcomes({ after: (error as ChangesError).position })
    }
    const read = seen(server(2).outcomes().pipe(catchError(behind)), print)
    run(100)
    expect([read, errors]).toEqual([['0>1', 'S3', '3>4'], [expect.stringContaining('The codec refuses the state')]])
  })

  it('reduces the commands of rxraft 0.5.0, which have no outcomes', () => {
    const { deploy, run, writeWithoutOutcomes, servers } = scanCluster({ version: 5 })
    const stateMachine = scanMachine((total: number, n: number) => (n < 0 ? decline('no') : total + n), 0)
    writeWithoutOutcomes([1, -1])
    deploy({ stateMachine })
    const read = seen((servers[1] as ScanServer<number, number>).outcomes())
    run(10)
    expect(read.slice(0, 2)).toMatchObject([{ outcome: 'Applied', answer: undefined, state: 1 }, { outcome: 'Declined' }])
  })

  it('fails for another history or a signal, and completes with its server', () => {
    const { send, server, run } = readingCluster({ stateMachine: sum })
    send(0, [1])
    const waiting = new AbortController()
    const ends = [{ after: '0000000000000900@9' }, { signal: waiting.signal, fromNow: true }].map((how) => {
      const reason$ = server(1)
        .outcomes(how)
        .pipe(catchError((error: unknown) => [(error as ChangesError).reason._tag]))
      return seen(reason$)
    })
    waiting.abort()
    run(500)
    expect(ends).toEqual([
      ['OtherHistory', '|'],
      ['Aborted', '|'],
    ])
    server(1).kill()
    let completed = 0
    for (const fromNow of [true, false])
      server(1)
        .outcomes({ fromNow })
        .subscribe({ complete: () => completed++ })
    run(500)
    expect(completed).toBe(2)
  })
})

describe('a resume', () => {
  it('replays the log once for all first readers, and later only about what a reader has missed', () => {
    let decoded = 0
    const codec = { encode: json<number>().encode, decode: (data: Uint8Array) => (decoded++, json<number>().decode(data)) }
    const { send, server, run } = readingCluster({ stateMachine: scanMachine((total: number, n: number) => total + n, 0, { codec }) })
    const changes = seen(server(1).changes()) as Read[]
    send(0, ones(5_000), 3_000)
    const decodedFor = (...missed: number[]) => {
      decoded = 0
      const read = missed.map((count) =>
        seen(
          server(1)
            .outcomes({ after: changes.at(-1 - count)!.position })
            .pipe(take(count)),
        ),
      )
      run(100)
      expect(read.map((all) => (all.at(-2) as Read).state)).toEqual(missed.map(() => now(server(1).value$)))
      return decoded
    }
    expect(decodedFor(...ones(50).map((_, i) => 10 * i + 1))).toBeLessThan(6_500)
    for (const missed of [1, 100, 700]) expect(decodedFor(missed)).toBeLessThan(5 * missed + 128)
  })

  it('needs only one older state for each doubling of the distance', () => {
    const code = userCodeOf(sum, undefined, () => undefined)
    const replica = firstReplica(code)
    const history = new History(code as never, { index: logIndex(0), replica })
    for (let index = 1; index <= 100_000; index++) {
      history.applied(logIndex(index), replica, { replica, verdict: {} })
      if (index % 997 > 0) continue
      const wanted = Array.from({ length: Math.floor(index / 61) }, (_, i) => index - 61 * i)
      const found = wanted.map((at) => history.checkpoints.at(at).index)
      expect(new Set(found).size).toBeLessThanOrEqual(13)
      expect(wanted.every((at, i) => at - found[i]! <= 4 * (index - at) + 128)).toBe(true)
    }
  })
})
